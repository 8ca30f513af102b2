package io.leasehold.spring.integration;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.Channel;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.integration.MessagingInstance.Work;
import io.leasehold.spring.integration.RabbitOutageTest.Annotated;
import io.leasehold.spring.integration.RabbitOutageTest.Connections;
import io.leasehold.spring.integration.RabbitOutageTest.Flow;
import io.leasehold.spring.internal.setup.PrivateFields;
import io.leasehold.spring.support.RabbitNode;
import io.leasehold.store.LeaseStore;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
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
import org.springframework.amqp.core.AcknowledgeMode;
import org.springframework.amqp.core.BatchMessageListener;
import org.springframework.amqp.core.Message;
import org.springframework.amqp.core.QueueBuilder;
import org.springframework.amqp.core.QueueInformation;
import org.springframework.amqp.rabbit.connection.CachingConnectionFactory;
import org.springframework.amqp.rabbit.connection.ConnectionFactory;
import org.springframework.amqp.rabbit.core.RabbitAdmin;
import org.springframework.amqp.rabbit.listener.AbstractMessageListenerContainer;
import org.springframework.amqp.rabbit.listener.AsyncConsumerStartedEvent;
import org.springframework.amqp.rabbit.listener.SimpleMessageListenerContainer;
import org.springframework.amqp.rabbit.listener.api.ChannelAwareMessageListener;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;

/** A quorum queue drops a message at its delivery limit. Since RabbitMQ 4.3, a nack doesn't count against that limit. */
@NullMarked
@Tag("full")
class QuorumQueueTest {
    private static final int PREFETCH = 250;
    private static final int BACKLOG = 600;
    private static final int LIMIT = 20;

    @AutoClose
    private static final RabbitNode RABBIT = RabbitNode.version4();

    @AutoClose("destroy")
    private final CachingConnectionFactory connections = new CachingConnectionFactory("127.0.0.1", RABBIT.port());

    private final RabbitAdmin admin = new RabbitAdmin(connections);
    private final LeaseStore store = MemoryStores.lease();
    private final String destination = "orders-" + UUID.randomUUID();
    private final String queue = destination + ".shop";
    private final List<String> handled = new CopyOnWriteArrayList<>();

    @BeforeAll
    static void startBroker() throws IOException {
        RABBIT.start();
    }

    @Test
    void handOversDropNoMessageOfASlowListener() {
        dropNone(publish(BACKLOG), "listener", "close", 24);
    }

    @ParameterizedTest
    @CsvSource({
        "listener, step down",
        "manual, close",
        "batches, step down",
        "flow, close",
        "flow, step down",
        "binding, close"
    })
    void handOversOfOtherSourcesDropNoMessage(String source, String how) throws IOException {
        List<String> published = publish(BACKLOG);
        returnPrefetched(LIMIT - 2);

        dropNone(published, source, how, 5);
    }

    /** A nack would need a cancellation, which reorders the messages of a fast consumer. */
    @Test
    void belowTheLimitAStopOnlyClosesTheChannel() throws IOException {
        publish(BACKLOG);
        returnPrefetched(LIMIT - 2);

        try (Leader leader = new Leader("listener")) {
            leader.handOver("close");
        }

        assertThat(returnsOfTheNextMessage()).isEqualTo(LIMIT - 1);
    }

    @Test
    void afterTheMessagesAtTheLimitAStopOnlyClosesTheChannel() throws IOException {
        publish(BACKLOG);
        returnPrefetched(LIMIT);

        try (Leader leader = new Leader("listener")) {
            leader.permits.release(PREFETCH);
            await().until(() -> leader.instance.work().begun.get() > PREFETCH);
            leader.handOver("close");
        }

        assertThat(returnsOfTheNextMessage()).isOne();
    }

    private void dropNone(List<String> published, String source, String how, int handOvers) {
        for (int i = 0; i < handOvers; i++) {
            try (Leader leader = new Leader(source)) {
                leader.handOver(how);
            }
        }

        awaitWaiting(BACKLOG - handled.size());
        try (Leader leader = new Leader(source)) {
            leader.handleAll(BACKLOG);
        }
        assertThat(handled).isEqualTo(published);
    }

    @Test
    void aMessageThatKeepsFailingStillReachesTheLimit() {
        publish(2);
        try (Leader leader = new Leader("listener")) {
            leader.instance.work().beforeStoring = () -> {
                throw new IllegalStateException("fails");
            };
            leader.permits.release();

            await().until(() -> leader.instance.work().begun.get() == LIMIT + 2);
        }
        awaitWaiting(0);
    }

