package io.leasehold.spring.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.faults.FaultProxy;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.integration.MessagingInstance.Work;
import io.leasehold.spring.support.RabbitNode;
import io.leasehold.spring.support.Renewals;
import io.leasehold.store.LeaseStore;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.amqp.core.Queue;
import org.springframework.amqp.rabbit.annotation.EnableRabbit;
import org.springframework.amqp.rabbit.annotation.RabbitListener;
import org.springframework.amqp.rabbit.config.AbstractRabbitListenerContainerFactory;
import org.springframework.amqp.rabbit.config.DirectRabbitListenerContainerFactory;
import org.springframework.amqp.rabbit.config.SimpleRabbitListenerContainerFactory;
import org.springframework.amqp.rabbit.connection.CachingConnectionFactory;
import org.springframework.amqp.rabbit.connection.ConnectionFactory;
import org.springframework.amqp.rabbit.core.RabbitAdmin;
import org.springframework.amqp.rabbit.listener.AbstractMessageListenerContainer;
import org.springframework.amqp.rabbit.listener.AsyncConsumerStartedEvent;
import org.springframework.amqp.rabbit.listener.DirectMessageListenerContainer;
import org.springframework.amqp.rabbit.listener.RabbitListenerEndpointRegistry;
import org.springframework.amqp.rabbit.listener.SimpleMessageListenerContainer;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.integration.amqp.dsl.Amqp;
import org.springframework.integration.amqp.inbound.AmqpInboundChannelAdapter;
import org.springframework.integration.dsl.IntegrationFlow;

/** RabbitMQ's containers reconnect by themselves, and report no failure meanwhile. */
@NullMarked
class RabbitOutageTest {
    private static final String LONG_SHUTDOWN = "spring.lifecycle.timeout-per-shutdown-phase=5m";

    @AutoClose
    private static final RabbitNode RABBIT = new RabbitNode();

    @AutoClose
    private final FaultProxy proxy = new FaultProxy(RABBIT.port());

    @AutoClose("destroy")
    private final CachingConnectionFactory connections = new CachingConnectionFactory("127.0.0.1", RABBIT.port());

    private final RabbitAdmin admin = new RabbitAdmin(connections);
    private final LeaseStore store = MemoryStores.lease();
    private final String destination = "orders-" + UUID.randomUUID();
    private final String queue = destination + ".shop";
    private final CompletableFuture<AbstractMessageListenerContainer> consuming = new CompletableFuture<>();

    RabbitOutageTest() throws IOException {}

    @BeforeAll
    static void startBroker() throws IOException {
        RABBIT.start();
    }

    @BeforeEach
    void declareQueue() {
        admin.declareQueue(new Queue(queue));
    }

    @ParameterizedTest
    @ValueSource(strings = {"simple", "adapter", "flow", "binding"})
    void theStandbyTakesOverIfOnlyTheLeaderLosesTheBroker(String source) {
        assertTakeOver(source, proxy::down);
    }

    @Tag("full")
    @ParameterizedTest
    @ValueSource(strings = {"direct", "direct binding"})
    void theStandbyTakesOverFromADirectContainer(String source) {
        assertTakeOver(source, proxy::down);
    }

    @Tag("full")
    @ParameterizedTest
    @ValueSource(strings = {"simple", "direct"})
    void theStandbyTakesOverIfTheBrokerGoesSilent(String source) {
        assertTakeOver(source, proxy::swallowReplies, "heartbeat=1");
    }

    private void assertTakeOver(String source, Runnable fault, String... properties) {
        try (MessagingInstance leader = start(source, proxy.port(), properties);
                MessagingInstance standby = start(source, RABBIT.port())) {
            Outages.assertHandles(leader, this::publish);

            fault.run();

            Outages.assertTakeOver(leader, standby, this::publish);
            proxy.down();
        }
    }

