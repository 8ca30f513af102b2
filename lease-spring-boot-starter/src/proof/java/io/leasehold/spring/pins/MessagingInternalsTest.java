package io.leasehold.spring.pins;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import io.awspring.cloud.sqs.annotation.SqsListener;
import io.leasehold.spring.internal.leaderonly.ListenerAnnotations;
import io.leasehold.spring.internal.listener.ListenerCall;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.amqp.rabbit.annotation.RabbitListener;
import org.springframework.amqp.rabbit.connection.ConnectionFactory;
import org.springframework.amqp.rabbit.transaction.RabbitTransactionManager;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.integration.annotation.ServiceActivator;
import org.springframework.integration.config.EnableIntegration;
import org.springframework.integration.config.MessagingAnnotationBeanPostProcessor;
import org.springframework.integration.endpoint.AbstractEndpoint;
import org.springframework.jms.annotation.JmsListener;
import org.springframework.jms.connection.JmsTransactionManager;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.ProducerFactory;
import org.springframework.kafka.transaction.KafkaTransactionManager;
import org.springframework.messaging.handler.HandlerMethod;
import org.springframework.pulsar.annotation.PulsarListener;
import org.springframework.pulsar.annotation.PulsarListenerAnnotationBeanPostProcessor;
import org.springframework.pulsar.transaction.PulsarTransactionManager;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.util.ClassUtils;

/**
 * Pins what the starter assumes of Spring's messaging projects. It connects to no broker. {@code .ci/test-boot-versions} also
 * runs this class, so it uses no other test code.
 */
@NullMarked
class MessagingInternalsTest {

    private static List<String> constant(String type, String name) {
        Object value =
                ReflectionTestUtils.getField(ClassUtils.resolveClassName("io.leasehold.spring." + type, null), name);
        return ((Collection<?>) Objects.requireNonNull(value))
                .stream().map(String.class::cast).toList();
    }

    /** A container that calls another method would pass the guard without a check of the lease. */
    @Test
    void theGuardKnowsEveryMethodOfAListenerThatTakesAMessage() {
        List<String> handling = constant("internal.listener.ListenerCall", "CALLBACKS");

        assertThat(constant("autoconfigure.ListenerProxyHints", "LISTENERS").stream()
                        .filter(name -> ClassUtils.isPresent(name, null))
                        .map(name -> ClassUtils.resolveClassName(name, null))
                        .filter(Class::isInterface)
                        .flatMap(type -> Stream.of(type.getMethods()))
                        .filter(MessagingInternalsTest::takesMessages))
                .as("Adapt ListenerCall, ListenerBeans and ListenerAnnotations")
                .isNotEmpty()
                .allMatch(method -> handling.contains(method.getName()));
    }

    /** The type {@code Object} is an erased type variable. */
    private static boolean takesMessages(Method method) {
        Set<Class<?>> carriers = Set.of(Object.class, List.class, ConsumerRecord.class, ConsumerRecords.class);
        return !Modifier.isStatic(method.getModifiers())
                && Stream.of(method.getParameterTypes())
                        .anyMatch(type ->
                                carriers.contains(type) || type.getSimpleName().startsWith("Message"));
    }

    interface Listeners {
        @JmsListener(id = "orders", destination = "orders")
        void jms();

        @KafkaListener(id = "orders")
        void kafka();

        @RabbitListener(id = "orders")
        void rabbit();

        @PulsarListener(id = "orders")
        void pulsar();

        @SqsListener(id = "orders")
        void sqs();
    }

    /** Otherwise a standby would consume the messages of a {@code @LeaderOnly} listener, and skip them. */
    @Test
    void everyListenerAnnotationIsRecognized() {
        assertThat(Listeners.class.getMethods())
                .as("Adapt ListenerAnnotations")
                .allMatch(method -> ListenerAnnotations.on(method).size() == 1);
    }

    /** Otherwise a listener without an id is refused, and an {@code @Async} listener isn't. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "org.springframework.jms.listener.adapter.MessagingMessageListenerAdapter",
                "org.springframework.kafka.listener.adapter.RecordMessagingMessageListenerAdapter",
                "org.springframework.amqp.rabbit.listener.adapter.MessagingMessageListenerAdapter",
                "org.springframework.pulsar.listener.adapter.PulsarRecordMessageToSpringMessageListenerAdapter",
                "io.awspring.cloud.sqs.listener.adapter.MessagingMessageListenerAdapter"
            })
    void theFieldsOfEachAdapterLeadToItsMethod(String adapter) {
        assertThat(leadsToMethod(ClassUtils.resolveClassName(adapter, null)))
                .as("Adapt ListenerCall")
                .isTrue();
    }

    private static boolean leadsToMethod(Class<?> type) {
        return HandlerMethod.class.isAssignableFrom(type)
                || ListenerCall.fieldsOf(type).stream().anyMatch(field -> leadsToMethod(field.getType()));
    }

    /** {@code UnnamedListenersTest} has the other brokers. The tests lack Pulsar's client, which its containers need. */
    @Test
    void pulsarNumbersItsContainersLikeTheOthers() {
        assertThat((String) ReflectionTestUtils.getField(
                        PulsarListenerAnnotationBeanPostProcessor.class, "GENERATED_ID_PREFIX"))
                .as("Adapt UnnamedListeners")
                .endsWith("EndpointContainer#");
    }

    @EnableIntegration
    public static class Handler {
        @ServiceActivator(inputChannel = "orders")
        public void handle(String order) {}
    }

    @Test
    void springIntegrationCreatesAnEndpointOnceIfItsCallbackRunsTwice() {
        try (var context = new AnnotationConfigApplicationContext(Handler.class)) {
            context.getBean(MessagingAnnotationBeanPostProcessor.class).afterSingletonsInstantiated();

            assertThat(context.getBeanNamesForType(AbstractEndpoint.class))
                    .as("Adapt HandlerTracer")
                    .filteredOn(name -> name.contains(".handle."))
                    .hasSize(1);
        }
    }

    @Test
    void theTransactionObjectOfEachBrokerIsRecognized() {
        ProducerFactory<?, ?> producers = mock();
        when(producers.transactionCapable()).thenReturn(true);
        List<String> packages = constant("internal.transaction.ThreadTransaction", "BROKERS");

        assertThat(List.<Object>of(
                        new JmsTransactionManager(mock(jakarta.jms.ConnectionFactory.class)),
                        new KafkaTransactionManager<>(producers),
                        new RabbitTransactionManager(mock(ConnectionFactory.class)),
                        new PulsarTransactionManager(mock())))
                .map(manager -> Objects.requireNonNull(
                                ReflectionTestUtils.<Object>invokeMethod(manager, "doGetTransaction"))
                        .getClass()
                        .getName())
                .as("Adapt ThreadTransaction")
                .allMatch(type -> packages.stream().anyMatch(type::startsWith));
    }
}
