package io.leasehold.spring.pulsar;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.doAnswer;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import io.leasehold.LeaderLease;
import io.leasehold.NotHolderException;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.support.LeaderOnlyService;
import io.leasehold.spring.support.Renewals;
import io.leasehold.spring.support.Replica;
import io.leasehold.store.LeaseStore;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.pulsar.client.api.Consumer;
import org.apache.pulsar.client.api.Message;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.pulsar.core.PulsarConsumerFactory;
import org.springframework.pulsar.listener.AbstractPulsarMessageListenerContainer;
import org.springframework.pulsar.listener.Acknowledgement;
import org.springframework.pulsar.listener.PulsarAcknowledgingMessageListener;
import org.springframework.pulsar.listener.PulsarBatchAcknowledgingMessageListener;
import org.springframework.pulsar.listener.PulsarBatchMessageListener;
import org.springframework.pulsar.listener.PulsarConsumerErrorHandler;
import org.springframework.pulsar.listener.PulsarContainerProperties;
import org.springframework.pulsar.listener.PulsarRecordMessageListener;

@SuppressWarnings("unchecked")
@Tag("slow")
class PulsarContainerTest {
    private final LeaseStore store = MemoryStores.lease();
    private final LeaderLease other = new LeaderLease(Replica.SETTINGS, store, null);
    private final Consumer<String> consumer = mock(Consumer.class);
    private final Message<String> message = mock(Message.class);
    private final Acknowledgement acknowledgement = mock(Acknowledgement.class);
    private final List<String> handled = new CopyOnWriteArrayList<>();

    @AfterEach
    void closeOther() {
        other.close();
    }

    @Test
    void aContainerIsHeldBackFollowsAndStopsBeforeTheRelease() {
        holdElsewhere();
        Topic topic = new Topic(records());
        try (Replica replica = start(topic)) {
            assertThat(topic.isAutoStartup()).isFalse();
            assertThat(topic.isRunning()).isFalse();
            assertThat(replica.listeners().stopped()).containsExactly("orders");

            other.close();
            await().until(topic::isRunning);
            topic.listener().received(consumer, message);
            assertThat(handled).containsExactly("record");
        }
        assertThat(topic.isRunning()).isFalse();
    }

    @Test
    void aMessageInFlightIsWaitedForBeforeTheRelease() {
        CountDownLatch proceed = new CountDownLatch(1);
        Topic topic = new Topic((PulsarRecordMessageListener<String>) (consumer, message) -> {
            join(proceed);
            handled.add("record");
        });
        try (Replica replica = start(topic)) {
            await().until(topic::isRunning);
            CompletableFuture<Void> delivered =
                    CompletableFuture.runAsync(() -> topic.listener().received(consumer, message));
            await().until(() -> replica.listeners().inFlight() == 1);
            other.start();
            replica.lease().stepDown();
            await().until(() -> !topic.isRunning());
            Renewals.awaitSome(replica.lease());
            assertThat(other.isHeld()).isFalse();

            proceed.countDown();
            await().until(other::isHeld);
            delivered.join();
            assertThat(handled).containsExactly("record");
        }
    }

    @Test
    void everyKindOfListenerIsRefusedItsMessagesOnAStandby() {
        holdElsewhere();
        Topic records = new Topic(records());
        Topic acknowledging = new Topic((PulsarAcknowledgingMessageListener<String>)
                (consumer, message, acknowledgement) -> handled.add("acknowledging"));
        Topic batches = new Topic((PulsarBatchMessageListener<String>) (consumer, messages) -> handled.add("batch"));
        Topic acknowledgingBatches = new Topic((PulsarBatchAcknowledgingMessageListener<String>)
                (consumer, messages, acknowledgement) -> handled.add("acknowledging batch"));
        try (Replica replica = start(records, acknowledging, batches, acknowledgingBatches)) {
            List<Runnable> deliveries = List.of(
                    () -> records.listener().received(consumer, message),
                    () -> acknowledging.listener().received(consumer, message, acknowledgement),
                    () -> ((PulsarBatchMessageListener<String>) batches.listener())
                            .received(consumer, List.of(message)),
                    () -> ((PulsarBatchMessageListener<String>) acknowledgingBatches.listener())
                            .received(consumer, List.of(message), acknowledgement));
            for (Runnable delivery : deliveries) {
                assertThatThrownBy(delivery::run).isInstanceOf(NotHolderException.class);
            }
            assertThat(handled).isEmpty();
            assertThat(replica.listeners().refusedMessages()).isEqualTo(4);

            other.close();
            await().until(() -> replica.listeners().stage() == Stage.STARTED);
            deliveries.forEach(Runnable::run);
            assertThat(handled).containsExactly("record", "acknowledging", "batch", "acknowledging batch");
        }
    }

