package io.leasehold.spring.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.Channel;
import io.leasehold.LeaderLease;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.integration.RabbitOutageTest.Annotated;
import io.leasehold.spring.integration.RabbitOutageTest.Connections;
import io.leasehold.spring.integration.RabbitOutageTest.Flow;
import io.leasehold.spring.support.PrefetchLimits;
import io.leasehold.spring.support.RabbitNode;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.amqp.core.QueueBuilder;
import org.springframework.amqp.rabbit.connection.CachingConnectionFactory;
import org.springframework.amqp.rabbit.core.RabbitAdmin;
import org.springframework.amqp.rabbit.listener.AbstractMessageListenerContainer;
import org.springframework.amqp.rabbit.listener.AsyncConsumerStartedEvent;
import org.springframework.amqp.rabbit.listener.SimpleMessageListenerContainer;
import org.springframework.boot.test.util.TestPropertyValues;

/** A quorum queue of RabbitMQ 4 counts each return of a prefetched message, and drops the message at its delivery limit. */
@NullMarked
class QuorumQueueTest {
    private static final int PREFETCH = 250;
    private static final int BACKLOG = 600;
    private static final int LIMIT = 6;

    @AutoClose
    private static final RabbitNode RABBIT = RabbitNode.version4();

    @AutoClose("destroy")
    private final CachingConnectionFactory connections = new CachingConnectionFactory("127.0.0.1", RABBIT.port());

    private final RabbitAdmin admin = new RabbitAdmin(connections);
    private final LeaseStore store = MemoryStores.lease();
    private final String destination = "orders-" + UUID.randomUUID();
    private final String queue = destination + ".shop";
    private final List<String> handled = new CopyOnWriteArrayList<>();
    private final StateStore state = MemoryStores.state();
    private String acknowledgeMode = "AUTO";

    @BeforeAll
    static void startBroker() throws IOException {
        RABBIT.start();
    }

    @Test
    void handOversDropNoMessageOfASlowListener() {
        dropNone("simple", "close");
    }

    @Tag("full")
    @ParameterizedTest
    @CsvSource({"simple, step down", "direct, close", "flow, close", "direct binding, step down"})
    void handOversOfOtherSourcesDropNoMessage(String source, String how) {
        dropNone(source, how);
    }

    private void dropNone(String source, String how) {
        List<String> published = publish(quorum(), BACKLOG);

        handOver(source, how, 24);

        awaitWaiting(BACKLOG - handled.size());
        try (Leader leader = new Leader(source)) {
            awaitWaiting(BACKLOG - handled.size() - 1);
            leader.handleAll(BACKLOG);
            await().until(() -> PrefetchLimits.stored(leader.lease()).isEmpty());
        }
        assertThat(handled).isEqualTo(published);
    }

    @Test
    void plainSpringDropsItsPrefetchedMessagesIfItStopsAsOften() {
        publish(quorum().deliveryLimit(LIMIT), BACKLOG);
        for (int i = 0; i <= LIMIT; i++) {
            awaitWaiting(BACKLOG);
            CompletableFuture<Boolean> stopped = new CompletableFuture<>();
            SimpleMessageListenerContainer container = new SimpleMessageListenerContainer(connections);
            container.setQueueNames(queue);
            container.setShutdownTimeout(1);
            container.setMessageListener(message -> stopped.join());
            container.start();
            awaitWaiting(BACKLOG - PREFETCH);
            container.stop();
            stopped.complete(true);
        }

        awaitWaiting(BACKLOG - PREFETCH);
    }

    @ParameterizedTest
    @CsvSource({
        "classic, 15, AUTO, 250",
        "quorum, 13, AUTO, 250",
        "quorum, 15, AUTO, 1",
        "quorum, 15, MANUAL, 250",
        "lenient, 25, AUTO, 250"
    })
    void thePrefetchIsLoweredOnlyCloseToTheDefaultLimit(String type, int returns, String mode, int prefetch)
            throws IOException {
        publish(
                type.equals("classic")
                        ? QueueBuilder.durable(queue)
                        : type.equals("lenient") ? quorum().deliveryLimit(100) : quorum(),
                BACKLOG);
        returnPrefetched(returns);
        handOver("simple", "close", 1);
        acknowledgeMode = mode;

        try (Leader _ = new Leader("simple")) {
            awaitWaiting(BACKLOG - 1 - prefetch);
        }
    }

    @Test
    void theSameContainerGetsItsOwnPrefetchBack() throws IOException {
        publish(quorum(), BACKLOG);
        returnPrefetched(15);
        handOver("simple", "close", 1);

        try (Leader leader = new Leader("simple")) {
            leader.handleAll(BACKLOG);
            LeaderLifecycle lifecycle = leader.instance.replica().context().getBean(LeaderLifecycle.class);
            lifecycle.pause("orders");
            await().until(() -> !leader.container().isRunning());
            leader.permits.drainPermits();
            publish(quorum(), BACKLOG);
            lifecycle.resume("orders");

            awaitWaiting(BACKLOG - PREFETCH);
        }
    }

