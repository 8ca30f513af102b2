package io.leasehold.jdbc;

import io.leasehold.internal.sql.SqlFailure;
import java.sql.SQLException;
import java.util.Comparator;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** One statement and its result. Unlike a {@code FutureTask}, it is cancelled by aborting its connection. */
final class SessionTask<T extends @Nullable Object> {
    /** Runs tasks in order of arrival, but those of partitions last, so that their commits can't delay a renewal. */
    static final Comparator<SessionTask<?>> ORDER = Comparator.<SessionTask<?>, Boolean>comparing(
                    task -> task.forPartition)
            .thenComparingLong(task -> task.arrival);

    private static final AtomicLong ARRIVALS = new AtomicLong();

    private final SessionExecutor.Work<T> work;
    private final boolean forPartition;
    private final long arrival = ARRIVALS.incrementAndGet();
    private final CompletableFuture<T> result = new CompletableFuture<>();
    private Runnable completion = () -> {};
    private @Nullable Session runningOn;
    private boolean cancelled;

    SessionTask(SessionExecutor.Work<T> work) {
        this(work, false);
    }

    SessionTask(SessionExecutor.Work<T> work, boolean forPartition) {
        this.work = work;
        this.forPartition = forPartition;
    }

    boolean isForPartition() {
        return forPartition;
    }

    CompletableFuture<T> result() {
        return result;
    }

    /** Passes the outcome of {@link #run} to the caller. */
    void publishResult() {
        completion.run();
    }

    /** Returns whether the connection can be used again. */
    boolean run(Session session) {
        if (!attach(session)) {
            return true;
        }
        boolean succeeded = false;
        try {
            T value = work.run(session);
            completion = () -> result.complete(value);
            succeeded = true;
        } catch (Throwable e) {
            completion = () -> result.completeExceptionally(e);
            if (e instanceof SQLException failure && SqlFailure.of(failure) == SqlFailure.READ_ONLY) {
                // The connection may lead to a former primary, and the pool would hand it out again.
                session.abort();
            }
        }
        return attach(null) && succeeded;
    }

    /** Returns false if the task is cancelled. */
    private synchronized boolean attach(@Nullable Session session) {
        runningOn = session;
        return !cancelled;
    }

    /** The lock delays the end of {@link #run}, so that the abort can't hit the connection's next task. */
    synchronized void cancel() {
        cancelled = true;
        if (runningOn != null) {
            runningOn.abort();
        }
    }
}
