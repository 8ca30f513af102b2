package io.leasehold.spring.integration;

import io.leasehold.faults.FaultProxy;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.integration.MessagingInstance.Work;
import io.leasehold.spring.support.KafkaNode;
import io.leasehold.spring.support.Renewals;
import io.leasehold.store.LeaseStore;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.integration.dsl.IntegrationFlow;
import org.springframework.integration.kafka.dsl.Kafka;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;

/** Endpoints that wrap a Kafka container. */
@NullMarked
@Tag("full")
class KafkaOutageTest {
    /** The broker keeps the partition for a lost consumer until its session ends. */
    private static final Map<String, String> SHORT_WAITS = Map.of(
            "session.timeout.ms", "6000",
            "heartbeat.interval.ms", "100",
            "fetch.max.wait.ms", "50",
            "request.timeout.ms", "3000",
            "default.api.timeout.ms", "3000");

    @AutoClose
    private final KafkaNode kafka = new KafkaNode();

    @AutoClose
    private final FaultProxy route = kafka.newRoute();

    private final LeaseStore store = MemoryStores.lease();
    private final String topic = "orders-" + UUID.randomUUID();

    KafkaOutageTest() throws Exception {}

    @BeforeEach
    void startBroker() throws Exception {
        kafka.start();
    }

    @ParameterizedTest
    @ValueSource(strings = {"orders", "orders-in-0"})
    void theLeaseMovesOnlyWhenTheLeaderLosesTheBroker(String listener) {
        try (MessagingInstance leader = start(listener, "127.0.0.1:" + route.port());
                MessagingInstance standby = start(listener, kafka.address())) {
            Outages.assertHandles(leader, this::publish);
            Outages.assertLeftAlone(
                    leader, () -> Renewals.awaitSome(leader.replica().lease()));

            route.down();

            Outages.assertTakeOver(leader, standby, this::publish);
        }
    }

    private void publish() {
        try (KafkaProducer<String, String> producer = new KafkaProducer<>(
                Map.of("bootstrap.servers", kafka.address()), new StringSerializer(), new StringSerializer())) {
            var unused = producer.send(new ProducerRecord<>(topic, "order"));
        }
    }

    private MessagingInstance start(String listener, String address) {
        Class<?> beans = listener.equals("orders") ? Flow.class : MessagingBeans.StreamFunction.class;
        return MessagingInstance.start(
                store,
                List.of(beans),
                context -> TestPropertyValues.of(
                                "lease.listeners=" + listener,
                                "topic=" + topic,
                                "spring.kafka.bootstrap-servers=" + address,
                                "spring.kafka.consumer.value-deserializer=org.apache.kafka.common.serialization.ByteArrayDeserializer",
                                "spring.cloud.stream.default-binder=kafka",
                                "spring.cloud.stream.bindings.orders-in-0.destination=" + topic)
                        .and(SHORT_WAITS.entrySet().stream()
                                .map(setting -> "spring.cloud.stream.kafka.binder.consumer-properties." + setting))
                        .applyTo(context));
    }

    static class Flow {
        @Bean
        IntegrationFlow orders(Environment settings, Work work) {
            DefaultKafkaConsumerFactory<String, String> consumers = new DefaultKafkaConsumerFactory<>(
                    Map.copyOf(SHORT_WAITS), new StringDeserializer(), new StringDeserializer());
            consumers.updateConfigs(Map.of(
                    "bootstrap.servers", settings.getRequiredProperty("spring.kafka.bootstrap-servers"),
                    "group.id", "shop",
                    "auto.offset.reset", "earliest"));
            return IntegrationFlow.from(
                            Kafka.messageDrivenChannelAdapter(consumers, settings.getRequiredProperty("topic")))
                    .handle(message -> work.store((String) message.getPayload()))
                    .get();
        }
    }
}
