package io.leasehold.spring.internal.container;

import io.leasehold.spring.internal.runtime.LeaseRuntime;
import io.leasehold.spring.internal.runtime.StopTimeouts;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits how long the release of the lease waits for a container that has lost its connection. Its client can take minutes to
 * close or to start again, and all other work of the lease would pause meanwhile. Thread-safe.
 *
 * <p>The wait ends once the running messages have finished and had time for their acknowledgements, the stop has lasted
 * two seconds, and half a ttl has passed since the loss was noticed. The client then closes in the background, and its
 * messages are refused. A container with unguarded work is awaited in full.
 */
final class Outage {
    /** Lets an ordinary stop finish, because the container may have reconnected, or may have other sources. */
    static final Duration ORDINARY_STOP = Duration.ofSeconds(2);

    private static final Duration CHECK_INTERVAL = Duration.ofMillis(100);

    private final LeaseRuntime runtime;
    private final AtomicLong deadlineNs;

    /** A healthy container can look disconnected for up to half a ttl, as during a long poll of SQS. */
    Outage(LeaseRuntime runtime, long ttlNs) {
        this.runtime = runtime;
        this.deadlineNs = new AtomicLong(runtime.nowNs() + ttlNs / 2);
    }

    /** Makes the wait last at least this long from now. */
    void allow(Duration time) {
        deadlineNs.accumulateAndGet(runtime.nowNs() + time.toNanos(), (old, next) -> next - old > 0 ? next : old);
    }

    /** Returns false if the stop is left to finish in the background. Each message gets time for its acknowledgement. */
    boolean awaitStop(CompletableFuture<?> stopped, ManagedContainer container) {
        long finished = container.finishedMessages();
        while (!stopped.isDone()) {
            if (container.hasMessages() || container.finishedMessages() != finished) {
                finished = container.finishedMessages();
                allow(StopTimeouts.FLUSH);
            } else if (runtime.nowNs() - deadlineNs.get() >= 0) {
                return false;
            }
            runtime.either(stopped, stopped, CHECK_INTERVAL).join();
        }
        return true;
    }
}
