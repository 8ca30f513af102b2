package io.leasehold.spring.kafka;

import static io.leasehold.spring.LeaderOnly.OnStandby.THROW;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.leasehold.NotHolderException;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.Advised;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.event.EventListener;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.util.backoff.FixedBackOff;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/**
 * A standby's listener makes a call that the check at startup can't see. The instance leads the lease {@code reports}, and takes
 * over {@code orders} once its listener has stopped.
 */
@NullMarked
class AdoptionTest {
    @AutoClose
    private static final KafkaTechnology KAFKA = new KafkaTechnology();

    private final String topic = "orders-" + UUID.randomUUID();
    private final List<String> orders =
            IntStream.range(0, 40).mapToObj(String::valueOf).toList();
    private final Queue<String> stored = new ConcurrentLinkedQueue<>();
    private final Effects effects = new Effects(new ConcurrentLinkedQueue<>(), new ConcurrentLinkedQueue<>());
    private final CompletableFuture<Consumer<String>> handler = new CompletableFuture<>();
    private final List<ConfigurableApplicationContext> instances = new ArrayList<>();
    private final List<String> properties = new ArrayList<>();

    @TempDir
    Path directory;

    enum Way {
        DIRECT,
        CAUGHT,
        FUTURE,
        SCHEDULER,
        EVENT
    }

    @BeforeAll
    static void startBroker() throws Exception {
        KAFKA.startBroker();
    }

    @AfterEach
    void close() {
        handler.complete(order -> {});
        instances.forEach(ConfigurableApplicationContext::close);
    }

    @ParameterizedTest
    @EnumSource
    void noRecordIsLost(Way way) {
        ApplicationContext standby = startStandby(Listener.class);
        Service service = standby.getBean(Service.class);
        handler.complete(order -> {
            Runnable store = () -> stored.add(order);
            switch (way) {
                case DIRECT -> service.call(store);
                case CAUGHT -> {
                    try {
                        service.call(store);
                    } catch (NotHolderException e) {
                        assertThat(e).hasMessageContaining("'orders'");
                    }
                }
                case FUTURE ->
                    CompletableFuture.runAsync(() -> service.call(store)).join();
                case SCHEDULER ->
                    Mono.fromRunnable(() -> service.call(store))
                            .subscribeOn(Schedulers.boundedElastic())
                            .block();
                case EVENT -> standby.publishEvent(store);
            }
        });

        assertEachIsStoredOnce(standby);
    }

    @Test
    void aContainerThatIsRegisteredAfterTheStartLosesNoRecord() {
        ApplicationContext standby = startStandby(LateListener.class);
        handler.complete(order -> standby.getBean(Service.class).call(() -> stored.add(order)));

        standby.getBean(LateListener.class);

        assertEachIsStoredOnce(standby);
    }

    /** Each instance would otherwise bind the container to the lease that it doesn't hold. */
    @ParameterizedTest
    @ValueSource(classes = {Listener.class, LateListener.class, AsynchronousListener.class})
    void aListenerMayCatchARefusalIfMethodsOfSeveralLeasesThrow(Class<?> listener) {
        ApplicationContext standby = startStandby(listener, Reports.class);
        handler.complete(order -> {
            if (catchThrowable(() -> standby.getBean(Service.class).call(() -> {})) instanceof NotHolderException) {
                stored.add(order);
            }
        });

        standby.getBean(listener);

        await().untilAsserted(() -> assertThat(stored).containsExactlyElementsOf(orders));
        assertThat(lease(standby, "orders").listeners().stopped()).isEmpty();
    }

    @Test
    void aThrowingMethodOfAnotherLeaseChangesNothing() {
        ApplicationContext standby = startStandby(Listener.class, Reports.class);
        handler.complete(order -> standby.getBean(Service.class).call(() -> stored.add(order)));

        assertEachIsStoredOnce(standby);
    }

    @Test
    void theRecordsBeforeTheRefusedOneAreNotRepeated() {
        ApplicationContext standby = startStandby(Listener.class);
        handler.complete(order -> {
            if (order.equals("30")) {
                standby.getBean(Service.class).call(() -> {});
            }
            stored.add(order);
        });

        assertEachIsStoredOnce(standby);
    }

    /** Before Spring Kafka 4.1, a proxy would hide its failures from the retry topics. */
    @Test
    void anAsynchronousListenerGetsNoProxyAndIsStillAdopted() {
        ApplicationContext standby = startStandby(AsynchronousListener.class);
        MessageListenerContainer container = Objects.requireNonNull(
                standby.getBean(KafkaListenerEndpointRegistry.class).getListenerContainer("listener"));
        assertThat(container.getContainerProperties().getMessageListener()).isNotInstanceOf(Advised.class);

        handler.complete(order -> standby.getBean(Service.class).call(() -> stored.add(order)));

        await().until(() -> lease(standby, "orders").listeners().stopped().contains("listener"));
    }

