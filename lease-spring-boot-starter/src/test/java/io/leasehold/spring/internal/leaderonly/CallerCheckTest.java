package io.leasehold.spring.internal.leaderonly;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import io.awspring.cloud.sqs.annotation.SqsListener;
import io.awspring.cloud.sqs.config.SqsBootstrapConfiguration;
import io.awspring.cloud.sqs.config.SqsMessageListenerContainerFactory;
import io.leasehold.LeaderLease;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.LeadershipAcquired;
import io.leasehold.spring.redis.GuardedStreamMessageListenerContainer;
import io.leasehold.spring.support.LeaderOnlyService;
import io.leasehold.spring.support.Replica;
import io.leasehold.spring.support.SetupOutcome;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.leasehold.store.LeaseStore;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.amqp.core.Queue;
import org.springframework.amqp.core.QueueBuilder;
import org.springframework.amqp.rabbit.annotation.EnableRabbit;
import org.springframework.amqp.rabbit.annotation.RabbitHandler;
import org.springframework.amqp.rabbit.annotation.RabbitListener;
import org.springframework.amqp.rabbit.config.SimpleRabbitListenerContainerFactory;
import org.springframework.amqp.rabbit.connection.ConnectionFactory;
import org.springframework.amqp.rabbit.listener.SimpleMessageListenerContainer;
import org.springframework.amqp.rabbit.listener.adapter.MessageListenerAdapter;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.event.EventListener;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.stream.Consumer;
import org.springframework.data.redis.connection.stream.MapRecord;
import org.springframework.data.redis.connection.stream.ReadOffset;
import org.springframework.data.redis.connection.stream.StreamOffset;
import org.springframework.data.redis.stream.StreamMessageListenerContainer;
import org.springframework.data.redis.stream.StreamMessageListenerContainer.StreamMessageListenerContainerOptions;
import org.springframework.jms.annotation.EnableJms;
import org.springframework.jms.annotation.JmsListener;
import org.springframework.jms.config.DefaultJmsListenerContainerFactory;
import org.springframework.kafka.annotation.EnableKafka;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.annotation.TopicPartition;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.messaging.handler.invocation.InvocableHandlerMethod;
import org.springframework.pulsar.listener.AbstractPulsarMessageListenerContainer;
import org.springframework.pulsar.listener.PulsarContainerProperties;
import org.springframework.pulsar.listener.PulsarMessageListenerContainer;
import org.springframework.pulsar.listener.adapter.HandlerAdapter;
import org.springframework.pulsar.listener.adapter.PulsarRecordMessageToSpringMessageListenerAdapter;
import software.amazon.awssdk.services.sqs.SqsAsyncClient;

/** A listener on every instance mustn't pass a shared message to a method that throws on a standby. */
@NullMarked
@Tag("slow")
class CallerCheckTest {
    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(StarterAutoConfigurations.all())
            .withPropertyValues(Replica.properties())
            .withBean(LeaseStore.class, MemoryStores::lease)
            .withBean(LeaderOnlyService.class)
            .withBean(Shop.class)
            .withBean(Brokers.class);

    private List<String> problemsWith(Class<?>... beans) {
        return SetupOutcome.problemsOf(runner.withUserConfiguration(beans));
    }

    @Test
    void theListenerOfEachBrokerIsRefused() {
        assertThat(problemsWith(OfEachBroker.class))
                .allMatch(problem -> problem.contains("calls the @LeaderOnly method LeaderOnlyService.store")
                        && problem.contains("Annotate the listener with @LeaderOnly"))
                .map(problem -> problem.replaceAll("(?s).*OfEachBroker\\.(\\w+) runs.*", "$1"))
                .containsExactlyInAnyOrder("rabbit", "kafka", "jms", "sqs");
    }

    @Test
    void aCallIsFoundBehindPrivateMethodsLambdasAndOtherBeans() {
        assertThat(problemsWith(Indirect.class, Handlers.class)).hasSize(3);
    }

    /** Such a listener follows the lease under another name than its container's id. */
    @Test
    void anAnnotatedListenerWithoutAnIdIsAccepted() {
        assertThat(problemsWith(Annotated.class)).isEmpty();
    }

    @Test
    void aContainerBeanIsRefusedUntilItIsSelected() {
        ApplicationContextRunner containers = runner.withBean(Containers.class);

        assertThat(SetupOutcome.problemsOf(containers))
                .map(problem -> problem.replaceAll("(?s).*Add '(\\w+)' to lease.listeners.*", "$1"))
                .containsExactlyInAnyOrder("withLambda", "withAdapter", "pulsar");
        assertThat(SetupOutcome.problemsOf(containers.withPropertyValues("lease.listeners=withLambda,withAdapter")))
                .hasSize(1);
    }

