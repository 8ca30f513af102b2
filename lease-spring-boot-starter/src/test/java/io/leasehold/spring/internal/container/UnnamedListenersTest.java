package io.leasehold.spring.internal.container;

import static io.leasehold.spring.internal.container.Brokers.followers;
import static io.leasehold.spring.internal.container.Brokers.standby;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.awspring.cloud.sqs.annotation.SqsHandler;
import io.awspring.cloud.sqs.annotation.SqsListener;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.state.StateStore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.amqp.rabbit.annotation.RabbitHandler;
import org.springframework.amqp.rabbit.annotation.RabbitListener;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.context.annotation.Bean;
import org.springframework.jms.annotation.JmsListener;
import org.springframework.jms.config.DefaultJmsListenerContainerFactory;
import org.springframework.jms.config.JmsListenerEndpoint;
import org.springframework.jms.listener.DefaultMessageListenerContainer;
import org.springframework.kafka.annotation.KafkaHandler;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.listener.MessageListenerContainer;

/** A {@code @LeaderOnly} listener needs no id, which for Kafka would change its consumer group. */
@Tag("slow")
class UnnamedListenersTest {

    @Test
    void aListenerIsNamedAfterItsBeanAndItsMethod() {
        standby().withBean("shop", Methods.class).run(context -> {
            assertThat(followers(context))
                    .containsExactly("payments", "shop.jms", "shop.kafka", "shop.rabbit", "shop.sqs");
            assertThat(context.getBean(KafkaListenerEndpointRegistry.class).getListenerContainers())
                    .map(container -> container.getContainerProperties().getGroupId())
                    .containsExactlyInAnyOrder("payments", null, null);
            assertThat(context.getBean(KafkaListenerEndpointRegistry.class).getListenerContainers())
                    .map(MessageListenerContainer::getListenerId)
                    .noneMatch(id -> id.startsWith("shop"));
        });
    }

    /** Its pauses and meters are stored under that name. */
    @Test
    void aListenerThatOnlyTheWildcardSelectsKeepsSpringsName() {
        standby()
                .withBean("shop", Methods.class)
                .withPropertyValues("lease.listeners=*")
                .run(context -> assertThat(followers(context))
                        .hasSize(6)
                        .filteredOn(name -> name.contains("KafkaListenerEndpointContainer#"))
                        .hasSize(1));
    }

    @Test
    void aListenerOnAClassIsNamedAfterItsBean() {
        standby()
                .withBean("kafka", KafkaHandlers.class)
                .withBean("rabbit", RabbitHandlers.class)
                .withBean("sqs", SqsHandlers.class)
                .run(context -> assertThat(followers(context)).containsExactly("kafka", "rabbit", "sqs"));
    }

    @Test
    void everyContainerOfARepeatedAnnotationFollowsInEveryBean() {
        standby()
                .withBean("east", Repeated.class)
                .withBean("west", Repeated.class, Repeated::new, definition -> definition.setLazyInit(true))
                .run(context -> assertThat(followers(context))
                        .containsExactly(
                                "east.receive",
                                "east.receive#2",
                                "east.receive#3",
                                "west.receive",
                                "west.receive#2",
                                "west.receive#3"));
    }

    @Test
    void aPauseIncludesEveryContainerOfTheMethod() {
        standby()
                .withBean("east", Repeated.class)
                .withBean("west", Repeated.class)
                .withPropertyValues("lease.candidate=true", "lease.start-paused=true")
                .withBean(StateStore.class, MemoryStores::state)
                .run(context -> {
                    LeaderLifecycle lease = context.getBean(LeaderLifecycle.class);
                    await().ignoreExceptions().until(() -> lease.pause("east.receive"));

                    assertThat(ManagedLease.ACCESSOR
                                    .get(lease)
                                    .group()
                                    .admission()
                                    .pauses()
                                    .all())
                            .containsOnlyKeys("*", "east.receive", "east.receive#2", "east.receive#3");
                });
    }

    @Test
    void theListenerOfALateBeanFollows() {
        standby()
                .withBean(
                        "late",
                        Late.class,
                        Late::new,
                        definition -> definition.setScope(BeanDefinition.SCOPE_PROTOTYPE))
                .run(context -> {
                    context.getBean("late");
                    await().untilAsserted(() -> assertThat(followers(context)).containsExactly("late.receive"));
                });
    }

    /** The hidden container would consume on a standby. */
    @Test
    void aListenerWhoseContainerHidesItsMethodNeedsAnId() {
        standby()
                .withBean(Hidden.class)
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasStackTraceContaining("Hidden.receive: the container of a listener without an id can't be"));
    }

    static class Methods {
        @LeaderOnly
        @JmsListener(destination = "orders")
        void jms(String order) {}

        @LeaderOnly
        @KafkaListener(topics = "orders")
        void kafka(String order) {}

        @LeaderOnly
        @RabbitListener(queues = "orders")
        void rabbit(String order) {}

        @LeaderOnly
        @SqsListener("orders")
        void sqs(String order) {}

        @LeaderOnly
        @KafkaListener(id = "payments", topics = "payments")
        void withId(String payment) {}

        @KafkaListener(topics = "news")
        void everywhere(String news) {}
    }

    @LeaderOnly
    @KafkaListener(topics = "orders")
    static class KafkaHandlers {
        @KafkaHandler
        void receive(String order) {}

        @KafkaHandler(isDefault = true)
        void other(Object order) {}
    }

    @RabbitListener(queues = "orders")
    static class RabbitHandlers {
        @LeaderOnly
        @RabbitHandler
        void receive(String order) {}
    }

    @LeaderOnly
    @SqsListener("orders")
    static class SqsHandlers {
        @SqsHandler
        void receive(String order) {}
    }

    static class Repeated {
        @LeaderOnly
        @JmsListener(destination = "orders")
        @JmsListener(destination = "returns")
        @KafkaListener(topics = "orders")
        void receive(String order) {}
    }

    static class Late {
        @LeaderOnly
        @JmsListener(destination = "orders")
        void receive(String order) {}
    }

    static class Hidden {
        @Bean
        static DefaultJmsListenerContainerFactory wrapping(DefaultJmsListenerContainerFactory plain) {
            return new DefaultJmsListenerContainerFactory() {
                @Override
                public DefaultMessageListenerContainer createListenerContainer(JmsListenerEndpoint endpoint) {
                    DefaultMessageListenerContainer container = plain.createListenerContainer(endpoint);
                    container.setMessageListener((jakarta.jms.MessageListener) message -> {});
                    return container;
                }
            };
        }

        @LeaderOnly
        @JmsListener(destination = "orders")
        @JmsListener(destination = "returns", containerFactory = "wrapping")
        void receive(String order) {}
    }
}
