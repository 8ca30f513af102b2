package io.leasehold.internal;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Counts running work, so that a thread can wait until it has finished. Thread-safe.
 *
 * <p>An interrupt doesn't end a wait, because the caller would conclude that the work has finished. The interrupt flag
 * stays set.
 */
public final class InFlight {
    private int count;
    private boolean closed;

    /** Counts one piece of work, even after {@link #close()}. Call {@link #end()} afterwards. */
    public synchronized void begin() {
        count++;
    }

    /** Like {@link #begin()}, but counts nothing and returns false after {@link #close()}. */
    public synchronized boolean tryBegin() {
        if (closed) {
            return false;
        }
        count++;
        return true;
    }

    public synchronized void end() {
        count--;
        if (count == 0) {
            notifyAll();
        }
    }

    public synchronized int count() {
        return count;
    }

    /** Makes {@link #tryBegin()} refuse new work, and waits for the running work. */
    public synchronized void close() {
        closed = true;
        awaitNone();
    }

    public synchronized void awaitNone() {
        boolean interrupted = false;
        while (count > 0) {
            try {
                wait();
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** Like {@link #awaitNone()}, but returns false if work is still running after the timeout. */
    public synchronized boolean awaitNone(Duration timeout) {
        long begunNs = System.nanoTime();
        long remainingNs = timeout.toNanos();
        boolean interrupted = false;
        while (count > 0 && remainingNs > 0) {
            try {
                TimeUnit.NANOSECONDS.timedWait(this, remainingNs);
            } catch (InterruptedException e) {
                interrupted = true;
            }
            remainingNs = timeout.toNanos() - (System.nanoTime() - begunNs);
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        return count == 0;
    }
}