    @Test
    void aRedisStreamIsRefusedUnlessItsCallIsSkipped() {
        assertThat(problemsWith(RedisStreams.class))
                .map(problem -> problem.replaceAll("(?s).*Add '(\\w+)' to lease.listeners.*", "$1"))
                .containsExactlyInAnyOrder("plain", "guarded");
    }

    @Test
    void aListenerWhoseCallIsSkippedIsAccepted() {
        assertThat(problemsWith(OwnCopies.class)).isEmpty();
    }

    @Test
    void aListenerThatLosesNoCallIsAccepted() {
        assertThat(problemsWith(Healthy.class, KeepsAFlag.class)).isEmpty();
    }

    @EnableRabbit
    @EnableKafka
    @EnableJms
    @Import(SqsBootstrapConfiguration.class)
    static class Brokers {
        @Bean
        SimpleRabbitListenerContainerFactory rabbitListenerContainerFactory() {
            SimpleRabbitListenerContainerFactory factory = new SimpleRabbitListenerContainerFactory();
            factory.setConnectionFactory(mock(ConnectionFactory.class));
            return factory;
        }

        @Bean
        ConcurrentKafkaListenerContainerFactory<String, String> kafkaListenerContainerFactory() {
            var factory = new ConcurrentKafkaListenerContainerFactory<String, String>();
            ConsumerFactory<String, String> consumers = mock();
            factory.setConsumerFactory(consumers);
            return factory;
        }

        @Bean
        DefaultJmsListenerContainerFactory jmsListenerContainerFactory() {
            DefaultJmsListenerContainerFactory factory = new DefaultJmsListenerContainerFactory();
            factory.setSessionTransacted(true);
            factory.setConnectionFactory(mock(jakarta.jms.ConnectionFactory.class));
            return factory;
        }

        @Bean
        DefaultJmsListenerContainerFactory topics() {
            DefaultJmsListenerContainerFactory factory = jmsListenerContainerFactory();
            factory.setPubSubDomain(true);
            return factory;
        }

        @Bean
        SqsMessageListenerContainerFactory<Object> defaultSqsListenerContainerFactory() {
            return SqsMessageListenerContainerFactory.builder()
                    .sqsAsyncClient(mock(SqsAsyncClient.class))
                    .build();
        }
    }

    interface Orders {
        void place(String order);
    }

    record Shop(LeaderOnlyService service) implements Orders {
        @Override
        public void place(String order) {
            service.store(order);
        }
    }

    record OfEachBroker(LeaderOnlyService service) {
        @RabbitListener(queues = "orders")
        void rabbit(String order) {
            service.store(order);
        }

        @KafkaListener(topics = "orders", groupId = "shop")
        void kafka(String order) {
            service.store(order);
        }

        @JmsListener(destination = "orders-tenant-104233")
        void jms(String order) {
            service.store(order);
        }

        @SqsListener("https://sqs.invalid/123456789012/orders")
        void sqs(String order) {
            service.store(order);
        }
    }

    record Annotated(LeaderOnlyService service) {
        @LeaderOnly
        @RabbitListener(queues = "orders")
        void rabbit(String order) {
            service.store(order);
        }
    }

    record Indirect(LeaderOnlyService service, Orders orders) {
        @RabbitListener(queues = "orders")
        void batch(List<String> batch) {
            batch.forEach(order -> forward(order.trim()));
        }

        private void forward(String order) {
            orders.place(order);
        }

        @RabbitListener(queues = "orders")
        void reference(List<String> batch) {
            batch.forEach(service::store);
        }
    }

    @RabbitListener(queues = "orders")
    record Handlers(LeaderOnlyService service) {
        @RabbitHandler
        void handle(String order) {
            service.store(order);
        }
    }

    static class Containers {
        @Bean
        SimpleMessageListenerContainer withLambda(LeaderOnlyService service) {
            SimpleMessageListenerContainer container = rabbit();
            container.setMessageListener(message -> service.store(message.toString()));
            return container;
        }

        @Bean
        SimpleMessageListenerContainer withAdapter(LeaderOnlyService service) {
            SimpleMessageListenerContainer container = rabbit();
            container.setMessageListener(new MessageListenerAdapter(service, "store"));
            return container;
        }

