package io.leasehold.spring.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.apache.kafka.common.metrics.Metrics;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/** {@code KafkaLostSourceTest} has the metrics of real consumers. */
@NullMarked
class KafkaTrafficTest {
    private final KafkaTraffic traffic = new KafkaTraffic();

    @Test
    void silenceCountsFromAClosedConnectionUntilTheNextResponse() {
        assertThat(isDisconnected(10, 2, 1)).isFalse();
        assertThat(isDisconnected(10, 2, 1)).isFalse();
        assertThat(isDisconnected(10, 1, 2)).isTrue();
        assertThat(isDisconnected(10, 2, 2)).as("an attempt to connect").isTrue();
        assertThat(isDisconnected(11, 2, 3)).isFalse();
    }

    @Test
    void consumersThatWereNeverAnsweredAreDisconnected() {
        assertThat(isDisconnected(10, 2, 5)).as("the previous term").isFalse();
        assertThat(isDisconnected(0, 1, 0)).isTrue();
        assertThat(isDisconnected(0, 1, 0)).isTrue();
    }

    @Test
    void consumersThatCannotResolveTheirBrokersAreDisconnected() {
        assertThat(isDisconnected(10, 0, 2)).isFalse();
        assertThat(isDisconnected(10, 0, 2)).isTrue();
    }

    @Test
    void consumersWithoutMetricsAreLeftAlone() {
        assertThat(traffic.isDisconnected(List.of(Map.of()))).isFalse();
    }

    private boolean isDisconnected(int responses, int open, int closed) {
        try (Metrics metrics = new Metrics()) {
            Map.of("response-total", responses, "connection-count", open, "connection-close-total", closed)
                    .forEach((name, value) ->
                            metrics.addMetric(metrics.metricName(name, "consumer-metrics"), (config, now) -> value));
            return traffic.isDisconnected(List.of(metrics.metrics()));
        }
    }
}
