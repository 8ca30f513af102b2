package io.leasehold.spring.internal.job;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Delayed;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The future that Spring gets for a job whose runs are scheduled one at a time. Thread-safe. */
final class JobFuture extends CompletableFuture<Void> implements ScheduledFuture<Void> {
    private final Clock clock;
    private volatile @Nullable Future<?> pending;
    private volatile @Nullable Instant next;

    JobFuture(Clock clock) {
        this.clock = clock;
    }

    /** A cancellation can miss this run, so the run has to check {@link #isCancelled()}. */
    void setNext(@Nullable Instant time, @Nullable Future<?> run) {
        next = time;
        pending = run;
    }

    void cancelNext() {
        next = null;
        Future<?> run = pending;
        if (run != null) {
            run.cancel(false);
        }
    }

    @Nullable
    Instant next() {
        return next;
    }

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
        Instant time = next;
        return time == null ? 0 : unit.convert(Duration.between(clock.instant(), time));
    }

    @Override
    public int compareTo(Delayed other) {
        return Long.compare(getDelay(TimeUnit.NANOSECONDS), other.getDelay(TimeUnit.NANOSECONDS));
    }
}