    @Test
    void plainSpringDropsItsPrefetchedMessagesIfItStopsAsOften() {
        publish(BACKLOG);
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

    private long returnsOfTheNextMessage() {
        awaitWaiting(BACKLOG - handled.size());
        Message next = Objects.requireNonNull(admin.getRabbitTemplate().receive(queue));
        return next.getMessageProperties().getHeaders().get("x-delivery-count") instanceof Number returns
                ? returns.longValue()
                : 0;
    }

    private List<String> publish(int count) {
        admin.declareQueue(QueueBuilder.durable(queue).quorum().build());
        List<String> texts =
                IntStream.range(0, count).mapToObj(Integer::toString).toList();
        texts.forEach(text -> admin.getRabbitTemplate().convertAndSend(queue, text));
        awaitWaiting(count);
        return texts;
    }

    private QueueInformation queueInfo() {
        return Objects.requireNonNull(admin.getQueueInfo(queue));
    }

    private void awaitWaiting(long count) {
        await().untilAsserted(() -> assertThat(queueInfo().getMessageCount()).isEqualTo(count));
    }

    static class Container {
        @Bean
        SimpleMessageListenerContainer orders(ConnectionFactory connections, Environment settings, Work work) {
            SimpleMessageListenerContainer container = new SimpleMessageListenerContainer(connections);
            container.setQueueNames(settings.getRequiredProperty("queue"));
            if (settings.getRequiredProperty("source").equals("batches")) {
                container.setConsumerBatchEnabled(true);
                container.setBatchSize(2);
                container.setMessageListener((BatchMessageListener)
                        batch -> batch.forEach(message -> work.store(new String(message.getBody(), UTF_8))));
            } else {
                container.setAcknowledgeMode(AcknowledgeMode.MANUAL);
                container.setMessageListener((ChannelAwareMessageListener) (message, channel) -> {
                    work.store(new String(message.getBody(), UTF_8));
                    Objects.requireNonNull(channel)
                            .basicAck(message.getMessageProperties().getDeliveryTag(), false);
                });
            }
            return container;
        }
    }

    /** An instance whose handler needs a permit for each message. */
    private final class Leader implements AutoCloseable {
        private final List<AsyncConsumerStartedEvent> consumers = new CopyOnWriteArrayList<>();
        private final Semaphore permits = new Semaphore(0);
        private final boolean isEndpoint;
        private final MessagingInstance instance;

        Leader(String source) {
            isEndpoint = source.equals("flow") || source.equals("binding");
            instance = start(source);
            instance.work().beforeStoring = this::awaitPermit;
            instance.work().proceed();
            await().until(() -> permits.hasQueuedThreads() && !consumers.isEmpty());
        }

        AbstractMessageListenerContainer container() {
            return (AbstractMessageListenerContainer) consumers.getFirst().getSource();
        }

        /** An endpoint goes on with its prefetched messages for five seconds of a stop. Here, the first call outlasts them. */
        private void awaitPermit() {
            permits.acquireUninterruptibly();
            if (!container().isActive()) {
                instance.clock().advance(Duration.ofSeconds(5));
            }
        }

        int stored() {
            return instance.work().stored.size();
        }

        void handleAll(int total) {
            permits.release(2 * total);
            await().until(() -> handled.size() + stored() >= total);
        }

        void handOver(String how) {
            // The test skips the seconds in which an endpoint gets its last messages, and cancels its consumer.
            if (PrivateFields.read(consumers.getFirst().getConsumer(), "queue") instanceof Collection<?> prefetched) {
                await().until(() -> prefetched.size() >= Math.min(PREFETCH, BACKLOG - handled.size()) - 2);
            }
            CompletableFuture<Void> stopped = CompletableFuture.runAsync(() -> {
                if (how.equals("close")) {
                    instance.replica().close();
                } else {
                    instance.replica().lease().rest(Duration.ofDays(1));
                }
            });
            await().until(() -> !container().isActive());
            if (isEndpoint) {
                await().until(() -> queueInfo().getConsumerCount() == 0);
            }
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
            List<Class<?>> beans = List.of(
                    Connections.class,
                    switch (source) {
                        case "listener" -> Annotated.class;
                        case "flow" -> Flow.class;
                        case "binding" -> MessagingBeans.StreamFunction.class;
                        default -> Container.class;
                    });
            return MessagingInstance.start(store, beans, context -> {
                context.addApplicationListener(event -> {
                    if (event instanceof AsyncConsumerStartedEvent started) {
                        consumers.add(started);
                    }
                });
                String consumer = "spring.cloud.stream.rabbit.bindings.orders-in-0.consumer.";
                TestPropertyValues.of(
                                "lease.listeners=" + (source.equals("binding") ? "orders-in-0" : "orders"),
                                "queue=" + queue,
                                "source=" + source,
                                "type=simple",
                                "spring.rabbitmq.port=" + RABBIT.port(),
                                "spring.cloud.stream.default-binder=rabbit",
                                "spring.cloud.stream.bindings.orders-in-0.destination=" + destination,
                                consumer + "bind-queue=false",
                                consumer + "prefetch=" + PREFETCH)
                        .applyTo(context);
            });
        }
    }
}
