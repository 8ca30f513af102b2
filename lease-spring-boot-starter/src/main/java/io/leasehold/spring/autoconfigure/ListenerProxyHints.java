package io.leasehold.spring.autoconfigure;

import io.leasehold.spring.internal.container.ListenerGuard;
import io.leasehold.spring.internal.listener.ListenerCall;
import java.lang.reflect.Field;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aot.hint.MemberCategory;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.RuntimeHintsRegistrar;
import org.springframework.beans.factory.aot.BeanRegistrationAotContribution;
import org.springframework.beans.factory.aot.BeanRegistrationAotProcessor;
import org.springframework.beans.factory.support.RegisteredBean;
import org.springframework.context.Lifecycle;
import org.springframework.util.ClassUtils;

/**
 * Registers native-image hints for the JDK proxies that guard listeners. A proxy implements all interfaces of its
 * listener. The hints cover the libraries' adapters, lambdas and the application's beans. They can't cover a listener
 * class of the application that isn't a bean.
 */
final class ListenerProxyHints implements RuntimeHintsRegistrar, BeanRegistrationAotProcessor {
    private static final String JMS = "org.springframework.jms.listener.";
    private static final String KAFKA = "org.springframework.kafka.listener.";
    private static final String AMQP = "org.springframework.amqp.";
    private static final String PULSAR = "org.springframework.pulsar.listener.";

    /** The known listener types. The interfaces cover listeners that are lambdas. */
    static final List<String> LISTENERS = List.of(
            "jakarta.jms.MessageListener",
            JMS + "SessionAwareMessageListener",
            JMS + "adapter.MessageListenerAdapter",
            JMS + "adapter.MessagingMessageListenerAdapter",
            KAFKA + "MessageListener",
            KAFKA + "AcknowledgingMessageListener",
            KAFKA + "ConsumerAwareMessageListener",
            KAFKA + "AcknowledgingConsumerAwareMessageListener",
            KAFKA + "BatchMessageListener",
            KAFKA + "BatchAcknowledgingMessageListener",
            KAFKA + "BatchConsumerAwareMessageListener",
            KAFKA + "BatchAcknowledgingConsumerAwareMessageListener",
            KAFKA + "adapter.RecordMessagingMessageListenerAdapter",
            KAFKA + "adapter.BatchMessagingMessageListenerAdapter",
            KAFKA + "adapter.ConvertingMessageListener",
            KAFKA + "adapter.FilteringMessageListenerAdapter",
            KAFKA + "adapter.FilteringBatchMessageListenerAdapter",
            KAFKA + "adapter.KafkaBackoffAwareMessageListenerAdapter",
            AMQP + "core.MessageListener",
            AMQP + "core.BatchMessageListener",
            AMQP + "rabbit.listener.api.ChannelAwareMessageListener",
            AMQP + "rabbit.listener.api.ChannelAwareBatchMessageListener",
            AMQP + "rabbit.listener.adapter.MessageListenerAdapter",
            AMQP + "rabbit.listener.adapter.MessagingMessageListenerAdapter",
            AMQP + "rabbit.listener.adapter.BatchMessagingMessageListenerAdapter",
            AMQP + "rabbitmq.client.listener.RabbitAmqpMessageListener",
            AMQP + "rabbitmq.client.listener.RabbitAmqpMessageListenerAdapter",
            PULSAR + "PulsarRecordMessageListener",
            PULSAR + "PulsarAcknowledgingMessageListener",
            PULSAR + "PulsarBatchMessageListener",
            PULSAR + "PulsarBatchAcknowledgingMessageListener",
            PULSAR + "adapter.PulsarRecordMessageToSpringMessageListenerAdapter",
            PULSAR + "adapter.PulsarBatchMessagesToSpringMessageListenerAdapter");

    /** No proxy guards them, but their fields are read like those of the other adapters. */
    private static final List<String> SQS_ADAPTERS = List.of(
            "io.awspring.cloud.sqs.listener.AsyncComponentAdapters$BlockingMessageListenerAdapter",
            "io.awspring.cloud.sqs.listener.adapter.AbstractMethodInvokingListenerAdapter");

    private static final String PUB_SUB_SOURCE =
            "com.google.cloud.spring.pubsub.integration.inbound.PubSubMessageSource";

    private @Nullable List<Class<?>> present;

    @Override
    public void registerHints(RuntimeHints hints, @Nullable ClassLoader loader) {
        listeners(loader).forEach(listener -> registerGuard(hints, listener, loader));
        Stream.concat(listeners(loader).stream(), SQS_ADAPTERS.stream().flatMap(name -> find(name, loader).stream()))
                .forEach(adapter -> registerFields(hints, adapter));
        find(PUB_SUB_SOURCE, loader)
                .ifPresent(source ->
                        register(hints, ClassUtils.getAllInterfacesForClass(source), Stream.of(Lifecycle.class)));
    }

    @Override
    public @Nullable BeanRegistrationAotContribution processAheadOfTime(RegisteredBean bean) {
        Class<?> type = bean.getBeanClass();
        ClassLoader loader = bean.getBeanFactory().getBeanClassLoader();
        return listeners(loader).stream().anyMatch(listener -> listener.isAssignableFrom(type))
                ? (generation, code) -> registerGuard(generation.getRuntimeHints(), type, loader)
                : null;
    }

    private List<Class<?>> listeners(@Nullable ClassLoader loader) {
        if (present == null) {
            present = LISTENERS.stream()
                    .flatMap(name -> find(name, loader).stream())
                    .toList();
        }
        return present;
    }

    private static void registerFields(RuntimeHints hints, Class<?> adapter) {
        for (Field field : ListenerCall.fieldsOf(adapter)) {
            hints.reflection().registerField(field);
            registerFields(hints, field.getType());
        }
    }

    private static void registerGuard(RuntimeHints hints, Class<?> listener, @Nullable ClassLoader loader) {
        boolean isKafka = find(KAFKA + "GenericMessageListener", loader)
                .filter(generic -> generic.isAssignableFrom(listener))
                .isPresent();
        register(
                hints,
                ListenerGuard.proxiedInterfaces(listener),
                isKafka ? find(KAFKA + "DelegatingMessageListener", loader).stream() : Stream.empty());
    }

    /** Also registers the methods, because Spring's proxies call their targets by reflection. */
    private static void register(RuntimeHints hints, Class<?>[] own, Stream<Class<?>> introduced) {
        Set<Class<?>> interfaces = new LinkedHashSet<>(List.of(own));
        introduced.forEach(interfaces::add);
        interfaces.forEach(type -> hints.reflection().registerType(type, MemberCategory.INVOKE_PUBLIC_METHODS));
        hints.proxies().registerJdkProxy(AopProxyUtils.completeJdkProxyInterfaces(interfaces.toArray(Class<?>[]::new)));
    }

    private static Optional<Class<?>> find(String name, @Nullable ClassLoader loader) {
        return ClassUtils.isPresent(name, loader)
                ? Optional.of(ClassUtils.resolveClassName(name, loader))
                : Optional.empty();
    }
}
