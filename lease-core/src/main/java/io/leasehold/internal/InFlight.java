package io.leasehold.internal;

/**
 * Counts running work, so that a thread can wait until it has finished. Thread-safe.
 *
 * <p>An interrupt doesn't end a wait, because the caller would conclude that the work has finished. The interrupt flag stays set.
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
}