    private void returnPrefetched(int times) throws IOException {
        for (int i = 0; i < times; i++) {
            Channel channel = connections.createConnection().createChannel(false);
            AtomicInteger received = new AtomicInteger();
            channel.basicQos(PREFETCH);
            channel.basicConsume(queue, false, (_, _) -> received.incrementAndGet(), _ -> {});
            await().pollInterval(Duration.ofMillis(10)).until(() -> received.get() == PREFETCH);
            connections.resetConnection();
            awaitWaiting(BACKLOG);
        }
    }

    /** Each leader is a new instance, and is stopped during its first message. */
    private void handOver(String source, String how, int times) {
        for (int i = 0; i < times; i++) {
            try (Leader leader = new Leader(source)) {
                leader.handOver(how);
            }
        }
    }

    private QueueBuilder quorum() {
        return QueueBuilder.durable(queue).quorum();
    }

    private List<String> publish(QueueBuilder declaration, int count) {
        admin.declareQueue(declaration.build());
        List<String> texts =
                IntStream.range(0, count).mapToObj(Integer::toString).toList();
        texts.forEach(text -> admin.getRabbitTemplate().convertAndSend(queue, text));
        awaitWaiting(count);
        return texts;
    }

    private long waiting() {
        return Objects.requireNonNull(admin.getQueueInfo(queue)).getMessageCount();
    }

    private void awaitWaiting(long count) {
        await().untilAsserted(() -> assertThat(waiting()).isEqualTo(count));
    }

    /** An instance whose handler needs a permit for each message. */
    private final class Leader implements AutoCloseable {
        private final List<AbstractMessageListenerContainer> consumers = new CopyOnWriteArrayList<>();
        private final Semaphore permits = new Semaphore(0);
        private final MessagingInstance instance;

        Leader(String source) {
            instance = start(source);
            instance.work().beforeStoring = this::awaitPermit;
            instance.work().proceed();
            await().until(() -> permits.hasQueuedThreads() && !consumers.isEmpty());
        }

        AbstractMessageListenerContainer container() {
            return consumers.getFirst();
        }

        /** An endpoint goes on with its prefetched messages for five seconds of a stop. Here, the first call outlasts them. */
        private void awaitPermit() {
            permits.acquireUninterruptibly();
            if (!container().isActive()) {
                instance.clock().advance(Duration.ofSeconds(5));
            }
        }

        LeaderLease lease() {
            return instance.replica().lease();
        }

        int stored() {
            return instance.work().stored.size();
        }

        void handleAll(int total) {
            permits.release(2 * total);
            await().until(() -> handled.size() + stored() >= total);
        }

        void handOver(String how) {
            CompletableFuture<Void> stopped = CompletableFuture.runAsync(() -> {
                if (how.equals("close")) {
                    instance.replica().close();
                } else {
                    instance.replica().lease().rest(Duration.ofDays(1));
                }
            });
            await().until(() -> !container().isActive());
            permits.release(BACKLOG);
            stopped.join();
            await().until(() -> instance.replica().lease().current().isEmpty());
        }

        @Override
        public void close() {
            permits.release(10 * BACKLOG);
            instance.close();
            handled.addAll(instance.work().stored);
        }

        private MessagingInstance start(String source) {
            List<Class<?>> beans = source.endsWith("binding")
                    ? List.of(Connections.class, MessagingBeans.StreamFunction.class)
                    : List.of(Connections.class, source.equals("flow") ? Flow.class : Annotated.class);
            return MessagingInstance.start(store, beans, context -> {
                context.addApplicationListener(event -> {
                    if (event instanceof AsyncConsumerStartedEvent) {
                        consumers.add((AbstractMessageListenerContainer) event.getSource());
                    }
                });
                context.registerBean(StateStore.class, () -> state);
                String consumer = "spring.cloud.stream.rabbit.bindings.orders-in-0.consumer.";
                TestPropertyValues.of(
                                "lease.listeners=" + (source.endsWith("binding") ? "orders-in-0" : "orders"),
                                "queue=" + queue,
                                "acknowledge=" + acknowledgeMode,
                                "type=" + (source.startsWith("direct") ? "direct" : "simple"),
                                "spring.rabbitmq.port=" + RABBIT.port(),
                                "spring.cloud.stream.default-binder=rabbit",
                                "spring.cloud.stream.bindings.orders-in-0.destination=" + destination,
                                consumer + "bind-queue=false",
                                consumer + "prefetch=" + PREFETCH,
                                consumer + "container-type=${type}")
                        .applyTo(context);
            });
        }
    }
}
