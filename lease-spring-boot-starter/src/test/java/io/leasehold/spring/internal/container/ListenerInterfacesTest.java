package io.leasehold.spring.internal.container;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.mockito.Mockito.mock;

import com.rabbitmq.client.amqp.Connection;
import io.awspring.cloud.sqs.listener.SqsMessageListenerContainer;
import io.leasehold.LeaderLease;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.support.Replica;
import io.leasehold.store.LeaseStore;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.amqp.core.AcknowledgeMode;
import org.springframework.amqp.core.BatchMessageListener;
import org.springframework.amqp.core.Message;
import org.springframework.amqp.core.MessageListener;
import org.springframework.amqp.rabbit.connection.ConnectionFactory;
import org.springframework.amqp.rabbit.listener.SimpleMessageListenerContainer;
import org.springframework.amqp.rabbit.listener.adapter.AbstractAdaptableMessageListener;
import org.springframework.amqp.rabbit.support.ListenerContainerAware;
import org.springframework.amqp.rabbitmq.client.listener.RabbitAmqpListenerContainer;
import org.springframework.context.SmartLifecycle;
import org.springframework.jms.listener.DefaultMessageListenerContainer;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.DelegatingMessageListener;
import org.springframework.kafka.listener.KafkaMessageListenerContainer;
import org.springframework.kafka.listener.adapter.RecordMessagingMessageListenerAdapter;
import org.springframework.util.ClassUtils;
import software.amazon.awssdk.services.sqs.SqsAsyncClient;

/** A container decides by the types of its listener how to call it and when to acknowledge, so a guard must hide none. */
@Tag("slow")
class ListenerInterfacesTest {

    @Test
    void aJmsListenerKeepsItsInterfaces() {
        var container = new DefaultMessageListenerContainer();
        container.setSessionTransacted(true);
        container.setConnectionFactory(mock(jakarta.jms.ConnectionFactory.class));
        container.setDestinationName("orders");
        container.setMessageListener(new org.springframework.jms.listener.adapter.MessageListenerAdapter());
        assertKeepsInterfaces(container, container::getMessageListener);
    }

    @Test
    void aKafkaListenerKeepsItsInterfacesAndIsFoundAsADelegate() {
        var adapter = new RecordMessagingMessageListenerAdapter<>(null, null);
        var properties = new ContainerProperties("orders");
        properties.setMessageListener(adapter);
        ConsumerFactory<?, ?> consumers = mock(ConsumerFactory.class);
        var container = new KafkaMessageListenerContainer<>(consumers, properties);
        Object guarded = assertKeepsInterfaces(container, container.getContainerProperties()::getMessageListener);
        assertThat(((DelegatingMessageListener<?>) guarded).getDelegate()).isSameAs(adapter);
    }

    @Test
    void aRabbitListenerKeepsItsInterfacesAndTheirAnswers() {
        var listener = new Batches();
        var container = new SimpleMessageListenerContainer(mock(ConnectionFactory.class));
        container.setMessageListener(listener);
        var guarded = (MessageListener) assertKeepsInterfaces(container, container::getMessageListener);

        assertThat(((ListenerContainerAware) guarded).expectedQueueNames()).containsExactly("replies");
        assertThat(((AbstractAdaptableMessageListener) guarded).maySettleDelivery())
                .isFalse();
        guarded.containerAckMode(AcknowledgeMode.NONE);
        assertThat(listener.mode).isEqualTo(AcknowledgeMode.NONE);
    }

    @Test
    void anAmqpListenerKeepsItsInterfaces() {
        var container = new RabbitAmqpListenerContainer(() -> mock(Connection.class));
        container.setQueueNames("orders");
        container.setupMessageListener(new Batches());
        assertKeepsInterfaces(container, container::getMessageListener);
    }

    @Test
    void anSqsListenerKeepsItsInterfaces() {
        var container = SqsMessageListenerContainer.builder()
                .sqsAsyncClient(mock(SqsAsyncClient.class))
                .queueNames("orders")
                .messageListener(message -> {})
                .build();
        assertKeepsInterfaces(container, container::getMessageListener);
    }

    private static Object assertKeepsInterfaces(SmartLifecycle container, Supplier<@Nullable Object> listener) {
        Object original = Objects.requireNonNull(listener.get());
        LeaseStore store = MemoryStores.lease();
        try (LeaderLease other = new LeaderLease(Replica.SETTINGS, store, null)) {
            other.start();
            await().until(other::isHeld);
            Replica.start(store, context -> context.registerBean("orders", SmartLifecycle.class, () -> container))
                    .close();
        }
        Object guarded = Objects.requireNonNull(listener.get());
        assertThat(guarded).isNotSameAs(original);
        assertThat(ClassUtils.getAllInterfacesAsSet(original)).isNotEmpty().allMatch(type -> type.isInstance(guarded));
        return guarded;
    }

    private static final class Batches implements BatchMessageListener, ListenerContainerAware {
        private AcknowledgeMode mode = AcknowledgeMode.AUTO;

        @Override
        public void onMessageBatch(List<Message> messages) {}

        @Override
        public void containerAckMode(AcknowledgeMode mode) {
            this.mode = mode;
        }

        @Override
        public Collection<String> expectedQueueNames() {
            return List.of("replies");
        }
    }
}