    @Tag("full")
    @ParameterizedTest
    @ValueSource(strings = {"simple", "direct"})
    void aBrokerThatIsDownFromTheStartIsReportedUntilItIsUp(String source) {
        proxy.down();
        try (MessagingInstance first = start(source, proxy.port());
                MessagingInstance second = start(source, proxy.port())) {
            Outages.assertReportAndRecovery(first, second, proxy::up, this::publish);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"simple", "direct", "flow", "binding"})
    void anIdleQueueIsLeftAlone(String source) {
        try (MessagingInstance leader = start(source, RABBIT.port())) {
            Outages.assertHandles(leader, this::publish);

            Outages.assertLeftAlone(leader, () -> awaitConsumers(1));
        }
    }

    /** The consumer is replaced only after its message. */
    @Tag("full")
    @ParameterizedTest
    @ValueSource(strings = {"simple", "flow"})
    void aLongMessageIsLeftAloneAfterABriefOutage(String source) {
        try (MessagingInstance leader = start(source, proxy.port())) {
            publish();
            await().until(() -> leader.work().begun.get() == 1);
            proxy.down();
            proxy.up();

            Outages.assertLeftAlone(leader, () -> awaitConsumers(0));
        }
    }

    @Tag("full")
    @Test
    void aContainerWithoutConsumersIsLeftAlone() {
        try (MessagingInstance leader = start("direct", RABBIT.port())) {
            Outages.assertHandles(leader, this::publish);
            Object container = leader.replica()
                    .context()
                    .getBean(RabbitListenerEndpointRegistry.class)
                    .getListenerContainer("orders");
            ((DirectMessageListenerContainer) Objects.requireNonNull(container)).setConsumersPerQueue(0);

            Outages.assertLeftAlone(leader, () -> awaitConsumers(0));
        }
    }

    @Test
    void aDirectContainerThatHasLostItsConnectionStopsWithItsMessage() {
        aStopEndsWithTheMessageThatHasLostItsConnection("direct", "down up stop");
    }

    @Tag("full")
    @ParameterizedTest
    @CsvSource({
        "direct, down stop",
        "direct, stop down",
        "direct, silence stop down",
        "direct binding, down up stop",
        "simple, down stop",
        "simple, down up stop",
        "simple, silence stop down"
    })
    void aStopEndsWithTheMessageThatHasLostItsConnection(String source, String steps) {
        try (MessagingInstance leader = start(source, proxy.port(), "monitor=3600000", LONG_SHUTDOWN)) {
            AbstractMessageListenerContainer container = beginMessage(leader);

            for (String step : steps.split(" ", -1)) {
                switch (step) {
                    case "down" -> proxy.down();
                    case "up" -> proxy.up();
                    case "silence" -> proxy.swallowReplies();
                    default -> stepDown(leader, container);
                }
            }
            Renewals.awaitSome(leader.replica().lease());
            assertThat(leader.replica().lease().current()).isPresent();
            leader.work().proceed();

            await().until(() -> leader.replica().lease().current().isEmpty() && !container.isRunning());
        }
    }

    @Tag("full")
    @Test
    void theReleaseDoesNotWaitForADirectContainerThatConnectsToCancel() throws IOException {
        try (MessagingInstance leader = start("direct", proxy.port(), "monitor=3600000", LONG_SHUTDOWN)) {
            AbstractMessageListenerContainer container = beginMessage(leader);
            ((CachingConnectionFactory) container.getConnectionFactory())
                    .getRabbitConnectionFactory()
                    .setHandshakeTimeout(600_000);
            proxy.down();
            proxy.swallowReplies();
            proxy.up();

            stepDown(leader, container);
            leader.work().proceed();
            try {
                await().until(() -> leader.replica().lease().current().isEmpty());
                leader.clock().advance(Duration.ofDays(2));
                await().until(() -> leader.replica().listeners().startFailures() > 0);
            } finally {
                proxy.heal();
            }

            await().until(() -> leader.work().stored.size() == 2);
        }
    }

