package io.leasehold.spring.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import io.leasehold.LeaderLease;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.Internals;
import io.leasehold.spring.ListenerSource;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.support.Replica;
import io.leasehold.store.LeaseStore;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.aopalliance.intercept.MethodInterceptor;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.MockConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.AuthorizationException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.listener.AcknowledgingMessageListener;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.KafkaMessageListenerContainer;
import org.springframework.kafka.listener.MessageListener;
import org.springframework.kafka.listener.adapter.AsyncRepliesAware;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.kafka.support.TopicPartitionOffset;

/** Spring Kafka's own container, with a consumer that is connected to nothing. */
class KafkaContainerTest {
    private static final TopicPartition PARTITION = new TopicPartition("orders", 0);

    private final LeaseStore store = MemoryStores.lease();
    private final LeaderLease other = new LeaderLease(Replica.SETTINGS, store, null);
    private final MockConsumer<String, String> consumer = new MockConsumer<>("earliest");
    private final AtomicInteger handled = new AtomicInteger();

    @BeforeEach
    void publish() {
        consumer.updateBeginningOffsets(Map.of(PARTITION, 0L));
        consumer.schedulePollTask(() -> consumer.addRecord(new ConsumerRecord<>("orders", 0, 0, "key", "value")));
    }

    @AfterEach
    void closeOther() {
        other.close();
    }

    @Test
    void interceptorsAreCalledOnceForARecordHoweverOftenItsContainerWasHeldBack() {
        AtomicInteger advised = new AtomicInteger();
        ContainerProperties properties = new ContainerProperties(new TopicPartitionOffset("orders", 0));
        properties.setAdviceChain((MethodInterceptor) call -> {
            if (call.getMethod().getName().equals("onMessage")) {
                advised.incrementAndGet();
            }
            return call.proceed();
        });
        properties.setMessageListener((MessageListener<String, String>) received -> handled.incrementAndGet());
        other.start();
        await().until(other::isHeld);
        try (Replica replica = start(properties)) {
            ListenerSource source = replica.context().getBean("leaseKafkaListeners", ListenerSource.class);
            for (int i = 0; i < 3; i++) {
                source.containers().forEach(Internals::holdBack);
            }
            other.close();
            await().until(() -> handled.get() > 0);
            assertThat(advised).hasValue(1);
        }
    }

    @Test
    void aListenerThatRepliesLaterIsRefused() {
        ContainerProperties properties = new ContainerProperties(new TopicPartitionOffset("orders", 0));
        properties.setMessageListener(new AsynchronousListener());

        assertThatThrownBy(() -> start(properties).close()).hasStackTraceContaining("replies asynchronously");
    }

    @ParameterizedTest
    @ValueSource(strings = {"error", "authorization", "abnormal stop of a child", "fenced child"})
    @SuppressWarnings("unchecked")
    void aFailedContainerIsRestarted(String fault) {
        List<MockConsumer<String, String>> created = new CopyOnWriteArrayList<>();
        ConsumerFactory<String, String> consumers = mock(ConsumerFactory.class);
        when(consumers.createConsumer(any(), any(), any(), any())).thenAnswer(call -> {
            MockConsumer<String, String> next = new MockConsumer<>("earliest");
            created.add(next);
            return next;
        });
        ContainerProperties properties = new ContainerProperties("orders");
        properties.setGroupId("orders");
        properties.setIdleBetweenPolls(10);
        properties.setStopContainerWhenFenced(fault.equals("fenced child"));
        properties.setMessageListener((MessageListener<String, String>) received -> {});
        var container = new ConcurrentMessageListenerContainer<>(consumers, properties);
        try (Replica replica = Replica.start(
                store,
                context -> context.registerBean("orders", ConcurrentMessageListenerContainer.class, () -> container))) {
            await().until(() -> replica.listeners().stage() == Stage.STARTED);
            switch (fault) {
                case "error" ->
                    created.get(0).schedulePollTask(() -> {
                        throw new LinkageError("fatal");
                    });
                case "authorization" -> created.get(0).setPollException(new AuthorizationException("denied"));
                case "fenced child" -> container.getContainers().get(0).stop(false);
                default -> container.getContainers().get(0).stopAbnormally(() -> {});
            }
            await().until(() -> created.size() == 2 && container.isRunning());
            assertThat(replica.listeners().startFailures()).isEqualTo(1);
        }
    }

    @SuppressWarnings("unchecked")
    private Replica start(ContainerProperties properties) {
        ConsumerFactory<String, String> consumers = mock(ConsumerFactory.class);
        when(consumers.createConsumer(any(), any(), any(), any())).thenReturn(consumer);
        properties.setGroupId("orders");
        properties.setIdleBetweenPolls(10);
        return Replica.start(
                store,
                context -> context.registerBean(
                        "orders",
                        KafkaMessageListenerContainer.class,
                        () -> new KafkaMessageListenerContainer<>(consumers, properties)));
    }

    /** As the adapter of an annotated method that returns a future. */
    private record AsynchronousListener() implements AcknowledgingMessageListener<String, String>, AsyncRepliesAware {

        @Override
        public void onMessage(ConsumerRecord<String, String> received, @Nullable Acknowledgment acknowledgment) {}

        @Override
        public boolean isAsyncReplies() {
            return true;
        }
    }
}
