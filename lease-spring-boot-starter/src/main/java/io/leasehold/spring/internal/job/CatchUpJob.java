package io.leasehold.spring.internal.job;

import io.leasehold.Lease;
import io.leasehold.internal.telemetry.Failures;
import io.leasehold.spring.JobStatus;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.LeaseJobs;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Delayed;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.scheduling.TaskScheduler;

/**
 * A job with {@code catchUp}. Only the leader schedules it: the first run from the record, and each further run when the previous
 * one has returned. To Spring, this object is the future of the whole schedule. Thread-safe.
 */
final class CatchUpJob extends CompletableFuture<Void> implements LeaseJobs.Entry, ScheduledFuture<Void> {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderOnly.class);

    private final JobHistory history;
    private final JobTask task;
    private final Schedule schedule;
    private final Duration limit;
    private final TaskScheduler scheduler;
    private final Clock clock;
    private @Nullable Lease term;
    private @Nullable Future<?> pending;
    private volatile @Nullable Instant nextRun;

    CatchUpJob(
            JobHistory history, JobTask task, Schedule schedule, Duration limit, TaskScheduler scheduler, Clock clock) {
        this.history = history;
        this.task = task;
        this.schedule = schedule;
        this.limit = limit;
        this.scheduler = scheduler;
        this.clock = clock;
    }

    @Override
    public void onTerm(@Nullable Lease current) {
        switchTo(current);
        if (current == null || isCancelled()) {
            return;
        }
        try {
            scheduleFrom(
                    current,
                    history.open(current, schedule.first(clock.instant())).next());
            // A new job needs a record too, or the next leader couldn't tell that its first run was missed.
            history.store(current);
        } catch (RuntimeException e) {
            LOG.warn("{}: the job {} can't use its record: {}", current, history.name(), Failures.describe(e));
        }
    }

    private synchronized void switchTo(@Nullable Lease current) {
        term = current;
        nextRun = null;
        if (pending != null) {
            pending.cancel(false);
        }
    }

    /** Of the times that have passed, only the last one runs. */
    private synchronized void scheduleFrom(Lease current, Instant due) {
        if (!current.equals(term) || isCancelled() || due.equals(Schedule.NEVER)) {
            return;
        }
        Instant now = clock.instant();
        Instant latest = due.isAfter(now) ? due : schedule.latest(due, now);
        boolean isTooLate = Duration.between(latest, now).compareTo(limit) > 0;
        if (isTooLate) {
            history.missed(current, latest, "It is later than its catchUp of " + limit);
        }
        Instant time = isTooLate ? schedule.after(latest, latest) : latest;
        nextRun = time;
        try {
            pending = scheduler.schedule(task.forScheduler(() -> run(current, time)), time);
        } catch (RejectedExecutionException e) {
            // The scheduler shuts down with the context. Otherwise the job becomes overdue.
            LOG.debug("{}: the scheduler has refused the job {}", current, history.name(), e);
            nextRun = null;
        }
    }

    private void run(Lease current, Instant time) {
        try {
            task.run(new ScheduledRun(history, time, current));
        } finally {
            scheduleFrom(current, schedule.after(time, clock.instant()));
        }
    }

    @Override
    public JobStatus status() {
        return history.status(nextRun);
    }

    @Override
    public boolean cancel(boolean mayInterruptIfRunning) {
        boolean cancelled = super.cancel(mayInterruptIfRunning);
        switchTo(null);
        return cancelled;
    }

    @Override
    public long getDelay(TimeUnit unit) {
        Instant next = nextRun;
        return next == null ? 0 : unit.convert(Duration.between(clock.instant(), next));
    }

    @Override
    public int compareTo(Delayed other) {
        return Long.compare(getDelay(TimeUnit.NANOSECONDS), other.getDelay(TimeUnit.NANOSECONDS));
    }
}
