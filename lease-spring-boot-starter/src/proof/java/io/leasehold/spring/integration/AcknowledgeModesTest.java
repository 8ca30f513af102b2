package io.leasehold.spring.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.mockito.Mockito.RETURNS_MOCKS;
import static org.mockito.Mockito.mock;

import io.awspring.cloud.sqs.listener.SqsMessageListenerContainer;
import io.awspring.cloud.sqs.listener.acknowledgement.handler.AcknowledgementMode;
import io.leasehold.LeaderLease;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.support.Replica;
import io.leasehold.store.LeaseStore;
import jakarta.jms.Session;
import java.util.Map;
import java.util.Properties;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.amqp.core.AcknowledgeMode;
import org.springframework.amqp.core.Address;
import org.springframework.amqp.core.Declarables;
import org.springframework.amqp.core.MessageListenerContainer;
import org.springframework.amqp.core.QueueBuilder;
import org.springframework.amqp.rabbit.connection.ConnectionFactory;
import org.springframework.amqp.rabbit.listener.SimpleMessageListenerContainer;
import org.springframework.boot.integration.autoconfigure.IntegrationAutoConfiguration;
import org.springframework.context.SmartLifecycle;
import org.springframework.integration.amqp.inbound.AmqpInboundChannelAdapter;
import org.springframework.integration.endpoint.MessageProducerSupport;
import org.springframework.integration.kafka.inbound.KafkaMessageDrivenChannelAdapter;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jms.listener.AbstractMessageListenerContainer;
import org.springframework.jms.listener.DefaultMessageListenerContainer;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.KafkaMessageListenerContainer;
import org.springframework.kafka.listener.MessageListener;
import org.springframework.kafka.listener.adapter.AsyncRepliesAware;
import software.amazon.awssdk.services.sqs.SqsAsyncClient;

/** The libraries' own containers and adapters, on a standby that is connected to nothing. */
class AcknowledgeModesTest {
    private final LeaseStore store = MemoryStores.lease();

    @AutoClose
    private final LeaderLease other = new LeaderLease(Replica.SETTINGS, store, null);

    @BeforeEach
    void holdElsewhere() {
        other.start();
        await().until(other::isHeld);
    }

    static Stream<Arguments> lossy() {
        return Stream.of(
                setUp("acknowledge mode NONE", () -> rabbit(AcknowledgeMode.NONE, "durable")),
                setUp("acknowledge mode NONE", () -> rabbit(AcknowledgeMode.NONE, "temporary", "durable")),
                setUp("acknowledge mode NONE", () -> adapter(rabbit(AcknowledgeMode.NONE, "durable"))),
                setUp("acknowledgement mode ALWAYS", () -> sqs(AcknowledgementMode.ALWAYS)),
                setUp(
                        "replies asynchronously",
                        () -> kafkaAwaiting(mock(
                                Asynchronous.class,
                                call -> call.getMethod().getName().equals("isAsyncReplies") ? true : null))),
                setUp("no transacted session", () -> simpleJms(Session.AUTO_ACKNOWLEDGE, false)),
                setUp("no transacted session", () -> jmsInADatabaseTransaction(false)),
                setUp("no transacted session", () -> connect(new JmsAdapter(false))));
    }

