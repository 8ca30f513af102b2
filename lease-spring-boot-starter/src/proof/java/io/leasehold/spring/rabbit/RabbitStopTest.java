package io.leasehold.spring.rabbit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.Channel;
import io.leasehold.TestClock;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.support.RabbitNode;
import io.leasehold.spring.support.Renewals;
import io.leasehold.spring.support.Replica;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.amqp.core.AcknowledgeMode;
import org.springframework.amqp.core.Message;
import org.springframework.amqp.core.QueueBuilder;
import org.springframework.amqp.listener.FatalListenerExecutionException;
import org.springframework.amqp.rabbit.connection.CachingConnectionFactory;
import org.springframework.amqp.rabbit.core.RabbitAdmin;
import org.springframework.amqp.rabbit.core.RabbitTemplate;
import org.springframework.amqp.rabbit.listener.AbstractMessageListenerContainer;
import org.springframework.amqp.rabbit.listener.DirectMessageListenerContainer;
import org.springframework.amqp.rabbit.listener.SimpleMessageListenerContainer;
import org.springframework.amqp.rabbit.listener.api.ChannelAwareBatchMessageListener;
import org.springframework.boot.test.util.TestPropertyValues;

/** What a stop does to the running and the prefetched messages of a quorum queue. */
@NullMarked
class RabbitStopTest {
    private static final int CONSUMERS = 16;

    @AutoClose
    private static final RabbitNode RABBIT = new RabbitNode();

    private final String queue = "orders-" + UUID.randomUUID();
    private final TestClock clock = TestClock.running();
    private final CachingConnectionFactory client = connections();
    private final RabbitAdmin admin = new RabbitAdmin(client);
    private final AtomicInteger running = new AtomicInteger();
    private final AtomicLong mostReturns = new AtomicLong();
    private final Queue<String> handled = new ConcurrentLinkedQueue<>();
    private volatile CompletableFuture<Boolean> proceed = new CompletableFuture<>();
    private @Nullable Replica started;

    @BeforeAll
    static void startBroker() throws IOException {
        RABBIT.start();
    }

    @AfterEach
    void close() {
        proceed.complete(true);
        if (started != null) {
            started.close();
        }
        client.destroy();
    }

    @ParameterizedTest
    @EnumSource
    @Tag("full")
    void aHandOverCostsOneDelivery(SetUp setUp) {
        int handOvers = 2;
        List<String> published = publish(300);
        for (int i = 0; i < handOvers; i++) {
            AbstractMessageListenerContainer container = setUp.container.get();
            Replica replica = start(container);
            awaitWork(replica);
            Stop.STEP_DOWN.action.accept(replica);
            await().until(() -> !container.isActive());
            proceed.complete(true);
            await().until(() -> replica.listeners().stage() == Stage.HELD_BACK);
            proceed = new CompletableFuture<>();
            replica.close();
        }
        proceed.complete(true);
        start(setUp.container.get());

        await().until(() -> handled.containsAll(published));
        assertThat(handled).doesNotHaveDuplicates();
        // A message that is still on its way when its consumer is cancelled can go to a sibling.
        assertThat(mostReturns).hasValueBetween(handOvers, handOvers + 1);
    }

    @ParameterizedTest
    @CsvSource({
        "SINGLE, STEP_DOWN",
        "SIMPLE, CLOSE",
        "SIMPLE, STOP",
        "SIMPLE_MANUAL, STEP_DOWN",
        "SIMPLE_TRANSACTED, CLOSE",
        "BATCHES, STEP_DOWN",
        "DIRECT, CLOSE",
        "DIRECT, STOP",
        "DIRECT_FORCE_STOP, STEP_DOWN"
    })
    void aMessageOutlastsTheContainersShutdownTimeout(SetUp setUp, Stop stop) {
        publish(1);
        AbstractMessageListenerContainer container = setUp.container.get();
        container.setShutdownTimeout(1);
        Replica replica = start(container);
        awaitWork(replica);

        CompletableFuture<Void> stopped = CompletableFuture.runAsync(() -> stop.action.accept(replica));
        await().until(() -> !container.isActive());
        Renewals.awaitSome(replica.lease());
        proceed.complete(true);
        stopped.join();

        await().until(() -> replica.lease().current().isEmpty() && !container.isRunning());
        assertThat(handled).containsExactly("0");
        assertThat(waiting()).isZero();
    }

