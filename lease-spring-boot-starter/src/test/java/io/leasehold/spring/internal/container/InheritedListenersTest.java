package io.leasehold.spring.internal.container;

import static io.leasehold.spring.internal.container.Brokers.followers;
import static io.leasehold.spring.internal.container.Brokers.standby;
import static org.assertj.core.api.Assertions.assertThat;

import io.awspring.cloud.sqs.annotation.SqsListener;
import io.awspring.cloud.sqs.listener.MessageListenerContainerRegistry;
import io.leasehold.spring.LeaderOnly;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.amqp.rabbit.annotation.RabbitListener;
import org.springframework.amqp.rabbit.listener.RabbitListenerEndpointRegistry;
import org.springframework.context.ApplicationContext;
import org.springframework.jms.annotation.JmsListener;
import org.springframework.jms.config.JmsListenerEndpointRegistry;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;

/** Each technology has its own rule for the listener annotations of an overridden method. */
@Tag("slow")
class InheritedListenersTest {

    @ParameterizedTest
    @ValueSource(
            classes = {
                Inherits.class,
                InheritsThroughBridge.class,
                Overrides.class,
                Implements.class,
                ImplementsGeneric.class,
                OverridesNamed.class,
                RepeatsJms.class,
                RepeatsJmsWithId.class,
                Renames.class,
                DropsTheIds.class,
                AddsIds.class,
                AddsSeveral.class,
                ReplacesSeveral.class,
                RenamesInterface.class,
                ReplacesJms.class
            })
    void everyContainerThatSpringCreatesFollows(Class<?> bean) {
        standby()
                .withBean("shop", bean)
                .run(context -> assertThat(followers(context)).isNotEmpty().hasSize(containers(context)));
    }

    @ParameterizedTest
    @ValueSource(classes = {HidesJms.class, HidesNamedJms.class, HidesGenericJms.class})
    void anOverrideThatHidesAJmsListenerIsRefusedWithThatReason(Class<?> bean) {
        standby()
                .withBean(bean)
                .withPropertyValues("lease.enabled=false")
                .run(context -> assertThat(context.getBean(JmsListenerEndpointRegistry.class)
                                .getListenerContainers())
                        .isEmpty());
        standby()
                .withBean(bean)
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasStackTraceContaining(".receive: Spring creates no container for the listener annotation")
                        .satisfies(failure -> assertThat(failure.getMessage()).doesNotContain("can't be found")));
    }

    private static int containers(ApplicationContext context) {
        return context.getBean(JmsListenerEndpointRegistry.class)
                        .getListenerContainers()
                        .size()
                + context.getBean(KafkaListenerEndpointRegistry.class)
                        .getListenerContainers()
                        .size()
                + context.getBean(RabbitListenerEndpointRegistry.class)
                        .getListenerContainers()
                        .size()
                + context.getBean(MessageListenerContainerRegistry.class)
                        .getListenerContainers()
                        .size();
    }

    static class Unnamed {
        @KafkaListener(topics = "orders")
        @RabbitListener(queues = "orders")
        @SqsListener("orders")
        void receive(String order) {}
    }

    /** Spring itself refuses an override of a superclass's {@code @RabbitListener} that has an id. */
    static class Named {
        @KafkaListener(id = "kafka", topics = "orders")
        @SqsListener(id = "sqs", value = "orders")
        void receive(String order) {}
    }

    static class Several {
        @KafkaListener(id = "orders", topics = "orders")
        @KafkaListener(id = "returns", topics = "returns")
        void receive(String order) {}
    }

    interface Generic<T> {
        @KafkaListener(topics = "orders")
        @RabbitListener(queues = "orders")
        @SqsListener("orders")
        void receive(T order);
    }

    interface Plain {
        @KafkaListener(topics = "orders")
        @RabbitListener(id = "rabbit", queues = "orders")
        void receive(String order);
    }

    static class Jms {
        @JmsListener(destination = "orders")
        public void receive(String order) {}
    }

    static class NamedJms {
        @JmsListener(id = "jms", destination = "orders")
        void receive(String order) {}
    }

    interface GenericJms<T> {
        @JmsListener(destination = "orders")
        void receive(T order);
    }

    @LeaderOnly
    static class Inherits extends Jms {}

    static class Overrides extends Unnamed {
        @Override
        @LeaderOnly
        void receive(String order) {}
    }

    static class OverridesNamed extends Named {
        @Override
        @LeaderOnly
        void receive(String order) {}
    }

    static class Implements implements Plain {
        @Override
        @LeaderOnly
        public void receive(String order) {}
    }

    static class ImplementsGeneric implements Generic<String> {
        @Override
        @LeaderOnly
        public void receive(String order) {}
    }

    static class RepeatsJms implements GenericJms<String> {
        @Override
        @LeaderOnly
        @JmsListener(destination = "orders")
        public void receive(String order) {}
    }

    static class RepeatsJmsWithId extends NamedJms {
        @Override
        @LeaderOnly
        @JmsListener(id = "other", destination = "orders")
        void receive(String order) {}
    }

    static class Renames extends Named {
        @Override
        @LeaderOnly
        @KafkaListener(id = "kafka2", topics = "returns")
        @RabbitListener(id = "rabbit2", queues = "returns")
        @SqsListener(id = "sqs2", value = "returns")
        void receive(String order) {}
    }

    static class RenamesInterface implements Plain {
        @Override
        @LeaderOnly
        @RabbitListener(id = "rabbit2", queues = "returns")
        public void receive(String order) {}
    }

    static class DropsTheIds extends Named {
        @Override
        @LeaderOnly
        @KafkaListener(topics = "returns")
        @RabbitListener(queues = "returns")
        @SqsListener("returns")
        void receive(String order) {}
    }

    static class AddsIds extends Unnamed {
        @Override
        @LeaderOnly
        @KafkaListener(id = "kafka", topics = "returns")
        @SqsListener(id = "sqs", value = "returns")
        void receive(String order) {}
    }

    static class AddsSeveral extends Named {
        @Override
        @LeaderOnly
        @KafkaListener(id = "east", topics = "east")
        @KafkaListener(id = "west", topics = "west")
        void receive(String order) {}
    }

    static class ReplacesSeveral extends Several {
        @Override
        @LeaderOnly
        @KafkaListener(id = "east", topics = "east")
        @KafkaListener(id = "west", topics = "west")
        void receive(String order) {}
    }

    static class HidesJms extends Jms {
        @Override
        @LeaderOnly
        public void receive(String order) {}
    }

    static class HidesNamedJms extends NamedJms {
        @Override
        @LeaderOnly
        void receive(String order) {}
    }

    static class HidesGenericJms implements GenericJms<String> {
        @Override
        @LeaderOnly
        public void receive(String order) {}
    }

    static class ReplacesJms extends Jms {
        @Override
        @LeaderOnly
        @KafkaListener(topics = "orders")
        public void receive(String order) {}
    }

    static class PackagePrivate {
        @LeaderOnly
        @JmsListener(destination = "orders")
        public void receive(String order) {}
    }

    /** The compiler adds a bridge method. */
    public static class InheritsThroughBridge extends PackagePrivate {}
}