    static Stream<Arguments> safe() {
        return Stream.of(
                setUp("RabbitMQ's default", () -> rabbit(AcknowledgeMode.AUTO, "durable")),
                setUp("an auto-delete queue", () -> rabbit(AcknowledgeMode.NONE, "temporary")),
                setUp("direct replies", () -> rabbit(AcknowledgeMode.NONE, Address.AMQ_RABBITMQ_REPLY_TO)),
                setUp("an adapter", () -> adapter(rabbit(AcknowledgeMode.AUTO, "durable"))),
                setUp("SQS's default", () -> sqs(AcknowledgementMode.ON_SUCCESS)),
                setUp("no future to await", () -> kafkaAwaiting(record -> {})),
                setUp("the client acknowledges", () -> simpleJms(Session.CLIENT_ACKNOWLEDGE, false)),
                setUp("a topic", () -> simpleJms(Session.AUTO_ACKNOWLEDGE, true)),
                setUp("both transactions", () -> jmsInADatabaseTransaction(true)),
                setUp("a transacted adapter", () -> connect(new JmsAdapter(true))));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("lossy")
    void aModeThatLosesMessagesIsRefused(String problem, Supplier<SmartLifecycle> listener) {
        assertThatThrownBy(() -> start(listener).close()).hasStackTraceContaining(problem);
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("safe")
    void itsSafeNeighbourStarts(String name, Supplier<SmartLifecycle> listener) {
        try (Replica standby = start(listener)) {
            assertThat(standby.listeners().stopped()).containsExactly("orders");
        }
    }

    /** The containers of a factory share its consumer properties. */
    @Test
    void autoCommitIsTurnedOffOnlyForTheFollowingContainer() {
        Properties shared = new Properties();
        shared.setProperty("enable.auto.commit", "true");
        shared.setProperty("max.poll.records", "7");
        ContainerProperties properties = new ContainerProperties("orders");
        properties.setKafkaConsumerProperties(shared);
        KafkaMessageListenerContainer<String, String> container = kafka(properties);

        start(() -> connect(new KafkaMessageDrivenChannelAdapter<>(container))).close();

        assertThat(container.getContainerProperties().getKafkaConsumerProperties())
                .containsEntry("enable.auto.commit", "false")
                .containsEntry("max.poll.records", "7");
        assertThat(shared).containsEntry("enable.auto.commit", "true");
    }

    private Replica start(Supplier<SmartLifecycle> listener) {
        return Replica.start(store, context -> {
            SmartLifecycle bean = listener.get();
            if (bean instanceof MessageProducerSupport) {
                context.registerBean(IntegrationAutoConfiguration.class);
            }
            context.registerBean(
                    Declarables.class,
                    () -> new Declarables(
                            QueueBuilder.durable("durable").build(),
                            QueueBuilder.durable("temporary").autoDelete().build()));
            context.registerBean("orders", SmartLifecycle.class, () -> bean);
        });
    }

    private static Arguments setUp(String text, Supplier<SmartLifecycle> listener) {
        return Arguments.of(text, listener);
    }

    private static SimpleMessageListenerContainer rabbit(AcknowledgeMode mode, String... queues) {
        SimpleMessageListenerContainer container = new SimpleMessageListenerContainer(mock(ConnectionFactory.class));
        container.setQueueNames(queues);
        container.setAcknowledgeMode(mode);
        return container;
    }

    private static SmartLifecycle adapter(MessageListenerContainer container) {
        return connect(new AmqpInboundChannelAdapter(container));
    }

    private static SmartLifecycle connect(MessageProducerSupport adapter) {
        adapter.setOutputChannel((message, timeout) -> true);
        return adapter;
    }

    private static SmartLifecycle sqs(AcknowledgementMode mode) {
        return SqsMessageListenerContainer.<String>builder()
                .sqsAsyncClient(mock(SqsAsyncClient.class))
                .queueNames("orders")
                .configure(options -> options.acknowledgementMode(mode))
                .messageListener(message -> {})
                .build();
    }

    private static SmartLifecycle kafkaAwaiting(MessageListener<String, String> listener) {
        ContainerProperties properties = new ContainerProperties("orders");
        properties.setAwaitAsyncResultsOnStop(true);
        properties.setMessageListener(listener);
        return kafka(properties);
    }

    private static KafkaMessageListenerContainer<String, String> kafka(ContainerProperties properties) {
        return new KafkaMessageListenerContainer<>(new DefaultKafkaConsumerFactory<>(Map.of()), properties);
    }

    private static SmartLifecycle simpleJms(int mode, boolean topic) {
        var container = jms(new org.springframework.jms.listener.SimpleMessageListenerContainer());
        container.setConnectLazily(true);
        container.setSessionAcknowledgeMode(mode);
        container.setPubSubDomain(topic);
        return container;
    }

    private static SmartLifecycle jmsInADatabaseTransaction(boolean transacted) {
        DefaultMessageListenerContainer container = jms(new DefaultMessageListenerContainer());
        container.setTransactionManager(new DataSourceTransactionManager(mock(DataSource.class)));
        container.setSessionTransacted(transacted);
        return container;
    }

    private static <C extends AbstractMessageListenerContainer> C jms(C container) {
        container.setConnectionFactory(mock(jakarta.jms.ConnectionFactory.class, RETURNS_MOCKS));
        container.setDestinationName("orders");
        return container;
    }

    interface Asynchronous extends MessageListener<String, String>, AsyncRepliesAware {}

    /** Stands in for Spring Integration's adapter, which isn't on the class path. */
    static final class JmsAdapter extends MessageProducerSupport {
        private final AbstractMessageListenerContainer container = jms(new DefaultMessageListenerContainer());

        JmsAdapter(boolean transacted) {
            container.setSessionTransacted(transacted);
        }
    }
}
