package io.leasehold.spring.pubsub;

import io.leasehold.internal.Causes;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Logs the failed messages of one container. Pub/Sub can deliver thousands in a second, so each minute has a few warnings for
 * each type of exception, and then one with the number of the others. Thread-safe.
 */
final class FailureLog {
    // Applications configure this logger by the name of the public type.
    private static final Logger LOG = LoggerFactory.getLogger("io.leasehold.spring.pubsub.PubSubListenerContainer");
    private static final Duration INTERVAL = Duration.ofMinutes(1);
    private static final int MESSAGES_PER_TYPE = 3;

    private final String listener;
    private final LeaseRuntime runtime;
    private final Map<String, Set<String>> warnedIdsByType = new HashMap<>();
    private final Map<String, Long> othersByType = new TreeMap<>();
    private Future<?> alarm = CompletableFuture.completedFuture(null);

    FailureLog(String listener, LeaseRuntime runtime) {
        this.listener = listener;
        this.runtime = runtime;
    }

    void add(String id, Throwable failure) {
        entry(id, Causes.rootType(failure), failure)
                .log("Listener {} failed to handle the message {}, so Pub/Sub delivers it again", listener, id);
    }

    void addBatch(String firstId, int size, Throwable failure) {
        addRetry("batches", firstId, size, failure, "tries each one alone");
    }

    void addSplitBatch(String firstId, int size, Throwable failure) {
        addRetry("batches", firstId, size, failure, "retries them in smaller batches");
    }

    /** For a failure that {@code splitOn} names. It is counted separately, so that split batches don't suppress its warning. */
    void addUnsplitBatch(String firstId, int size, Throwable failure) {
        addRetry(
                "unsplit batches",
                firstId,
                size,
                failure,
                "tries each one alone. The batch isn't split, because the call was slow or a message may be on its last"
                        + " delivery attempt. See 'Splitting' in lease-spring-boot-starter/docs/pubsub.md");
    }

    /** If all retries succeed, only this entry shows why the listener is slow. */
    private void addRetry(String kind, String firstId, int size, Throwable failure, String retry) {
        entry(firstId, kind + " with " + Causes.rootType(failure), failure)
                .log("Listener {} failed to handle a batch of {} messages, so it {}", listener, size, retry);
    }

    private LoggingEventBuilder entry(String id, String type, Throwable failure) {
        return LOG.atLevel(shouldWarn(id, type) ? Level.WARN : Level.DEBUG).setCause(failure);
    }

    private synchronized boolean shouldWarn(String id, String type) {
        if (alarm.isDone()) {
            alarm = runtime.runAfter(INTERVAL.toNanos(), this::flush);
        }
        Set<String> ids = warnedIdsByType.computeIfAbsent(type, first -> new HashSet<>());
        if (ids.size() < MESSAGES_PER_TYPE && ids.add(id)) {
            return true;
        }
        othersByType.merge(type, 1L, Long::sum);
        return false;
    }

    /** Logs the counts, and begins a new interval. */
    synchronized void flush() {
        alarm.cancel(false);
        if (!othersByType.isEmpty()) {
            LOG.warn(
                    "Listener {} failed to handle further deliveries in the last minute: {}. Each one is logged at DEBUG",
                    listener,
                    othersByType.toString());
        }
        warnedIdsByType.clear();
        othersByType.clear();
    }
}
