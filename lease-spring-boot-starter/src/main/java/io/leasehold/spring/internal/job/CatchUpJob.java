package io.leasehold.spring.internal.job;

import io.leasehold.Lease;
import io.leasehold.spring.LeaderOnly;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.scheduling.TaskScheduler;

/**
 * A job with {@code catchUp}. Only the leader schedules it: the first run from the record, and each further run when the previous
 * one has returned.  Thread-safe.
 */
final class CatchUpJob implements ScheduledJob {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderOnly.class);

    private final JobHistory history;
    private final JobTask task;
    private final Schedule schedule;
    private final Duration limit;
    private final TaskScheduler scheduler;
    private final Clock clock;
    private final JobFuture future;
    private @Nullable Lease term;

    CatchUpJob(
            JobHistory history, JobTask task, Schedule schedule, Duration limit, TaskScheduler scheduler, Clock clock) {
        this.history = history;
        this.task = task;
        this.schedule = schedule;
        this.limit = limit;
        this.scheduler = scheduler;
        this.clock = clock;
        this.future = new JobFuture(clock);
    }

    @Override
    public JobFuture future() {
        return future;
    }

    @Override
    public void onTerm(@Nullable Lease current) {
        switchTo(current);
        if (current == null || isCancelled()) {
            return;
        }
        Instant now = clock.instant();
        JobRecord record = history.beginTerm(current, schedule.first(now));
        if (record != null) {
            Instant due = record.next();
            if (due.isBefore(now) && isReplaced(due, now)) {
                history.missed(current, due, "A later time runs instead");
            }
            scheduleFrom(current, due);
        }
    }

    /** If the later time is too late itself, that one is reported. */
    private boolean isReplaced(Instant due, Instant now) {
        Instant latest = schedule.latest(due, now);
        return latest.isAfter(due) && !isTooLate(latest, now);
    }

    private boolean isTooLate(Instant time, Instant begin) {
        return Duration.between(time, begin).compareTo(limit) > 0;
    }

    private synchronized void switchTo(@Nullable Lease current) {
        term = current;
        future.cancelNext();
    }

    /** Of the times that have passed, only the last one runs. */
    private synchronized void scheduleFrom(Lease current, Instant due) {
        if (!current.equals(term) || isCancelled() || due.equals(Schedule.NEVER)) {
            return;
        }
        Instant now = clock.instant();
        Instant latest = due.isAfter(now) ? due : schedule.latest(due, now);
        boolean isTooLate = isTooLate(latest, now);
        if (isTooLate) {
            history.missed(current, latest, "It is later than its catchUp of " + limit);
        }
        Instant time = isTooLate ? schedule.after(latest, latest) : latest;
        try {
            future.setNext(time, scheduler.schedule(task.forScheduler(() -> run(current, time)), time));
        } catch (RuntimeException e) {
            future.setNext(null, null);
            if (!current.isSurrendering()) {
                LOG.warn("{}: the scheduler has refused the job {}: {}", current, history.name(), e.toString());
            }
        }
    }

    private void run(Lease current, Instant time) {
        if (isCancelled()) {
            return;
        }
        try {
            task.run(new ScheduledRun(history, time, current::equals, this::isCancelled));
        } finally {
            scheduleFrom(current, schedule.after(time, clock.instant()));
        }
    }

    @Override
    public JobHistory history() {
        return history;
    }
}
