package io.leasehold.spring.sqs;

import static io.leasehold.spring.LeaderOnly.OnStandby.THROW;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.doAnswer;
import static org.mockito.Mockito.spy;

import io.awspring.cloud.sqs.listener.AsyncMessageListener;
import io.awspring.cloud.sqs.listener.DefaultListenerContainerRegistry;
import io.awspring.cloud.sqs.listener.MessageListener;
import io.awspring.cloud.sqs.listener.SqsContainerOptionsBuilder;
import io.awspring.cloud.sqs.listener.SqsMessageListenerContainer;
import io.awspring.cloud.sqs.listener.backpressure.BackPressureHandler;
import io.awspring.cloud.sqs.listener.backpressure.BackPressureHandlerFactories;
import io.awspring.cloud.sqs.listener.errorhandler.ErrorHandler;
import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.NotHolderException;
import io.leasehold.TestClock;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.support.Renewals;
import io.leasehold.spring.support.Replica;
import io.leasehold.store.LeaseStore;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.test.util.TestPropertyValues;
import software.amazon.awssdk.services.sqs.SqsAsyncClient;
import software.amazon.awssdk.services.sqs.model.DeleteMessageBatchRequest;
import software.amazon.awssdk.services.sqs.model.DeleteMessageBatchRequestEntry;
import software.amazon.awssdk.services.sqs.model.DeleteMessageBatchResponse;
import software.amazon.awssdk.services.sqs.model.DeleteMessageBatchResultEntry;
import software.amazon.awssdk.services.sqs.model.GetQueueAttributesRequest;
import software.amazon.awssdk.services.sqs.model.GetQueueAttributesResponse;
import software.amazon.awssdk.services.sqs.model.GetQueueUrlRequest;
import software.amazon.awssdk.services.sqs.model.GetQueueUrlResponse;
import software.amazon.awssdk.services.sqs.model.Message;
import software.amazon.awssdk.services.sqs.model.QueueAttributeName;
import software.amazon.awssdk.services.sqs.model.ReceiveMessageRequest;
import software.amazon.awssdk.services.sqs.model.ReceiveMessageResponse;

@ExtendWith(OutputCaptureExtension.class)
@Tag("slow")
class SqsContainerTest {
    private final LeaseStore store = MemoryStores.lease();
    private final LeaderLease other = new LeaderLease(Replica.SETTINGS, store, null);
    private final Queue queue = new Queue();
    private final List<String> begun = new CopyOnWriteArrayList<>();
    private volatile CompletableFuture<Void> work = CompletableFuture.completedFuture(null);

    @AfterEach
    void closeOther() {
        other.close();
    }

    @Test
    void aStandbysContainerIsHeldBackAndConsumesOnceItLeads() {
        holdElsewhere();
        SqsMessageListenerContainer<String> container = container();
        try (Replica replica = start(container)) {
            assertThat(container.isRunning()).isFalse();
            assertThat(container.isAutoStartup()).isFalse();
            assertThat(replica.listeners().stopped()).containsExactly("orders");
            queue.send("first");

            other.close();
            await().until(() -> queue.deleted.contains("first"));
            assertThat(begun).containsExactly("first");
        }
        assertThat(container.isRunning()).isFalse();
    }

    @Test
    void aContainerOfTheRegistryFollows() {
        holdElsewhere();
        SqsMessageListenerContainer<String> container = container();
        DefaultListenerContainerRegistry registry = new DefaultListenerContainerRegistry();
        registry.registerListenerContainer(container);
        try (Replica replica = Replica.start(
                store, context -> context.registerBean(DefaultListenerContainerRegistry.class, () -> registry))) {
            assertThat(replica.listeners().stopped()).containsExactly("of-registry");
            assertThat(container.isRunning()).isFalse();

            other.close();
            await().until(container::isRunning);
        }
    }