    @Test
    void aRefusalBypassesTheErrorHandler() {
        holdElsewhere();
        Topic topic = new Topic(records());
        topic.setPulsarConsumerErrorHandler(mock(PulsarConsumerErrorHandler.class));
        try (Replica replica = start(topic)) {
            assertThatThrownBy(() -> topic.listener().received(consumer, message))
                    .isInstanceOf(Error.class)
                    .hasCauseInstanceOf(NotHolderException.class);
        }
    }

    @Test
    void aContainerWhoseConsumerThreadEndsWithAnErrorIsRestarted() {
        Topic topic = new Topic((PulsarRecordMessageListener<String>) (consumer, message) -> {
            throw new LinkageError("fatal");
        });
        try (Replica replica = start(topic)) {
            await().until(() -> replica.listeners().stage() == Stage.STARTED);
            assertThatThrownBy(() -> topic.listener().received(consumer, message))
                    .isInstanceOf(LinkageError.class);
            await().until(() -> replica.listeners().startFailures() == 1
                    && replica.listeners().startFailure() == null
                    && topic.isRunning());
        }
    }

    @Test
    void theContainerOfAListenerBeanFollows() {
        holdElsewhere();
        try (Replica replica = Replica.start(store, context -> {
            TestPropertyValues.of("lease.listeners=").applyTo(context);
            context.registerBean(Annotated.class);
            context.registerBean("orders", Topic.class, () -> new Topic(context.getBean(Annotated.class)));
        })) {
            assertThat(replica.listeners().stopped()).containsExactly("orders");
        }
    }

    /** An {@link Error} bypasses the error handler, after which the container would acknowledge the message. */
    @ParameterizedTest(name = "error handler: {0}")
    @ValueSource(booleans = {false, true})
    void aContainerFollowsTheLeaseFromItsFirstRefusedCall(boolean hasErrorHandler) {
        holdElsewhere();
        CompletableFuture<LeaderOnlyService> service = new CompletableFuture<>();
        Topic topic = new Topic((consumer, message) -> service.join().call(() -> handled.add("record")));
        if (hasErrorHandler) {
            topic.setPulsarConsumerErrorHandler(mock(PulsarConsumerErrorHandler.class));
        }
        try (Replica replica = Replica.start(store, context -> {
            TestPropertyValues.of("lease.listeners=").applyTo(context);
            context.registerBean(LeaderOnlyService.class);
            context.registerBean("orders", Topic.class, () -> topic);
        })) {
            service.complete(replica.context().getBean(LeaderOnlyService.class));
            assertThat(topic.isRunning()).isTrue();

            assertThatThrownBy(() -> topic.listener().received(consumer, message))
                    .isInstanceOf(hasErrorHandler ? Error.class : NotHolderException.class);

            await().until(() -> replica.listeners().stopped().contains("orders"));
            assertThat(handled).isEmpty();
            other.close();
            await().until(() -> topic.isRunning() && replica.listeners().stage() == Stage.STARTED);
            topic.listener().received(consumer, message);
            assertThat(handled).containsExactly("record");
        }
    }

    static class Annotated implements PulsarRecordMessageListener<String> {
        private static final long serialVersionUID = 1L;

        @LeaderOnly
        @Override
        public void received(Consumer<String> consumer, Message<String> message) {}
    }

    private PulsarRecordMessageListener<String> records() {
        return (consumer, message) -> handled.add("record");
    }

    private void holdElsewhere() {
        other.start();
        await().until(other::isHeld);
    }

    private Replica start(Topic... topics) {
        return Replica.start(store, context -> {
            for (int i = 0; i < topics.length; i++) {
                Topic topic = topics[i];
                context.registerBean(i == 0 ? "orders" : "orders" + i, Topic.class, () -> topic);
            }
        });
    }

    private static void join(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    /** A container without a broker; messages are handed to its listener by hand. */
    private static final class Topic extends AbstractPulsarMessageListenerContainer<String> {
        private final PulsarContainerProperties properties;

        Topic(PulsarRecordMessageListener<String> listener) {
            this(properties(listener));
        }

        private Topic(PulsarContainerProperties properties) {
            super(mock(PulsarConsumerFactory.class), properties);
            this.properties = properties;
        }

        /** The real ones need the whole Pulsar client. */
        private static PulsarContainerProperties properties(Object listener) {
            AtomicReference<Object> current = new AtomicReference<>(listener);
            PulsarContainerProperties properties = mock(PulsarContainerProperties.class);
            when(properties.getMessageListener()).thenAnswer(call -> current.get());
            doAnswer(call -> {
                        current.set(call.getArgument(0));
                        return null;
                    })
                    .when(properties)
                    .setMessageListener(any());
            return properties;
        }

        PulsarRecordMessageListener<String> listener() {
            return (PulsarRecordMessageListener<String>) Objects.requireNonNull(properties.getMessageListener());
        }

        @Override
        protected void doStart() {
            setRunning(true);
        }

        @Override
        protected void doStop() {
            setRunning(false);
        }

        @Override
        protected void doPause() {}

        @Override
        protected void doResume() {}
    }
}
