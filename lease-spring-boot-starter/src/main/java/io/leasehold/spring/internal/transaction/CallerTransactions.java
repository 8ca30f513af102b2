package io.leasehold.spring.internal.transaction;

/** The transactions that the current thread's statements take part in, apart from those of message brokers. Thread-safe. */
public interface CallerTransactions {
    /** Whether one has committed or rolled back, and the thread runs its callbacks. */
    boolean haveEnded();

    /**
     * Whether one began before a {@link System#nanoTime()}. False in a test whose state is in memory, because the test's own
     * transaction begins before its term, and never commits.
     */
    boolean beganBefore(long timeNs);
}