    @Test
    void aMessageWhoseFutureIsOpenIsWaitedForBeforeTheRelease() {
        CompletableFuture<Void> open = new CompletableFuture<>();
        work = open;
        SqsMessageListenerContainer<String> container = container();
        try (Replica replica = start(container)) {
            queue.send("slow");
            await().until(() -> begun.contains("slow"));
            Lease term = replica.lease().current().orElseThrow();
            other.start();

            replica.lease().stepDown();
            await().until(() -> !container.isRunning());
            assertThat(replica.listeners().inFlight()).isEqualTo(1);
            Renewals.awaitSome(replica.lease());
            assertThat(term.isHeld()).isTrue();

            open.complete(null);
            await().until(other::isHeld);
            assertThat(replica.listeners().inFlight()).isZero();
        }
    }

    @Test
    void withDefaultOptionsAStopDropsNoAcknowledgementAndPollsAreShort(CapturedOutput output) {
        work = new CompletableFuture<>();
        SqsMessageListenerContainer<String> container = container(options -> {});

        stepDownDuringAMessage(container, () -> true);

        // Whether a batch is dropped depends on the phase of its timer.
        assertThat(container.getContainerOptions().getAcknowledgementInterval()).isZero();
        assertThat(queue.deleted).containsExactly("running");
        assertThat(queue.pollSeconds).containsExactly(1);
        assertThat(output).doesNotContain("follows the lease, and has");
    }

    @Test
    void aMessageOutlastsTheContainersDefaultShutdownTimeout() {
        work = new CompletableFuture<>();
        AtomicBoolean timedOut = new AtomicBoolean();

        stepDownDuringAMessage(timingOutAtOnce(timedOut), timedOut::get);

        assertThat(queue.deleted).containsExactly("running");
    }

    /** No limit of the lease applies to such a stop, and its caller may be the message itself. */
    @Test
    void theApplicationsOwnStopKeepsThatTimeout() {
        work = new CompletableFuture<>();
        SqsMessageListenerContainer<String> container = timingOutAtOnce(new AtomicBoolean());
        try (Replica replica = start(container)) {
            queue.send("running");
            await().until(() -> begun.contains("running"));
            try {
                await().until(CompletableFuture.runAsync(container::stop, task -> new Thread(task).start())::isDone);

                assertThat(replica.listeners().inFlight()).isOne();
            } finally {
                work.complete(null);
            }
        }
    }

    private SqsMessageListenerContainer<String> timingOutAtOnce(AtomicBoolean timedOut) {
        return container(options -> options.backPressureHandlerFactory(current -> {
            BackPressureHandler handler = spy(BackPressureHandlerFactories.adaptiveThroughputBackPressureHandler()
                    .createBackPressureHandler(current));
            doAnswer(call -> !timedOut.compareAndSet(false, true))
                    .doCallRealMethod()
                    .when(handler)
                    .drain(any());
            return handler;
        }));
    }

    @Test
    void optionsThatSlowDownAStopAreKeptAndReported(CapturedOutput output) {
        SqsMessageListenerContainer<String> container =
                container(options -> options.pollTimeout(Duration.ofSeconds(20)).acknowledgementThreshold(5));
        try (Replica replica = start(container)) {
            await().until(() -> queue.pollSeconds.contains(20));
            assertThat(container.getContainerOptions().getAcknowledgementThreshold())
                    .isEqualTo(5);
        }
        assertThat(output).containsOnlyOnce("pollTimeout=PT20S").containsOnlyOnce("acknowledgementThreshold=5");
    }

    /** Returns when the other instance leads. */
    private void stepDownDuringAMessage(SqsMessageListenerContainer<String> container, Callable<Boolean> mayFinish) {
        try (Replica replica = start(container)) {
            queue.send("running");
            await().until(() -> begun.contains("running"));
            other.start();
            replica.lease().stepDown();
            await().until(() -> !container.isRunning() && mayFinish.call());
            Renewals.awaitSome(replica.lease());
            assertThat(queue.deleted).isEmpty();
            work.complete(null);
            await().until(other::isHeld);
        }
    }