    @Test
    void aBindingFinishesOnlyItsRunningMessage() {
        anEndpointFinishesItsRunningMessageAndReturnsTheRest("binding");
    }

    @Tag("full")
    @ParameterizedTest
    @ValueSource(strings = {"direct binding", "adapter", "flow"})
    void anEndpointFinishesItsRunningMessageAndReturnsTheRest(String source) {
        try (MessagingInstance leader = start(source, RABBIT.port())) {
            AbstractMessageListenerContainer container = beginMessage(leader);
            container.setShutdownTimeout(1);
            publish();
            publish();
            awaitWaiting(0);

            stepDown(leader, container);
            leader.clock().advance(Duration.ofSeconds(5));
            await().until(() -> !container.isRunning());
            leader.work().proceed();

            await().until(() -> leader.replica().lease().current().isEmpty());
            awaitWaiting(2);
            assertThat(leader.work().stored).hasSize(1);

            leader.clock().advance(Duration.ofDays(2));
            await().until(() -> leader.work().stored.size() == 3);
        }
    }

    @Tag("full")
    @ParameterizedTest
    @ValueSource(strings = {"close", "stop"})
    void aBindingsMessageOutlastsTheContainersTimeoutInAShutdown(String how) {
        try (MessagingInstance leader = start("connections and binding", RABBIT.port(), LONG_SHUTDOWN)) {
            awaitContainer().setShutdownTimeout(1);
            AbstractMessageListenerContainer container = beginMessage(leader);

            CompletableFuture<Void> stopped = CompletableFuture.runAsync(
                    how.equals("close")
                            ? leader.replica()::close
                            : leader.replica().context()::stop);
            await().until(() -> !container.isActive());
            Renewals.awaitSome(leader.replica().lease());
            leader.work().proceed();
            stopped.join();

            awaitWaiting(0);
        }
    }

    @Tag("full")
    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void anAdapterWithAHiddenContainerWarnsOfARepeatedMessage(CapturedOutput output) {
        try (MessagingInstance leader = start("hidden", RABBIT.port())) {
            publish();
            await().until(() -> leader.work().begun.get() == 1);
            assertThat(output).doesNotContain("shutdownTimeout");

            leader.replica().lease().rest(Duration.ofDays(1));

            await().until(() -> output.getAll().contains("raise that container's shutdownTimeout"));
        }
    }

    private AbstractMessageListenerContainer awaitContainer() {
        await().until(consuming::isDone);
        return consuming.join();
    }

    private AbstractMessageListenerContainer beginMessage(MessagingInstance leader) {
        AbstractMessageListenerContainer container = awaitContainer();
        publish();
        await().until(() -> leader.work().begun.get() == 1);
        return container;
    }

    private static void stepDown(MessagingInstance leader, AbstractMessageListenerContainer container) {
        leader.replica().lease().rest(Duration.ofDays(1));
        await().until(() -> !container.isActive());
    }

    private void awaitWaiting(long count) {
        await().untilAsserted(() -> assertThat(
                        Objects.requireNonNull(admin.getQueueInfo(queue)).getMessageCount())
                .isEqualTo(count));
    }

    private void awaitConsumers(int count) {
        await().until(() -> Objects.requireNonNull(admin.getQueueInfo(queue)).getConsumerCount() == count);
    }

    private void publish() {
        admin.getRabbitTemplate().convertAndSend(queue, "order");
    }