    @Test
    void aRefusedRecordRollsBackItsKafkaTransactionAndIsNotLost() {
        useTransactions();
        ApplicationContext standby = startStandby(Listener.class, Invoices.class);
        Invoices invoices = standby.getBean(Invoices.class);
        handler.complete(order -> {
            invoices.template.send(topic + "-invoices", "key", order).join();
            standby.getBean(Service.class).call(() -> stored.add(order));
        });

        assertEachIsStoredOnce(standby);

        await().untilAsserted(() -> assertThat(invoices.committed).containsExactlyElementsOf(orders));
    }

    @ParameterizedTest(name = "transactions: {0}")
    @ValueSource(booleans = {false, true})
    void aBatchListenerLosesNoRecord(boolean transactions) {
        if (transactions) {
            useTransactions();
        }
        ApplicationContext standby = startStandby(BatchListener.class);
        handler.complete(order -> standby.getBean(Service.class).call(() -> stored.add(order)));

        assertEachIsStoredOnce(standby);
    }

    private void useTransactions() {
        properties.add("spring.kafka.producer.transaction-id-prefix=" + topic);
        properties.add("spring.kafka.consumer.isolation-level=read-committed");
    }

    @Test
    void aStandbyThatOwnsPartitionsOfAnotherLeaseLosesNoRecord() {
        properties.addAll(List.of("lease.leases.feeds.partitions=2", "lease.leases.feeds.ttl=1h"));
        ApplicationContext standby = startStandby(Listener.class);
        Partitions feeds = standby.getBean(Partitions.class);
        await().until(() -> feeds.held().size() == 1);
        handler.complete(order -> standby.getBean(Service.class).call(() -> stored.add(order)));

        assertEachIsStoredOnce(standby);

        await().until(() -> feeds.held().size() == 2);
    }

    @ParameterizedTest(name = "the leader of {0} remains")
    @ValueSource(strings = {"orders", "reports"})
    void aListenerThatNeedsTwoLeasesLosesNoRecordUntilOneInstanceLeadsBoth(String remaining) {
        stallBetweenTwoLeaders();

        (remaining.equals("orders") ? instances.getLast() : instances.getFirst()).close();

        assertBothEventsAreHandled();
    }

    /** The first instance's container then runs as the work of {@code reports}, and lacks {@code orders}. */
    @Test
    void anAdoptedListenerLosesNoRecordIfItLacksItsOtherLease() {
        stallBetweenTwoLeaders();
        ApplicationContext first = instances.getFirst();
        LeaderLifecycle reports = lease(first, "reports");
        long refused = reports.listeners().refusedMessages();
        Queue<String> received = first.getBean(Publisher.class).received();
        lease(instances.get(1), "orders").lease().rest(Duration.ofDays(1));
        lease(first, "orders").lease().rest(Duration.ofDays(1));
        ApplicationContext third = start(Application.class);
        lease(third, "reports").lease().rest(Duration.ofDays(1));
        await().until(lease(third, "orders").lease()::isHeld);

        instances.get(1).close();

        await().until(() -> received.contains("1") || reports.listeners().refusedMessages() > refused);
        lease(first, "orders").lease().rest(Duration.ZERO);
        instances.getLast().close();
        await().until(() -> effects.reported().contains("39"));
        assertThat(effects.reported()).containsExactlyElementsOf(orders);
    }

    @Test
    void anErrorHandlerWithoutRetriesDropsNoRefusedBatch() {
        ApplicationContext standby = startStandby(BatchListener.class, NoRetries.class);
        handler.complete(order -> standby.getBean(Service.class).call(() -> stored.add(order)));
        await().until(() -> lease(standby, "orders").listeners().stopped().contains("listener"));

        instances.getFirst().close();
        KAFKA.publish(topic, "key", "last");

        await().until(() -> stored.contains("last"));
        assertThat(stored).containsAll(orders);
    }

    static class NoRetries extends DefaultErrorHandler {
        NoRetries() {
            super(new FixedBackOff(0, 0));
        }
    }

    /** The first instance leads {@code orders}, and the second {@code reports}. Each is refused the other's event. */
    private void stallBetweenTwoLeaders() {
        ApplicationContext first = start(Application.class, Publisher.class, Subscribers.class);
        await().until(lease(first, "orders").lease()::isHeld);
        await().until(lease(first, "reports").lease()::isHeld);
        ApplicationContext second = start(Application.class, Publisher.class, Subscribers.class);
        lease(first, "reports").lease().stepDown();
        await().until(lease(second, "reports").lease()::isHeld);

        orders.forEach(order -> KAFKA.publish(topic, "key", order));

        await().until(() -> lease(first, "reports").listeners().stopped().contains("listener"));
        await().until(() -> lease(second, "orders").listeners().stopped().contains("listener"));
        assertThat(effects.placed()).containsOnly("0");
        assertThat(effects.reported()).isEmpty();
    }

