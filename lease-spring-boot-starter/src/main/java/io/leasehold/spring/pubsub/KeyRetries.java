package io.leasehold.spring.pubsub;

import io.leasehold.spring.internal.runtime.LeaseRuntime;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Times the retries of an ordered message in its callback, from one start of a listener to its stop. They use up no delivery attempt,
 * but they occupy a thread. A key whose retries were in vain therefore gets no more for a while, and halves the time of the other
 * keys. Thread-safe.
 */
final class KeyRetries {
    static final Duration RETRY_TIME = Duration.ofSeconds(3);
    static final Duration SUSPENSION = Duration.ofSeconds(30);

    private static final long FIRST_PAUSE_NS = Duration.ofMillis(50).toNanos();

    private final LeaseRuntime runtime;
    private final CompletableFuture<Boolean> closed = new CompletableFuture<>();

    /** The keys whose retries were in vain. All are resumed together. */
    private final Set<String> suspended = new HashSet<>();

    private long resumeNs;

    KeyRetries(LeaseRuntime runtime) {
        this.runtime = runtime;
    }

    /**
     * Waits for the next try of a failed message. Returns false if there is none. While a key is suspended, the time includes the
     * first call, because bad messages can fail slowly.
     *
     * @param begunNs when the first call of this delivery began
     * @param failedNs when that call failed
     */
    boolean awaitRetry(String key, long begunNs, long failedNs) {
        long pauseNs;
        synchronized (this) {
            long nowNs = runtime.nowNs();
            if (nowNs - resumeNs >= 0) {
                suspended.clear();
            }
            long allowedNs = RETRY_TIME.toNanos() >> suspended.size();
            if (allowedNs < FIRST_PAUSE_NS || suspended.contains(key)) {
                return false;
            }
            long leftNs = allowedNs - (nowNs - (suspended.isEmpty() ? failedNs : begunNs));
            if (leftNs <= 0) {
                if (suspended.isEmpty()) {
                    resumeNs = nowNs + SUSPENSION.toNanos();
                }
                suspended.add(key);
                return false;
            }
            pauseNs = Math.min(leftNs, Math.max(FIRST_PAUSE_NS, nowNs - failedNs));
        }
        runtime.either(closed, closed, Duration.ofNanos(pauseNs)).join();
        return !closed.isDone();
    }

    /** Ends the retries. */
    void close() {
        closed.complete(true);
    }
}
