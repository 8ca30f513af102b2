package io.leasehold.spring.kafka;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.MetricName;

/**
 * Finds out from the metrics of a container's consumers whether any broker answers them. Thread-safe.
 *
 * <p>Silence alone proves nothing, because a consumer waits for minutes in a rebalance. Open connections prove nothing
 * either, because attempts to connect count too. But a consumer closes a connection whose request has timed out, and
 * asks for new metadata after each lost connection. Silence after a close therefore means that no broker answers.
 */
final class KafkaTraffic {
    private static final String GROUP = "consumer-metrics";
    private static final String RESPONSES = "response-total";
    private static final String OPEN = "connection-count";
    private static final String CLOSED = "connection-close-total";
    private static final Set<String> NAMES = Set.of(RESPONSES, OPEN, CLOSED);

    private long lastResponses;
    private long closedAtLastResponse;

    /** Compares the metrics with those of the earlier calls. Returns false if the consumers lack these metrics. */
    synchronized boolean isDisconnected(Collection<Map<MetricName, ? extends Metric>> consumers) {
        Map<String, Long> sums = sums(consumers);
        if (sums.size() < NAMES.size()) {
            return false;
        }
        long responses = sums.getOrDefault(RESPONSES, 0L);
        long closed = sums.getOrDefault(CLOSED, 0L);
        if (responses != lastResponses) {
            lastResponses = responses;
            closedAtLastResponse = closed;
            return responses == 0;
        }
        // An attempt that fails in DNS or for lack of a route isn't counted as a close.
        return responses == 0 || closed > closedAtLastResponse || sums.getOrDefault(OPEN, 0L) == 0;
    }

    private static Map<String, Long> sums(Collection<Map<MetricName, ? extends Metric>> consumers) {
        Map<String, Long> sums = new HashMap<>();
        consumers.forEach(metrics -> metrics.forEach((name, metric) -> {
            if (GROUP.equals(name.group())
                    && NAMES.contains(name.name())
                    && metric.metricValue() instanceof Number value) {
                sums.merge(name.name(), value.longValue(), Long::sum);
            }
        }));
        return sums;
    }
}
