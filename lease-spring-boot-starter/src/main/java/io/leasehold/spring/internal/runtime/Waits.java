package io.leasehold.spring.internal.runtime;

import io.leasehold.internal.InFlight;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * Waits for conditions that have no callback, such as the state of a third-party container. Its timeouts are in real time, because
 * they wait for real threads. An interrupt doesn't end a wait, and the interrupt flag stays set.
 */
public final class Waits {
    public static final Duration NO_TIMEOUT = Duration.ofNanos(Long.MAX_VALUE);

    private static final long POLL_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long RECHECK_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(10);

    private Waits() {}

    public static void pollWhile(BooleanSupplier condition, Duration timeout) {
        long begunNs = System.nanoTime();
        boolean interrupted = false;
        while (System.nanoTime() - begunNs < timeout.toNanos() && condition.getAsBoolean()) {
            LockSupport.parkNanos(POLL_INTERVAL_NS);
            // With the flag set, parkNanos would return at once.
            interrupted |= Thread.interrupted();
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** Returns as soon as the work has finished. Also returns when the condition turns false, or after the timeout. */
    public static void awaitNone(InFlight work, BooleanSupplier condition, Duration timeout) {
        long begunNs = System.nanoTime();
        long remainingNs = timeout.toNanos();
        while (remainingNs > 0
                && condition.getAsBoolean()
                && !work.awaitNone(Duration.ofNanos(Math.min(remainingNs, RECHECK_INTERVAL_NS)))) {
            remainingNs = timeout.toNanos() - (System.nanoTime() - begunNs);
        }
    }
}
