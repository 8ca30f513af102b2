package io.leasehold.spring.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.integration.RabbitOutageTest.Annotated;
import io.leasehold.spring.integration.RabbitOutageTest.Connections;
import io.leasehold.spring.integration.RabbitOutageTest.Flow;
import io.leasehold.spring.support.RabbitNode;
import io.leasehold.store.LeaseStore;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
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
    private int prefetch = PREFETCH;
    private Duration callTime = Duration.ofSeconds(1);

    @BeforeAll
    static void startBroker() throws IOException {
        RABBIT.start();
    }

    /** Each message takes a second, so a stop handles 20 of the 60 prefetched ones. */
    @ParameterizedTest
    @CsvSource({"simple, close", "direct, step down", "flow, step down", "binding, close"})
    void handOversDropNoMessageOfASlowListener(String source, String how) {
        prefetch = 60;
        List<String> published = publish(quorum().deliveryLimit(LIMIT), BACKLOG);

        handOver(source, how, LIMIT + 2);

        assertTheRestIsHandled(source, published);
    }

    @Tag("full")
    @ParameterizedTest
    @CsvSource({"simple, step down", "simple, close", "direct, close", "flow, close", "direct binding, step down"})
    void handOversStayWithinTheDefaultLimit(String source, String how) {
        List<String> published = publish(quorum(), 1000);

        handOver(source, how, 24);

        assertTheRestIsHandled(source, published);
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
    @CsvSource({"classic, 5", "quorum, 3"})
    void aStopHandlesNoPrefetchedMessageThatIsInNoDanger(String type, int handOvers) {
        publish(type.equals("quorum") ? quorum() : QueueBuilder.durable(queue), BACKLOG);

        handOver("simple", "close", handOvers);

        assertThat(handled).hasSize(handOvers);
    }

    @Test
    void theApplicationsOwnStopHandlesNoFurtherMessage() {
        publish(quorum(), BACKLOG);
        handOver("simple", "close", 3);

        try (Leader leader = new Leader("simple")) {
            leader.container().stop(() -> {});
            leader.permits.release(BACKLOG);

            awaitWaiting(BACKLOG - 4);
        }
    }

    @Test
    void aStopBeginsNoMessageThatWouldOutlastItsTime() {
        publish(quorum(), BACKLOG);
        handOver("simple", "close", 3);
        callTime = Duration.ofSeconds(15);

        handOver("simple", "close", 1);

        assertThat(handled).hasSize(4);
    }

    /** Each leader is a new instance, and is stopped during its first message. */
    private void handOver(String source, String how, int times) {
        for (int i = 0; i < times; i++) {
            try (Leader leader = new Leader(source)) {
                leader.handOver(how);
            }
        }
    }

    private void assertTheRestIsHandled(String source, List<String> published) {
        awaitWaiting(published.size() - handled.size());
        try (Leader leader = new Leader(source)) {
            leader.handleAll(published.size());
        }
        assertThat(handled).isEqualTo(published);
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
            instance.work().beforeStoring = () -> {
                permits.acquireUninterruptibly();
                if (!container().isActive()) {
                    instance.clock().advance(callTime);
                    // An endpoint's stop decides on another thread. If that is late, the stop only handles more
                    // messages.
                    LockSupport.parkNanos(Duration.ofMillis(10).toNanos());
                }
            };
            instance.work().proceed();
            await().until(() -> permits.hasQueuedThreads() && !consumers.isEmpty());
        }

        AbstractMessageListenerContainer container() {
            return consumers.getFirst();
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
                String consumer = "spring.cloud.stream.rabbit.bindings.orders-in-0.consumer.";
                TestPropertyValues.of(
                                "lease.listeners=" + (source.endsWith("binding") ? "orders-in-0" : "orders"),
                                "queue=" + queue,
                                "prefetch=" + prefetch,
                                "type=" + (source.startsWith("direct") ? "direct" : "simple"),
                                "spring.rabbitmq.port=" + RABBIT.port(),
                                "spring.cloud.stream.default-binder=rabbit",
                                "spring.cloud.stream.bindings.orders-in-0.destination=" + destination,
                                consumer + "bind-queue=false",
                                consumer + "prefetch=" + prefetch,
                                consumer + "container-type=${type}")
                        .applyTo(context);
            });
        }
    }
}
