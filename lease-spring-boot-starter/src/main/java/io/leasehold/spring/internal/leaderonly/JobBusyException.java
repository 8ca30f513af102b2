package io.leasehold.spring.internal.leaderonly;

import io.leasehold.internal.Causes;
import io.leasehold.spring.internal.transaction.ThreadTransaction;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/** Fails a nested call that can't keep its database connection until the job is free. */
public final class JobBusyException extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    private final transient CompletableFuture<?> endOfRun;

    JobBusyException(LeaderOnlyMethod job, CompletableFuture<?> endOfRun) {
        super(
                "The job " + job
                        + " is still running. A caller waits with a database connection for only 45 seconds, and"
                        + " such callers may take only a third of the pool. On MySQL and MariaDB, a job may wait for only a"
                        + " second once its transaction has used a table. Call the job outside the transaction, or make it @Async");
        this.endOfRun = endOfRun;
    }

    /**
     * Waits for the job that has failed a message, now that the message's connection is back in the pool. Otherwise the
     * container would use up its retries during one run, and drop the message. Blocks until that run or the term has ended.
     */
    public static void awaitEndOfBusyJob(Throwable failure) {
        for (Throwable cause : Causes.of(failure)) {
            if (cause instanceof JobBusyException busy && !ThreadTransaction.holdsConnection()) {
                try {
                    busy.endOfRun.get();
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                } catch (ExecutionException e) {
                    throw new IllegalStateException(e);
                }
            }
        }
    }
}
