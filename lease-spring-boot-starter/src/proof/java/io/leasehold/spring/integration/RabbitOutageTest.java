package io.leasehold.spring.integration;

import static org.awaitility.Awaitility.await;

import io.leasehold.faults.FaultProxy;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.integration.MessagingInstance.Work;
import io.leasehold.spring.support.RabbitNode;
import io.leasehold.store.LeaseStore;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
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
import org.springframework.amqp.rabbit.listener.DirectMessageListenerContainer;
import org.springframework.amqp.rabbit.listener.RabbitListenerEndpointRegistry;
import org.springframework.amqp.rabbit.listener.SimpleMessageListenerContainer;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.integration.amqp.dsl.Amqp;
import org.springframework.integration.amqp.inbound.AmqpInboundChannelAdapter;
import org.springframework.integration.dsl.IntegrationFlow;

/** RabbitMQ's containers reconnect by themselves, and report no failure meanwhile. */
@NullMarked
class RabbitOutageTest {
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

    /** A direct container without a connection takes seconds to stop. */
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
            case "flow" -> List.of(Connections.class, Flow.class);
            default -> List.of(MessagingBeans.StreamFunction.class);
        };
        return MessagingInstance.start(
                store,
                beans,
                context -> TestPropertyValues.of(
                                "lease.listeners=" + (source.endsWith("binding") ? "orders-in-0" : "orders"),
                                "queue=" + queue,
                                "type=" + (source.startsWith("direct") ? "direct" : "simple"),
                                "spring.rabbitmq.host=127.0.0.1",
                                "spring.rabbitmq.port=" + port,
                                "spring.cloud.stream.default-binder=rabbit",
                                "spring.cloud.stream.bindings.orders-in-0.destination=" + destination,
                                "spring.cloud.stream.rabbit.bindings.orders-in-0.consumer.container-type=${type}")
                        .and(properties)
                        .applyTo(context));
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
            direct.setMonitorInterval(200L);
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

    static class Flow {
        @Bean
        IntegrationFlow orders(ConnectionFactory connections, Environment settings, Work work) {
            return IntegrationFlow.from(Amqp.inboundAdapter(connections, settings.getRequiredProperty("queue")))
                    .handle(message -> work.store((String) message.getPayload()))
                    .get();
        }
    }
}