    /** Only the refused record's first event is repeated. */
    private void assertBothEventsAreHandled() {
        await().untilAsserted(() -> assertThat(effects.reported()).containsExactlyElementsOf(orders));
        assertThat(effects.placed().stream().dropWhile("0"::equals)).containsExactlyElementsOf(orders.subList(1, 40));
    }

    private void assertEachIsStoredOnce(ApplicationContext standby) {
        await().until(() -> lease(standby, "orders").listeners().stopped().contains("listener"));
        assertThat(lease(standby, "reports").listeners().running()).isEmpty();

        instances.getFirst().close();

        await().untilAsserted(() -> assertThat(stored).containsExactlyElementsOf(orders));
    }

    private ApplicationContext startStandby(Class<?>... beans) {
        orders.forEach(order -> KAFKA.publish(topic, "key", order));
        ApplicationContext leader = start(Application.class);
        await().until(lease(leader, "orders").lease()::isHeld);
        lease(leader, "reports").lease().rest(Duration.ofDays(1));
        ApplicationContext standby = start(Stream.concat(Stream.of(Application.class, Service.class), Stream.of(beans))
                .toArray(Class<?>[]::new));
        await().until(lease(standby, "reports").lease()::isHeld);
        return standby;
    }

    private static LeaderLifecycle lease(ApplicationContext context, String name) {
        return context.getBeanProvider(LeaderLifecycle.class).stream()
                .filter(each -> each.lease().settings().name().equals(name))
                .findFirst()
                .orElseThrow();
    }

    private ApplicationContext start(Class<?>... beans) {
        instances.add(new SpringApplicationBuilder(beans)
                .web(WebApplicationType.NONE)
                .properties(KAFKA.properties())
                .properties(properties.toArray(String[]::new))
                .properties(
                        "spring.main.banner-mode=off",
                        "lease.renew-interval=150ms",
                        "lease.leases.orders.ttl=1h",
                        "lease.leases.reports.ttl=1h",
                        "lease.file.path=" + directory,
                        "destination=" + topic)
                .initializers(created -> {
                    created.getBeanFactory().registerSingleton("handler", handler);
                    created.getBeanFactory().registerSingleton("effects", effects);
                })
                .run());
        return instances.getLast();
    }

    @EnableAutoConfiguration
    static class Application {}

    static class Service {
        @LeaderOnly(value = "orders", onStandby = THROW)
        @EventListener
        void call(Runnable work) {
            work.run();
        }
    }

    static class Listener {
        private final CompletableFuture<Consumer<String>> handler;

        Listener(CompletableFuture<Consumer<String>> handler) {
            this.handler = handler;
        }

        @KafkaListener(id = "listener", idIsGroup = false, topics = "${destination}")
        void receive(String order) {
            handler.join().accept(order);
        }
    }

    @Lazy
    static class LateListener extends Listener {
        LateListener(CompletableFuture<Consumer<String>> handler) {
            super(handler);
        }
    }

    record AsynchronousListener(CompletableFuture<Consumer<String>> handler) {
        @KafkaListener(id = "listener", idIsGroup = false, topics = "${destination}")
        CompletableFuture<Void> receive(String order) {
            handler.join().accept(order);
            return CompletableFuture.allOf();
        }
    }

    record BatchListener(CompletableFuture<Consumer<String>> handler) {
        @KafkaListener(id = "listener", idIsGroup = false, topics = "${destination}", batch = "true")
        void receive(List<String> orders) {
            orders.forEach(handler.join());
        }
    }

    static class Invoices {
        final Queue<String> committed = new ConcurrentLinkedQueue<>();
        final KafkaTemplate<String, String> template;

        Invoices(KafkaTemplate<String, String> template) {
            this.template = template;
        }

        @KafkaListener(topics = "${destination}-invoices", groupId = "${destination}-invoices")
        void receive(String invoice) {
            committed.add(invoice);
        }
    }

    record Placed(String order) {}

    record Reported(String order) {}

    record Effects(Queue<String> placed, Queue<String> reported) {}

    record Publisher(ApplicationEventPublisher events, Queue<String> received) {
        @Autowired
        Publisher(ApplicationEventPublisher events) {
            this(events, new ConcurrentLinkedQueue<>());
        }

        @KafkaListener(id = "listener", idIsGroup = false, topics = "${destination}")
        void receive(String order) {
            received.add(order);
            events.publishEvent(new Placed(order));
            events.publishEvent(new Reported(order));
        }
    }

    static class Subscribers {
        private final Effects effects;

        Subscribers(Effects effects) {
            this.effects = effects;
        }

        @LeaderOnly(value = "orders", onStandby = THROW)
        @EventListener
        void on(Placed event) {
            effects.placed().add(event.order());
        }

        @LeaderOnly(value = "reports", onStandby = THROW)
        @EventListener
        void on(Reported event) {
            effects.reported().add(event.order());
        }
    }

    static class Reports {
        @LeaderOnly(value = "reports", onStandby = THROW)
        void report() {}
    }
}