    private MessagingInstance start(String source, int port, String... properties) {
        List<Class<?>> beans = switch (source) {
            case "simple", "direct" -> List.of(Connections.class, Annotated.class);
            case "adapter" -> List.of(Connections.class, Adapter.class);
            // A binder that has created its own connection closes it first in a shutdown.
            case "connections and binding" -> List.of(Connections.class, MessagingBeans.StreamFunction.class);
            case "hidden" -> List.of(Connections.class, HiddenContainer.class);
            case "flow" -> List.of(Connections.class, Flow.class);
            default -> List.of(MessagingBeans.StreamFunction.class);
        };
        return MessagingInstance.start(store, beans, context -> {
            context.addApplicationListener(event -> {
                if (event instanceof AsyncConsumerStartedEvent) {
                    consuming.complete((AbstractMessageListenerContainer) event.getSource());
                }
            });
            TestPropertyValues.of(
                            "lease.listeners=" + (source.endsWith("binding") ? "orders-in-0" : "orders"),
                            "queue=" + queue,
                            "type=" + (source.startsWith("direct") ? "direct" : "simple"),
                            "spring.rabbitmq.host=127.0.0.1",
                            "spring.rabbitmq.port=" + port,
                            "spring.cloud.stream.default-binder=rabbit",
                            "spring.cloud.stream.bindings.orders-in-0.destination=" + destination,
                            "spring.cloud.stream.rabbit.bindings.orders-in-0.consumer.prefetch=10",
                            "spring.cloud.stream.rabbit.bindings.orders-in-0.consumer.container-type=${type}")
                    .and(properties)
                    .applyTo(context);
        });
    }

    static class Connections {
        @Bean
        CachingConnectionFactory connections(Environment settings) {
            CachingConnectionFactory connections = new CachingConnectionFactory(
                    "127.0.0.1", settings.getRequiredProperty("spring.rabbitmq.port", Integer.class));
            connections.setRequestedHeartBeat(settings.getProperty("heartbeat", Integer.class, 60));
            return connections;
        }
    }

    @EnableRabbit
    static class Annotated {
        private final Work work;

        Annotated(Work work) {
            this.work = work;
        }

        @Bean
        static AbstractRabbitListenerContainerFactory<?> rabbitListenerContainerFactory(
                ConnectionFactory connections, Environment settings) {
            DirectRabbitListenerContainerFactory direct = new DirectRabbitListenerContainerFactory();
            direct.setMonitorInterval(settings.getProperty("monitor", Long.class, 200L));
            direct.setFailedDeclarationRetryInterval(settings.getProperty("monitor", Long.class, 5000L));
            AbstractRabbitListenerContainerFactory<?> factory =
                    settings.getRequiredProperty("type").equals("direct")
                            ? direct
                            : new SimpleRabbitListenerContainerFactory();
            factory.setConnectionFactory(connections);
            factory.setRecoveryInterval(200L);
            return factory;
        }

        @RabbitListener(id = "orders", queues = "${queue}")
        void receive(String text) {
            work.store(text);
        }
    }

    static class Adapter {
        @Bean
        SimpleMessageListenerContainer container(ConnectionFactory connections, Environment settings) {
            SimpleMessageListenerContainer container = new SimpleMessageListenerContainer(connections);
            container.setQueueNames(settings.getRequiredProperty("queue"));
            return container;
        }

        @Bean
        AmqpInboundChannelAdapter orders(SimpleMessageListenerContainer container, Work work) {
            AmqpInboundChannelAdapter adapter =
                    new AmqpInboundChannelAdapter((org.springframework.amqp.core.MessageListenerContainer) container);
            adapter.setOutputChannel((message, timeout) -> {
                work.store((String) message.getPayload());
                return true;
            });
            return adapter;
        }
    }

    static class HiddenContainer {
        @Bean
        AmqpInboundChannelAdapter orders(ConnectionFactory connections, Environment settings, Work work) {
            Adapter adapter = new Adapter();
            SimpleMessageListenerContainer container = adapter.container(connections, settings);
            container.setShutdownTimeout(1);
            return adapter.orders(container, work);
        }
    }

    static class Flow {
        @Bean
        IntegrationFlow orders(ConnectionFactory connections, Environment settings, Work work) {
            return IntegrationFlow.from(Amqp.inboundAdapter(connections, settings.getRequiredProperty("queue")))
                    .handle(message -> work.store((String) message.getPayload()))
                    .get();
        }
    }
}