        private static SimpleMessageListenerContainer rabbit() {
            var container = new SimpleMessageListenerContainer(mock(ConnectionFactory.class));
            container.setQueueNames("orders");
            return container;
        }

        /** The real container needs the whole Pulsar client. */
        @Bean
        PulsarMessageListenerContainer pulsar(Shop shop) throws NoSuchMethodException {
            var method = Shop.class.getMethod("place", String.class);
            var listener = new PulsarRecordMessageToSpringMessageListenerAdapter<String>(shop, method);
            listener.setHandlerMethod(new HandlerAdapter(new InvocableHandlerMethod(shop, method)));
            PulsarContainerProperties properties = mock();
            when(properties.getMessageListener()).thenReturn(listener);
            AbstractPulsarMessageListenerContainer<?> container = mock();
            when(container.getContainerProperties()).thenReturn(properties);
            when(container.isAutoStartup()).thenReturn(true);
            return container;
        }
    }

    /** The application starts its containers, whose executor doesn't run their subscriptions. */
    static class RedisStreams {
        private static final StreamOffset<String> NEW = StreamOffset.create("orders", ReadOffset.lastConsumed());

        @Bean
        StreamMessageListenerContainer<?, ?> plain(LeaderOnlyService service) {
            var container = started();
            container.receive(Consumer.from("shop", "one"), NEW, entry -> service.store(entry.toString()));
            return container;
        }

        @Bean
        StreamMessageListenerContainer<?, ?> guarded(LeaderOnlyService service) {
            var container = GuardedStreamMessageListenerContainer.of(started());
            container.receive(Consumer.from("shop", "one"), NEW, entry -> service.store(entry.toString()));
            return container;
        }

        @Bean
        StreamMessageListenerContainer<?, ?> withoutGroup(LeaderOnlyService service) {
            var container = started();
            container.receive(NEW, entry -> service.refresh());
            return container;
        }

        private static StreamMessageListenerContainer<String, MapRecord<String, String, String>> started() {
            var container = StreamMessageListenerContainer.create(
                    mock(RedisConnectionFactory.class),
                    StreamMessageListenerContainerOptions.builder()
                            .executor(task -> {})
                            .build());
            container.start();
            return container;
        }
    }

    record OwnCopies(LeaderOnlyService service) {
        @Bean
        static Queue autoDelete() {
            return QueueBuilder.nonDurable("news.node-2").autoDelete().build();
        }

        @Bean
        static Queue exclusive() {
            return QueueBuilder.nonDurable("news").exclusive().build();
        }

        @Bean
        SimpleMessageListenerContainer withItsOwnQueue() {
            var container = new SimpleMessageListenerContainer(mock(ConnectionFactory.class));
            container.setQueues(QueueBuilder.nonDurable("cache").exclusive().build());
            container.setMessageListener(message -> service.refresh());
            return container;
        }

        @RabbitListener(queues = "news")
        @RabbitListener(queues = "news.node-2")
        @KafkaListener(topics = "news", groupId = "shop-#{T(java.util.UUID).randomUUID()}")
        @KafkaListener(groupId = "shop", topicPartitions = @TopicPartition(topic = "news", partitions = "0"))
        @JmsListener(destination = "news", containerFactory = "topics")
        void receive(String item) {
            service.refresh();
        }
    }

    static class Healthy {
        private final LeaderOnlyService service;
        private final LeaderLease lease;

        Healthy(LeaderOnlyService service, LeaderLease lease) {
            this.service = service;
            this.lease = lease;
        }

        @LeaderOnly
        @RabbitListener(id = "selected", queues = "orders")
        void selected(String order) {
            service.store(order);
        }

        @RabbitListener(queues = "orders")
        void optional(String order) {
            service.offer(order);
        }

        @RabbitListener(queues = "orders")
        void checking(String order) {
            if (lease.isHeld()) {
                service.store(order);
            }
        }

        @RabbitListener(queues = "orders", autoStartup = "false")
        void startedByTheApplication(String order) {
            service.store(order);
        }
    }

    record KeepsAFlag(LeaderOnlyService service) {
        private static final AtomicBoolean LEADS = new AtomicBoolean();

        @EventListener(LeadershipAcquired.class)
        void acquired() {
            LEADS.set(true);
        }

        @RabbitListener(queues = "orders")
        void receive(String order) {
            if (LEADS.get()) {
                service.store(order);
            }
        }
    }
}