    @ParameterizedTest
    @EnumSource(names = {"SIMPLE", "DIRECT"})
    @Tag("full")
    void theMessagesOfAListenerThatHangsAfterALostTermReturnToTheQueue(SetUp setUp) {
        publish(20);
        awaitWork(start(setUp.container.get(), "spring.lifecycle.timeout-per-shutdown-phase=1h"));

        clock.advance(Duration.ofHours(2));

        await().until(() -> waiting() == 20);
    }

    @Test
    @Tag("full")
    void theMessagesOfAListenerThatHangsInAStepDownReturnToTheQueueAtTheLimit() {
        publish(20);
        Replica replica = start(
                simple(),
                "lease.drain-timeout=1s",
                "lease.step-down-timeout=1s",
                "spring.lifecycle.timeout-per-shutdown-phase=1s");
        awaitWork(replica);

        Stop.STEP_DOWN.action.accept(replica);

        await().until(() -> waiting() == 20);
    }

    @Test
    void aFailureThatWaitsForAnotherConsumerIsNotADeliberateStop() {
        publish(1);
        SimpleMessageListenerContainer container = simple();
        container.setPrefetchCount(1);
        container.addAfterReceivePostProcessors(message -> {
            if (running.get() > 0) {
                throw new IllegalStateException("fails");
            }
            return message;
        });
        container.setErrorHandler(failure -> {
            throw new FatalListenerExecutionException("gives up", failure);
        });
        Replica replica = start(container, "lease.on-listener-stop=step-down");
        awaitWork(replica);

        new RabbitTemplate(client).convertAndSend(queue, "fatal");
        await().until(() -> !container.isActive());
        Renewals.awaitSome(replica.lease());
        assertThat(replica.listeners().stage()).isEqualTo(Stage.STARTED);
        proceed.complete(true);

        await().until(() -> replica.listeners().startFailures() > 0);
    }

    @Test
    void anIdleDirectContainerThatHasLostItsConnectionStops() {
        publish(0);
        DirectMessageListenerContainer container = direct();
        container.setMonitorInterval(Duration.ofHours(1).toMillis());
        Replica replica = start(container, "spring.lifecycle.timeout-per-shutdown-phase=1h");
        await().until(() -> replica.listeners().stage() == Stage.STARTED);
        container.getConnectionFactory().resetConnection();

        Stop.STEP_DOWN.action.accept(replica);

        await().until(() -> replica.listeners().stage() == Stage.HELD_BACK);
    }

    /** A refusal closes its channel, which can be before the container has cancelled that consumer. */
    @Tag("full")
    @Test
    void aDirectContainerStopsWhileItsMessagesAreRefused() {
        publish(1);
        CompletableFuture<Boolean> mayCancel = new CompletableFuture<>();
        DirectMessageListenerContainer container = new DirectMessageListenerContainer() {
            @Override
            protected void shutdownAndWaitOrCallback(@Nullable Runnable callback) {
                mayCancel.join();
                super.shutdownAndWaitOrCallback(callback);
            }
        };
        container.setMonitorInterval(Duration.ofHours(1).toMillis());
        Replica replica = start(container, "spring.lifecycle.timeout-per-shutdown-phase=5m");
        awaitWork(replica);

        Stop.STEP_DOWN.action.accept(replica);
        await().until(() -> !container.isActive());
        proceed.completeExceptionally(new IllegalStateException("gives up"));
        await().until(() -> replica.listeners().inFlight() == 0);
        mayCancel.complete(true);

        await().until(() -> !container.isRunning());
    }

    private void awaitWork(Replica replica) {
        await().until(() -> replica.listeners().stage() == Stage.STARTED && running.get() > 0 && waiting() == 0);
    }

    private long waiting() {
        return Objects.requireNonNull(admin.getQueueInfo(queue)).getMessageCount();
    }

    private List<String> publish(int count) {
        admin.declareQueue(
                QueueBuilder.durable(queue).quorum().deliveryLimit(20).build());
        List<String> texts =
                IntStream.range(0, count).mapToObj(Integer::toString).toList();
        RabbitTemplate template = new RabbitTemplate(client);
        texts.forEach(text -> template.convertAndSend(queue, text));
        await().until(() -> waiting() == count);
        return texts;
    }