    @Test
    void aMessageThatReachesAStandbyIsNeitherHandledNorAcknowledged(CapturedOutput output) {
        holdElsewhere();
        SqsMessageListenerContainer<String> container = container();
        try (Replica replica = start(container)) {
            await().until(() -> {
                container.start();
                queue.send("confidential");
                return replica.listeners().refusedMessages() > 0;
            });
            await().until(() -> !container.isRunning());
            assertThat(begun).isEmpty();
            assertThat(queue.deleted).isEmpty();
            assertThat(output)
                    .containsOnlyOnce("does not hold the lease; it is refused")
                    .doesNotContain("confidential");
        }
    }

    @Test
    void aListenerThatThrowsIsNotInFlightAnyMore() {
        SqsMessageListenerContainer<String> container = container();
        container.setAsyncMessageListener(message -> {
            begun.add(message.getPayload());
            if (message.getPayload().equals("worse")) {
                throw new LinkageError("cannot be loaded");
            }
            throw new IllegalStateException("cannot be handled");
        });
        try (Replica replica = start(container)) {
            queue.send("bad");
            queue.send("worse");
            await().until(() -> begun.containsAll(List.of("bad", "worse")));
            await().until(() -> replica.listeners().inFlight() == 0);
            assertThat(queue.deleted).isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aMessageThatOutlivesItsTermBypassesTheErrorHandler(boolean failsOnTheLease) {
        TestClock clock = TestClock.running();
        List<String> recovered = new CopyOnWriteArrayList<>();
        SqsMessageListenerContainer<String> container = container();
        container.configure(options -> options.listenerShutdownTimeout(Duration.ofSeconds(20)));
        container.setMessageListener(message -> {
            if (message.getPayload().equals("late")) {
                clock.advance(Duration.ofHours(2));
            }
            begun.add(message.getPayload());
            throw failsOnTheLease ? new NotHolderException("no lease") : new IllegalStateException("Connection closed");
        });
        container.setErrorHandler(new ErrorHandler<String>() {
            @Override
            public void handle(org.springframework.messaging.Message<String> message, Throwable failure) {
                recovered.add(message.getPayload());
            }
        });
        try (Replica replica = Replica.start(store, context -> {
            clock.applyTo(context);
            context.registerBean("orders", SqsMessageListenerContainer.class, () -> container);
        })) {
            queue.send("in time");
            await().until(() -> queue.deleted.contains("in time"));
            queue.send("late");
            await().until(() -> begun.contains("late"));
        }
        assertThat(recovered).containsExactly("in time");
        assertThat(queue.deleted).containsExactly("in time");
    }

    @Test
    void aContainerThatAListenerBeanIsInjectedIntoFollows() {
        holdElsewhere();
        try (Replica replica = startWithListenerBean("", "listener")) {
            assertThat(replica.listeners().stopped()).containsExactly("orders");
        }
    }

    @Test
    void aListenerBeanWithoutAKnownContainerFailsTheStartUntilTheContainerIsNamed(CapturedOutput output) {
        holdElsewhere();
        assertThatThrownBy(() -> startWithListenerBean("").close()).hasStackTraceContaining("Annotated.onMessage");
        assertThat(output).contains("name it in lease.listeners");
        try (Replica replica = startWithListenerBean("orders")) {
            assertThat(replica.listeners().stopped()).containsExactly("orders");
            assertThat(output).contains("unless it is one of [orders]");
        }
    }

    /** The container hides a blocking listener in an adapter. */
    private Replica startWithListenerBean(String named, String... dependencies) {
        return Replica.start(store, context -> {
            TestPropertyValues.of("lease.listeners=" + named).applyTo(context);
            context.registerBean("listener", Annotated.class);
            context.registerBean(
                    "orders",
                    SqsMessageListenerContainer.class,
                    () -> {
                        SqsMessageListenerContainer<String> container = container();
                        // Unlike getBean, this records no dependency.
                        container.setMessageListener((Annotated)
                                Objects.requireNonNull(context.getBeanFactory().getSingleton("listener")));
                        return container;
                    },
                    definition -> definition.setDependsOn(dependencies));
        });
    }

    static class Annotated implements MessageListener<String> {
        @LeaderOnly(onStandby = THROW)
        @Override
        public void onMessage(org.springframework.messaging.Message<String> message) {}
    }

    private void holdElsewhere() {
        other.start();
        await().until(other::isHeld);
    }

    private Replica start(SqsMessageListenerContainer<String> container) {
        return Replica.start(
                store, context -> context.registerBean("orders", SqsMessageListenerContainer.class, () -> container));
    }

    private SqsMessageListenerContainer<String> container() {
        return container(options -> options.pollTimeout(Duration.ofMillis(100))
                .listenerShutdownTimeout(Duration.ofMillis(100))
                .acknowledgementShutdownTimeout(Duration.ofMillis(100)));
    }

    private SqsMessageListenerContainer<String> container(Consumer<SqsContainerOptionsBuilder> options) {
        AsyncMessageListener<String> listener = message -> {
            begun.add(message.getPayload());
            return work;
        };
        return SqsMessageListenerContainer.<String>builder()
                .id("of-registry")
                .sqsAsyncClient(queue)
                .queueNames("orders")
                .asyncMessageListener(listener)
                .configure(options)
                .build();
    }

    /** One queue, as its client sees it. */
    private static final class Queue implements SqsAsyncClient {
        private static final Executor LATER = CompletableFuture.delayedExecutor(20, TimeUnit.MILLISECONDS);

        private final BlockingQueue<Message> messages = new LinkedBlockingQueue<>();
        private final Map<String, String> bodies = new ConcurrentHashMap<>();
        private final List<String> deleted = new CopyOnWriteArrayList<>();
        private final Set<Integer> pollSeconds = ConcurrentHashMap.newKeySet();

        void send(String body) {
            String id = UUID.randomUUID().toString();
            bodies.put(id, body);
            messages.add(
                    Message.builder().messageId(id).receiptHandle(id).body(body).build());
        }

        @Override
        public CompletableFuture<ReceiveMessageResponse> receiveMessage(ReceiveMessageRequest request) {
            pollSeconds.add(request.waitTimeSeconds());
            return CompletableFuture.supplyAsync(
                    () -> {
                        Message message = messages.poll();
                        ReceiveMessageResponse.Builder response = ReceiveMessageResponse.builder();
                        return message == null
                                ? response.build()
                                : response.messages(message).build();
                    },
                    LATER);
        }

        @Override
        public CompletableFuture<DeleteMessageBatchResponse> deleteMessageBatch(DeleteMessageBatchRequest request) {
            List<String> ids = request.entries().stream()
                    .map(DeleteMessageBatchRequestEntry::receiptHandle)
                    .toList();
            ids.forEach(id -> deleted.add(bodies.get(id)));
            return CompletableFuture.completedFuture(DeleteMessageBatchResponse.builder()
                    .successful(request.entries().stream()
                            .map(entry -> DeleteMessageBatchResultEntry.builder()
                                    .id(entry.id())
                                    .build())
                            .toList())
                    .build());
        }

        @Override
        public CompletableFuture<GetQueueUrlResponse> getQueueUrl(GetQueueUrlRequest request) {
            return CompletableFuture.completedFuture(GetQueueUrlResponse.builder()
                    .queueUrl("http://localhost/orders")
                    .build());
        }

        @Override
        public CompletableFuture<GetQueueAttributesResponse> getQueueAttributes(GetQueueAttributesRequest request) {
            return CompletableFuture.completedFuture(GetQueueAttributesResponse.builder()
                    .attributes(Map.of(QueueAttributeName.QUEUE_ARN, "arn:aws:sqs:::orders"))
                    .build());
        }

        @Override
        public String serviceName() {
            return SERVICE_NAME;
        }

        @Override
        public void close() {}
    }
}
