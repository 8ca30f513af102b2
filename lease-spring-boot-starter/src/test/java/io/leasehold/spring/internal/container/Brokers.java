package io.leasehold.spring.internal.container;

import static org.mockito.Mockito.mock;

import io.awspring.cloud.sqs.config.SqsBootstrapConfiguration;
import io.awspring.cloud.sqs.config.SqsMessageListenerContainerFactory;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.support.Replica;
import io.leasehold.store.LeaseStore;
import java.util.List;
import org.springframework.amqp.rabbit.annotation.EnableRabbit;
import org.springframework.amqp.rabbit.config.SimpleRabbitListenerContainerFactory;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.jms.annotation.EnableJms;
import org.springframework.jms.config.DefaultJmsListenerContainerFactory;
import org.springframework.kafka.annotation.EnableKafka;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import software.amazon.awssdk.services.sqs.SqsAsyncClient;

/** The real containers of the listener annotations, with mocks for clients. No container starts by itself. */
@EnableJms
@EnableKafka
@EnableRabbit
@Import(SqsBootstrapConfiguration.class)
class Brokers {

    /** An application that never leads. */
    static ApplicationContextRunner standby(Class<?>... first) {
        return new ApplicationContextRunner()
                .withUserConfiguration(first)
                .withUserConfiguration(Brokers.class, Replica.Application.class)
                .withPropertyValues(Replica.properties())
                .withPropertyValues("lease.candidate=false")
                .withBean(LeaseStore.class, MemoryStores::lease);
    }

    static List<String> followers(ApplicationContext context) {
        return context.getBean(LeaderLifecycle.class).listeners().stopped();
    }

    @Bean
    DefaultJmsListenerContainerFactory jmsListenerContainerFactory() {
        var containers = new DefaultJmsListenerContainerFactory();
        containers.setSessionTransacted(true);
        containers.setConnectionFactory(mock());
        containers.setAutoStartup(false);
        return containers;
    }

    @Bean
    ConcurrentKafkaListenerContainerFactory<String, String> kafkaListenerContainerFactory() {
        var containers = new ConcurrentKafkaListenerContainerFactory<String, String>();
        containers.setConsumerFactory(mock());
        containers.setRecordFilterStrategy(record -> false);
        containers.setAutoStartup(false);
        return containers;
    }

    @Bean
    SimpleRabbitListenerContainerFactory rabbitListenerContainerFactory() {
        var containers = new SimpleRabbitListenerContainerFactory();
        containers.setConnectionFactory(mock());
        containers.setAutoStartup(false);
        return containers;
    }

    @Bean
    SqsMessageListenerContainerFactory<Object> defaultSqsListenerContainerFactory() {
        return SqsMessageListenerContainerFactory.builder()
                .sqsAsyncClient(mock(SqsAsyncClient.class))
                .configure(options -> options.autoStartup(false))
                .build();
    }
}
