package io.leasehold.spring.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.RETURNS_MOCKS;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.times;
import static org.mockito.Mockito.verify;
import static org.mockito.Mockito.when;

import com.google.cloud.spring.pubsub.core.subscriber.PubSubSubscriberOperations;
import com.google.cloud.spring.pubsub.integration.AckMode;
import com.google.cloud.spring.pubsub.integration.inbound.PubSubInboundChannelAdapter;
import com.google.cloud.spring.pubsub.support.converter.ConvertedBasicAcknowledgeablePubsubMessage;
import com.google.pubsub.v1.PubsubMessage;
import io.leasehold.LeaderLease;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.support.LeaderOnlyService;
import io.leasehold.spring.support.Replica;
import io.leasehold.spring.support.SetupOutcome;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.leasehold.store.LeaseStore;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.mockito.ArgumentCaptor;
import org.springframework.amqp.core.AcknowledgeMode;
import org.springframework.amqp.core.Declarables;
import org.springframework.amqp.core.MessageListenerContainer;
import org.springframework.amqp.core.QueueBuilder;
import org.springframework.amqp.rabbit.connection.ConnectionFactory;
import org.springframework.amqp.rabbit.listener.SimpleMessageListenerContainer;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.data.redis.support.collections.RedisList;
import org.springframework.integration.amqp.inbound.AmqpInboundChannelAdapter;
import org.springframework.integration.amqp.inbound.AmqpInboundGateway;
import org.springframework.integration.annotation.ServiceActivator;
import org.springframework.integration.channel.DirectChannel;
import org.springframework.integration.channel.ExecutorChannel;
import org.springframework.integration.channel.PublishSubscribeChannel;
import org.springframework.integration.channel.QueueChannel;
import org.springframework.integration.config.EnableIntegration;
import org.springframework.integration.dsl.IntegrationFlow;
import org.springframework.integration.dsl.Pollers;
import org.springframework.integration.endpoint.MessageProducerSupport;
import org.springframework.integration.jdbc.inbound.JdbcPollingChannelAdapter;
import org.springframework.integration.kafka.inbound.KafkaMessageDrivenChannelAdapter;
import org.springframework.integration.mqtt.core.MqttPahoClientFactory;
import org.springframework.integration.mqtt.inbound.MqttPahoMessageDrivenChannelAdapter;
import org.springframework.integration.scheduling.PollerMetadata;
import org.springframework.integration.store.ChannelMessageStore;
import org.springframework.integration.store.MessageGroupQueue;
import org.springframework.integration.store.SimpleMessageStore;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.KafkaMessageListenerContainer;
import org.springframework.kafka.support.TopicPartitionOffset;
import org.springframework.messaging.Message;
import org.springframework.messaging.MessageChannel;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;

/** The flows that would lose messages between their source and a {@code @LeaderOnly} method, and their healthy neighbours. */
@NullMarked
@Tag("slow")
class FlowChecksTest {
    private static final String IN_MEMORY = "The messages of 'source' wait in memory, in bean 'input'";
    private static final String EVERYWHERE = "runs on every instance, and calls the @LeaderOnly method";

    private final LeaseStore store = MemoryStores.lease();
    private final PubSubSubscriberOperations pubSub = mock();
    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(StarterAutoConfigurations.all())
            .withPropertyValues(Replica.properties())
            .withBean(LeaseStore.class, () -> store)
            .withBean(Integration.class)
            .withBean(LeaderOnlyService.class);

    private ApplicationContextRunner with(MessageProducerSupport source, MessageChannel input, Class<?> handler) {
        source.setOutputChannelName("input");
        return runner.withBean("source", MessageProducerSupport.class, () -> source)
                .withBean("input", MessageChannel.class, () -> input)
                .withBean("handler", handler);
    }

    private PubSubInboundChannelAdapter subscription(String name) {
        PubSubInboundChannelAdapter adapter = new PubSubInboundChannelAdapter(pubSub, name);
        adapter.setAckMode(AckMode.AUTO);
        return adapter;
    }

