package io.leasehold.spring.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.faults.Ports;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/** Pins the metrics that {@link KafkaTraffic} reads. Without them, a leader would never notice that it has lost its brokers. */
@NullMarked
class KafkaMetricNamesTest {

    /** A consumer doesn't connect before its first poll. */
    @Test
    void aRealConsumerHasTheMetrics() {
        Map<String, Object> settings = Map.of("bootstrap.servers", "127.0.0.1:" + Ports.reserve());
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            assertThat(new KafkaTraffic().isDisconnected(List.of(consumer.metrics())))
                    .as("Adapt KafkaTraffic to the metrics of this Kafka client")
                    .isTrue();
        }
    }
}
