package io.leasehold.spring.internal.job;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Delayed;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The task that a job currently has in the scheduler, and the future through which Spring cancels it. Thread-safe. */
final class JobTimer {
    private final Handle handle = new Handle();
    private final Clock clock;
    private volatile @Nullable Future<?> pending;
    private volatile Supplier<@Nullable Instant> next = () -> null;

    JobTimer(Clock clock) {
        this.clock = clock;
    }

    /** A cancellation can miss this run, so the run has to check {@link #isCancelled()}. */
    void setNext(@Nullable Instant time, @Nullable Future<?> run) {
        next = () -> time;
        pending = run;
    }

    /** Replaces the periodic task. A mocked scheduler returns null for it. */
    void follow(@Nullable ScheduledFuture<?> periodic) {
        cancelNext();
        next = () -> periodic == null ? null : clock.instant().plusMillis(periodic.getDelay(TimeUnit.MILLISECONDS));
        pending = periodic;
        if (isCancelled()) {
            cancelNext();
        }
    }

    void cancelNext() {
        next = () -> null;
        Future<?> run = pending;
        if (run != null) {
            run.cancel(false);
        }
    }

    @Nullable
    Instant next() {
        return next.get();
    }

    /** Whether the time of the task in the scheduler has passed. That remains true while the task runs. */
    boolean isDue() {
        return pending instanceof ScheduledFuture<?> task && !task.isDone() && task.getDelay(TimeUnit.MILLISECONDS) < 0;
    }

    ScheduledFuture<?> future() {
        return handle;
    }

    boolean isCancelled() {
        return handle.isCancelled();
    }

    private final class Handle extends CompletableFuture<Void> implements ScheduledFuture<Void> {
        @Override
        public boolean cancel(boolean mayInterruptIfRunning) {
            boolean cancelled = super.cancel(mayInterruptIfRunning);
            Future<?> run = pending;
            if (run != null) {
                run.cancel(mayInterruptIfRunning);
            }
            return cancelled;
        }

        @Override
        public long getDelay(TimeUnit unit) {
            Instant time = next();
            return time == null ? 0 : unit.convert(Duration.between(clock.instant(), time));
        }

        @Override
        public int compareTo(Delayed other) {
            return Long.compare(getDelay(TimeUnit.NANOSECONDS), other.getDelay(TimeUnit.NANOSECONDS));
        }
    }
}