    private Replica start(AbstractMessageListenerContainer container, String... properties) {
        CachingConnectionFactory connections = connections();
        container.setConnectionFactory(connections);
        container.setQueueNames(queue);
        container.setMessageListener(new Listener(container.getAcknowledgeMode()));
        started = Replica.start(MemoryStores.lease(), context -> {
            clock.applyTo(context);
            TestPropertyValues.of(properties).applyTo(context);
            context.registerBean(CachingConnectionFactory.class, () -> connections);
            context.registerBean("orders", AbstractMessageListenerContainer.class, () -> container);
        });
        return started;
    }

    private static CachingConnectionFactory connections() {
        return new CachingConnectionFactory("127.0.0.1", RABBIT.port());
    }

    private static SimpleMessageListenerContainer simple() {
        SimpleMessageListenerContainer container = new SimpleMessageListenerContainer();
        container.setConcurrentConsumers(CONSUMERS);
        container.setReceiveTimeout(100);
        return container;
    }

    private static DirectMessageListenerContainer direct() {
        DirectMessageListenerContainer container = new DirectMessageListenerContainer();
        container.setConsumersPerQueue(CONSUMERS);
        return container;
    }

    private final class Listener implements ChannelAwareBatchMessageListener {
        private final AcknowledgeMode mode;

        Listener(AcknowledgeMode mode) {
            this.mode = mode;
        }

        @Override
        public void onMessage(Message message, @Nullable Channel channel) {
            onMessageBatch(List.of(message), channel);
        }

        @Override
        public void onMessageBatch(List<Message> messages, @Nullable Channel channel) {
            running.incrementAndGet();
            proceed.join();
            running.decrementAndGet();
            if (Thread.currentThread().isInterrupted()) {
                throw new IllegalStateException("interrupted");
            }
            for (Message message : messages) {
                if (message.getMessageProperties().getHeaders().get("x-delivery-count") instanceof Number returns) {
                    mostReturns.accumulateAndGet(returns.longValue(), Math::max);
                }
                handled.add(new String(message.getBody(), StandardCharsets.UTF_8));
                if (mode.isManual()) {
                    acknowledge(message, Objects.requireNonNull(channel));
                }
            }
        }

        private static void acknowledge(Message message, Channel channel) {
            try {
                channel.basicAck(message.getMessageProperties().getDeliveryTag(), false);
            } catch (IOException e) {
                throw new IllegalStateException(e);
            }
        }
    }

    @SuppressWarnings("ImmutableEnumChecker")
    private enum Stop {
        STEP_DOWN(replica -> replica.lease().rest(Duration.ofDays(1))),
        STOP(replica -> replica.context().stop()),
        CLOSE(Replica::close);

        private final Consumer<Replica> action;

        Stop(Consumer<Replica> action) {
            this.action = action;
        }
    }

    @SuppressWarnings("ImmutableEnumChecker")
    private enum SetUp {
        SINGLE(RabbitStopTest::simple, container -> {
            container.setConcurrentConsumers(1);
            container.setPrefetchCount(300);
        }),
        SIMPLE(RabbitStopTest::simple, container -> {}),
        SIMPLE_MANUAL(RabbitStopTest::simple, container -> container.setAcknowledgeMode(AcknowledgeMode.MANUAL)),
        SIMPLE_TRANSACTED(RabbitStopTest::simple, container -> container.setChannelTransacted(true)),
        SIMPLE_FORCE_STOP(RabbitStopTest::simple, container -> container.setForceStop(true)),
        BATCHES(RabbitStopTest::simple, container -> {
            container.setConsumerBatchEnabled(true);
            container.setBatchSize(2);
        }),
        DIRECT(RabbitStopTest::direct, container -> {}),
        DIRECT_MANUAL(RabbitStopTest::direct, container -> container.setAcknowledgeMode(AcknowledgeMode.MANUAL)),
        DIRECT_TRANSACTED(RabbitStopTest::direct, container -> container.setChannelTransacted(true)),
        DIRECT_FORCE_STOP(RabbitStopTest::direct, container -> container.setForceStop(true));

        private final Supplier<AbstractMessageListenerContainer> container;

        <C extends AbstractMessageListenerContainer> SetUp(Supplier<C> kind, Consumer<C> customizer) {
            this.container = () -> {
                C created = kind.get();
                customizer.accept(created);
                return created;
            };
        }
    }
}