    private static AmqpInboundChannelAdapter queue(String name, AcknowledgeMode mode) {
        var container = new SimpleMessageListenerContainer(mock(ConnectionFactory.class));
        container.setQueueNames(name);
        container.setAcknowledgeMode(mode);
        return new AmqpInboundChannelAdapter((MessageListenerContainer) container);
    }

    private static void assertRefused(ApplicationContextRunner application, String problem) {
        assertThat(SetupOutcome.problemsOf(application))
                .singleElement()
                .asString()
                .contains(problem);
    }

    private static void assertAccepted(ApplicationContextRunner application) {
        assertThat(SetupOutcome.problemsOf(application)).isEmpty();
    }

    static Stream<MessageChannel> channelsInMemory() {
        return Stream.of(
                new QueueChannel(),
                new QueueChannel(new MessageGroupQueue(new SimpleMessageStore(), "orders")),
                new ExecutorChannel(Runnable::run),
                new PublishSubscribeChannel(Runnable::run));
    }

    @ParameterizedTest
    @MethodSource("channelsInMemory")
    void aChannelInMemoryBeforeTheHandlerIsRefused(MessageChannel channel) {
        assertRefused(with(subscription("orders"), channel, Activator.class), IN_MEMORY);
    }

    @ParameterizedTest
    @ValueSource(classes = {AnnotatedFlow.class, CallingFlow.class, NamingFlow.class, CallingActivator.class})
    void aChannelInMemoryIsRefusedForEveryFormOfHandler(Class<?> handler) {
        assertRefused(
                with(queue("orders", AcknowledgeMode.AUTO), new QueueChannel(), handler)
                        .withPropertyValues("lease.listeners=source"),
                IN_MEMORY);
    }

    @Test
    void aChannelInMemoryIsRefusedBehindAssignedPartitions() {
        ConsumerFactory<String, String> consumers = mock();
        var container = new KafkaMessageListenerContainer<>(
                consumers, new ContainerProperties(new TopicPartitionOffset("orders", 0)));

        assertRefused(
                with(new KafkaMessageDrivenChannelAdapter<>(container), new QueueChannel(), Activator.class),
                IN_MEMORY);
    }

    @Test
    void aPersistentQueueAndASynchronousBranchAreAccepted() {
        MessageChannel persistent = new QueueChannel(new MessageGroupQueue(mock(ChannelMessageStore.class), "orders"));

        assertAccepted(with(subscription("orders"), persistent, Activator.class));
        RedisList<Message<?>> list = mock();
        assertAccepted(with(subscription("orders"), new QueueChannel(list), Activator.class));
        assertAccepted(with(subscription("orders"), new PublishSubscribeChannel(), Activator.class));
    }

    @Test
    void aChannelInMemoryIsRefusedWhateverItsConsumerAndItsSourcesNameAre() {
        assertRefused(with(subscription("orders"), new DirectChannel(), FlowWithSideBranch.class), "wait in memory");
        assertRefused(
                with(queue("orders-tenant-104233", AcknowledgeMode.AUTO), new QueueChannel(), Activator.class),
                IN_MEMORY);
        assertRefused(
                with(subscription("orders"), new QueueChannel(), Plain.class).withPropertyValues("lease.listeners=*"),
                IN_MEMORY);
        assertAccepted(with(subscription("orders"), new QueueChannel(), Plain.class));
    }

    @Test
    void aChannelInMemoryIsAcceptedIfItsMessagesAreAcknowledgedLaterOrNotKept() {
        PubSubInboundChannelAdapter manual = subscription("orders");
        manual.setAckMode(AckMode.MANUAL);

        assertAccepted(with(manual, new QueueChannel(), Activator.class));
        assertAccepted(with(queue("orders", AcknowledgeMode.MANUAL), new QueueChannel(), Activator.class));
        assertAccepted(with(queue("news", AcknowledgeMode.AUTO), new QueueChannel(), Activator.class)
                .withBean(
                        Declarables.class,
                        () -> new Declarables(
                                QueueBuilder.nonDurable("news").autoDelete().build())));
    }

