package io.leasehold.spring.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.support.KafkaNode;
import io.leasehold.spring.support.RabbitNode;
import io.leasehold.state.StateFenceException;
import io.leasehold.store.LeaseStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.cloud.stream.binder.Binding;
import org.springframework.cloud.stream.config.ListenerContainerCustomizer;
import org.springframework.cloud.stream.function.StreamBridge;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.listener.AbstractMessageListenerContainer;

/** Bindings with the RabbitMQ and Kafka binders, against real brokers. */
class StreamBindersTest {
    @AutoClose
    private static final RabbitNode RABBIT = new RabbitNode();

    @AutoClose
    private static final KafkaNode KAFKA = new KafkaNode();

    private static final List<String> ORDERS = List.of("a", "b", "c", "d", "e");

    private final LeaseStore store = MemoryStores.lease();
    private final String destination = "orders-" + UUID.randomUUID();

    @BeforeAll
    static void startBrokers() throws Exception {
        RABBIT.start();
        KAFKA.start();
    }

    @ParameterizedTest
    @ValueSource(strings = {"rabbit", "kafka"})
    void onlyTheLeaderConsumesAndAHandOverRepeatsNothing(String binder) {
        try (MessagingInstance leader = start(binder, 3);
                MessagingInstance standby = start(binder, 3)) {
            publish(leader, standby);
            leader.replica().lease().stepDown();
            await().until(() -> leader.replica().listeners().running().isEmpty());
            assertThat(leader.replica().listeners().inFlight()).isOne();
            assertThat(standby.replica().listeners().stopped()).containsExactly("orders-in-0");
            assertThat(standby.work().begun).hasValue(0);

            leader.work().proceed();
            await().until(standby.replica().lease()::isHeld);
            send(standby, "last");

            await().until(() -> standby.work().stored.contains("last"));
            assertThat(Stream.concat(leader.work().stored.stream(), standby.work().stored.stream()))
                    .containsExactly("a", "b", "c", "d", "e", "last");
        }
    }

    /** Each restart makes Spring Cloud bind the properties again, and Spring Cloud Stream create the consumer again. */
    @ParameterizedTest
    @ValueSource(strings = {"rabbit", "kafka"})
    void aStandbyThatRestartsNeverStartsItsConsumer(String binder) {
        try (MessagingInstance leader = start(binder, 3);
                MessagingInstance standby = start(binder, 3)) {
            publish(leader, standby);
            ConfigurableApplicationContext context = standby.replica().context();
            List<Boolean> running = new ArrayList<>();
            context.addApplicationListener(event -> {
                if (event.getSource() instanceof Binding<?> binding && binding.isInput()) {
                    running.add(binding.isRunning());
                }
            });
            for (int restart = 0; restart < 10; restart++) {
                context.stop();
                context.start();
                send(leader, "restart " + restart);
            }

            assertThat(running).hasSize(10).containsOnly(false);
            assertThat(standby.work().begun).hasValue(0);
            leader.work().proceed();
            await().until(() -> leader.work().stored.size() == ORDERS.size() + 10);
            leader.replica().lease().rest(Duration.ofDays(1));
            standby.clock().advanceUntil(standby.replica().lease()::isHeld);
            send(standby, "last");
            await().until(() -> standby.work().stored.contains("last"));
        }
    }

    /** The refusal comes while the consumer runs: a closed consumer would return the message anyway. */
    @ParameterizedTest
    @CsvSource({"rabbit, 1", "rabbit, 3", "kafka, 1", "kafka, 3"})
    void aRefusedMessageBypassesTheDeadLetterQueue(String binder, int attempts) {
        try (MessagingInstance leader = start(binder, attempts)) {
            leader.work().beforeStoring = () -> {
                if (leader.work().begun.get() <= attempts) {
                    throw new IllegalStateException(new StateFenceException("memory", 1, 2));
                }
            };
            publish(leader, leader);

            await().until(() -> leader.work().stored.contains("e"));
            assertThat(leader.work().stored).containsExactlyElementsOf(ORDERS);
        }
    }

    @Test
    void aRabbitBindingWithoutAcknowledgementsIsRefusedIfItHasAGroup() {
        String none = "spring.cloud.stream.rabbit.bindings.orders-in-0.consumer.acknowledge-mode=none";

        assertThatThrownBy(() -> start("rabbit", 1, none).close()).hasStackTraceContaining("acknowledge mode NONE");
        start("rabbit", 1, none, "spring.cloud.stream.bindings.orders-in-0.group=", "lease.accept-loss=orders-in-0")
                .close();
    }

    private static void publish(MessagingInstance leader, MessagingInstance sender) {
        sender.work().proceed();
        ORDERS.forEach(order -> send(sender, order));
        await().until(() -> leader.work().begun.get() > 0);
    }

    private static void send(MessagingInstance sender, String text) {
        assertThat(sender.replica().context().getBean(StreamBridge.class).send("out", text))
                .isTrue();
    }

    private MessagingInstance start(String binder, int attempts, String... properties) {
        String stream = "spring.cloud.stream.";
        String input = "bindings.orders-in-0.";
        return MessagingInstance.start(
                store,
                List.of(MessagingBeans.StreamFunction.class, StopImmediately.class),
                context -> TestPropertyValues.of(
                                "lease.listeners=orders-in-0",
                                "lease.retry-delay=10ms",
                                "spring.rabbitmq.host=127.0.0.1",
                                "spring.rabbitmq.port=" + RABBIT.port(),
                                "spring.kafka.bootstrap-servers=" + KAFKA.address(),
                                "spring.kafka.consumer.value-deserializer=org.apache.kafka.common.serialization.ByteArrayDeserializer",
                                "spring.kafka.producer.value-serializer=org.apache.kafka.common.serialization.ByteArraySerializer",
                                stream + "default-binder=" + binder,
                                stream + "bindings.out.destination=" + destination,
                                stream + input + "destination=" + destination,
                                stream + input + "consumer.max-attempts=" + attempts,
                                stream + input + "consumer.back-off-initial-interval=1",
                                stream + "rabbit." + input + "consumer.auto-bind-dlq=true",
                                stream + "kafka." + input + "consumer.enable-dlq=true")
                        .and(properties)
                        .applyTo(context));
    }

    static class StopImmediately {
        @Bean
        ListenerContainerCustomizer<AbstractMessageListenerContainer<?, ?>> stopImmediately() {
            return (container, destination, group) ->
                    container.getContainerProperties().setStopImmediate(true);
        }
    }
}
