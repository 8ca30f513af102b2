package io.leasehold.spring.internal.transaction;

/** The transactions that the current thread's work takes part in. Thread-safe. */
public interface CallerTransactions {
    /** Whether one has committed or rolled back, and the thread runs its callbacks. Those of brokers don't count. */
    boolean haveEnded();

    /**
     * Whether one began before a {@link System#nanoTime()}. False in a test whose state is in memory, because the test's own
     * transaction begins before its term, and never commits. Those of brokers don't count.
     */
    boolean beganBefore(long timeNs);

    /**
     * Notes that a job runs in them. A rollback doesn't repeat a job, so checkpoints wait even for a listener's transaction.
     *
     * @return to be run once on this thread, after the job
     */
    Runnable beginJob();

    /** Runs the action on this thread, as soon as no checkpoint waits for one of them. */
    void afterCheckpoints(Runnable action);
}