    @Test
    void aGatewayMayWaitForAChannelInMemory() {
        var container = new SimpleMessageListenerContainer(mock(ConnectionFactory.class));
        container.setQueueNames("orders");
        var gateway = new AmqpInboundGateway(container);
        gateway.setRequestChannelName("input");

        assertAccepted(runner.withBean("source", AmqpInboundGateway.class, () -> gateway)
                .withBean("input", QueueChannel.class)
                .withBean(Activator.class));
    }

    @Test
    void aChannelInMemoryIsRefusedBehindAQueryOnlyIfThatTakesItsRows() {
        assertAccepted(queuing(""));
        assertRefused(queuing("delete from orders"), "The messages of 'flow' wait in memory");
    }

    private ApplicationContextRunner queuing(String update) {
        return polling(update).withBean("input", QueueChannel.class).withPropertyValues("lease.listeners=*");
    }

    @Test
    void anAsyncHandlerIsRefusedUnlessItAcknowledgesOrRunsInPlace() {
        assertRefused(async(AcknowledgeMode.AUTO).withBean(Asynchronous.class), "for the @Async method");
        assertAccepted(async(AcknowledgeMode.MANUAL).withBean(Asynchronous.class));
        assertAccepted(async(AcknowledgeMode.AUTO));
        assertAccepted(async(AcknowledgeMode.AUTO)
                .withBean(Asynchronous.class)
                .withPropertyValues("lease.accept-loss=source"));
    }

    private ApplicationContextRunner async(AcknowledgeMode mode) {
        return with(queue("orders", mode), new DirectChannel(), AsyncActivator.class);
    }

    @Test
    void aLossIsAcceptedOnlyForTheNamedSource() {
        assertAccepted(queuing("delete from orders").withPropertyValues("lease.accept-loss=flow"));
        assertAccepted(with(subscription("orders"), new QueueChannel(), Activator.class)
                .withPropertyValues("lease.accept-loss[0]=source"));
        assertRefused(
                with(subscription("orders"), new QueueChannel(), Activator.class)
                        .withPropertyValues("lease.accept-loss=input"),
                "add 'source' to lease.accept-loss");
    }

    /** A test slice or a profile can leave the source out. */
    @Test
    void anAcceptedLossMayNameAnAbsentSource() {
        assertAccepted(with(subscription("orders"), new DirectChannel(), Activator.class)
                .withPropertyValues("lease.accept-loss=absent"));
    }

    @ParameterizedTest
    @CsvSource({"1, false, 1", "1, true, 0", "0, false, 0"})
    @SuppressWarnings("removal")
    void aChannelInMemoryBehindMqttIsRefusedOnlyIfItLosesAKeptMessage(int quality, boolean manual, int problems) {
        MqttPahoClientFactory clients = mock(MqttPahoClientFactory.class, RETURNS_MOCKS);
        var adapter = new MqttPahoMessageDrivenChannelAdapter("tcp://mqtt.invalid", "shop", clients, "orders");
        adapter.setQos(quality);
        adapter.setManualAcks(manual);

        assertThat(SetupOutcome.problemsOf(with(adapter, new QueueChannel(), Activator.class)))
                .filteredOn(problem -> problem.contains("wait in memory"))
                .hasSize(problems);
    }

    @ParameterizedTest
    @ValueSource(classes = {CallingFlow.class, NamingFlow.class, CallingActivator.class})
    void anAdapterOnEveryInstanceIsRefusedUntilItIsSelected(Class<?> handler) {
        assertRefused(with(subscription("orders"), new DirectChannel(), handler), EVERYWHERE);
        assertAccepted(with(subscription("orders"), new DirectChannel(), handler)
                .withPropertyValues("lease.listeners=source"));
    }

    @Test
    void aPollerThatTakesItsItemsIsRefusedUntilItIsSelected() {
        assertRefused(runner.withBean(Taking.class), EVERYWHERE);
        assertAccepted(runner.withBean(Taking.class).withPropertyValues("lease.listeners=flow"));
        assertRefused(polling("update orders set taken = true"), EVERYWHERE);
    }

    @Test
    void aPollerThatCallsASkippedMethodIsAccepted() {
        assertAccepted(runner.withBean(Ticking.class));
    }

    private ApplicationContextRunner polling(String update) {
        var table = new JdbcPollingChannelAdapter(mock(DataSource.class), "select * from orders");
        if (!update.isEmpty()) {
            table.setUpdateSql(update);
        }
        return runner.withBean(CallingActivator.class)
                .withBean(
                        "flow",
                        IntegrationFlow.class,
                        () -> IntegrationFlow.from(table).channel("input").get());
    }

    @ParameterizedTest
    @ValueSource(strings = {"orders", "news-0b9f6f0e-1c1e-4f43-a1d0-5b8f0c0e7a11"})
    void aStandbyReturnsAMessageWhoseCallWasNotFoundAtStartup(String subscription) {
        try (LeaderLease other = new LeaderLease(Replica.SETTINGS, store, null)) {
            other.start();
            await().until(other::isHeld);

            ConvertedBasicAcknowledgeablePubsubMessage<Object> message = mock();
            when(message.getPayload()).thenReturn(new byte[0]);
            when(message.getPubsubMessage()).thenReturn(PubsubMessage.getDefaultInstance());
            ArgumentCaptor<Consumer<ConvertedBasicAcknowledgeablePubsubMessage<Object>>> receiver =
                    ArgumentCaptor.captor();

            with(subscription(subscription), new DirectChannel(), Hiding.class).run(context -> {
                verify(pubSub).subscribeAndConvert(any(), receiver.capture(), any());
                receiver.getValue().accept(message);

                var unusedNack = verify(message, times(1)).nack();
                var unusedAck = verify(message, times(0)).ack();
            });
        }
    }

    @EnableIntegration
    static class Integration {
        @Bean(PollerMetadata.DEFAULT_POLLER)
        PollerMetadata poller() {
            return Pollers.fixedDelay(1000).getObject();
        }
    }

    static class Activator {
        @LeaderOnly
        @ServiceActivator(inputChannel = "input")
        public void store(String order) {}
    }

    static class Plain {
        @ServiceActivator(inputChannel = "input")
        public void store(String order) {}
    }

    @EnableAsync
    static class Asynchronous {}

    static class AsyncActivator {
        @Async
        @LeaderOnly
        @ServiceActivator(inputChannel = "input")
        public void store(String order) {}
    }

    record CallingActivator(LeaderOnlyService service) {
        @ServiceActivator(inputChannel = "input")
        public void receive(String order) {
            service.store(order);
        }
    }

    static class Hiding {
        private final Consumer<String> store;

        Hiding(LeaderOnlyService service) {
            store = service::store;
        }

        @ServiceActivator(inputChannel = "input")
        public void receive(byte[] order) {
            store.accept("order");
        }
    }

    static class AnnotatedFlow {
        @Bean
        @LeaderOnly
        IntegrationFlow flow() {
            return IntegrationFlow.from("input").handle(message -> {}).get();
        }
    }

    static class CallingFlow {
        @Bean
        IntegrationFlow flow(LeaderOnlyService service) {
            return IntegrationFlow.from("input")
                    .<String>handle((order, headers) -> {
                        service.store(order);
                        return null;
                    })
                    .get();
        }
    }

    static class NamingFlow {
        @Bean
        IntegrationFlow flow(LeaderOnlyService service) {
            return IntegrationFlow.from("input").handle(service, "store").get();
        }
    }

    static class FlowWithSideBranch {
        @Bean
        @LeaderOnly
        IntegrationFlow flow() {
            return IntegrationFlow.from("input")
                    .publishSubscribeChannel(branches -> branches.subscribe(
                            audit -> audit.channel(new QueueChannel()).handle(message -> {})))
                    .handle(message -> {})
                    .get();
        }
    }

    static class Taking {
        @Bean
        IntegrationFlow flow(LeaderOnlyService service) {
            Queue<String> orders = new ArrayDeque<>();
            Supplier<String> next = orders::remove;
            return IntegrationFlow.fromSupplier(next)
                    .handle(message -> service.store((String) message.getPayload()))
                    .get();
        }
    }

    static class Ticking {
        @Bean
        IntegrationFlow flow(LeaderOnlyService service) {
            return IntegrationFlow.fromSupplier(() -> "tick")
                    .handle(message -> service.refresh())
                    .get();
        }
    }
}
