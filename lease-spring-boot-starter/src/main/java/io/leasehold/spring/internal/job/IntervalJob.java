package io.leasehold.spring.internal.job;

import io.leasehold.Lease;
import io.leasehold.spring.LeaderOnly;
import java.time.Clock;
import java.time.Instant;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.scheduling.TaskScheduler;

/**
 * A fixed rate or delay without {@code catchUp}. The scheduler calls it on every instance. A standby's calls are skipped, so a
 * new leader restarts its timer at the time when the next run is due. Thread-safe.
 */
final class IntervalJob extends ScheduledJob {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderOnly.class);

    private final BooleanSupplier leads;

    /** The number of the timer whose calls may run. */
    private long generation;

    private boolean called;

    /** Whether this instance was the leader at its first call. Such a start begins with a run, whatever the record says. */
    private boolean startedAsLeader;

    private @Nullable Lease ranIn;

    IntervalJob(JobControl control, TaskScheduler scheduler, Clock clock, BooleanSupplier leads) {
        super(control, scheduler, clock);
        this.leads = leads;
    }

    private Schedule.Interval schedule() {
        return (Schedule.Interval) control.schedule();
    }

    /** Starts the timer as Spring has asked for it. */
    void start() {
        timer.follow(schedule().submit(scheduler, task.forScheduler(() -> call(0))));
    }

    private void call(long byTimer) {
        noteCall();
        // A preparation is followed by onTerm, which restarts the timer.
        if (!isCancelled() && task.endOfPreparation() == null) {
            control.runWithoutCatchUp(clock.instant(), term -> admit(byTimer, term));
        }
    }

    private synchronized void noteCall() {
        startedAsLeader |= !called && leads.getAsBoolean();
        called = true;
    }

    /** A call can arrive while a term begins. It either runs and keeps its timer, or is skipped for the new timer's call. */
    private synchronized boolean admit(long byTimer, Lease term) {
        if (byTimer == generation) {
            ranIn = term;
        }
        return byTimer == generation;
    }

    @Override
    public void onTerm(@Nullable Lease term) {
        if (term == null || isCancelled()) {
            return;
        }
        JobRecord record = recorder.beginTerm(term, firstWithoutRecord(), firstRunOfAStart());
        if (record == null) {
            return;
        }
        Instant due = record.next();
        Instant last = record.failedTime();
        if (last != null) {
            recorder.missed(term, last, "To repeat it, set catchUp in its @LeaderOnly");
            due = schedule().after(last, record.updated());
        }
        restart(term, due);
    }

    /** The time of the run with which this instance begins, whatever the record says. Null if there is none to come. */
    private synchronized @Nullable Instant firstRunOfAStart() {
        if (!called) {
            return timer.next();
        }
        return startedAsLeader && ranIn == null ? clock.instant() : null;
    }

    /** A run in every term would multiply the runs. Without any run in a new term, frequent deploys would starve the job. */
    private synchronized Instant firstWithoutRecord() {
        Instant next = timer.next();
        return ranIn == null || next == null ? schedule().first(clock.instant()) : next;
    }

    /** Leaves the timer alone within its initial delay, and if it has begun a run in this term. */
    private synchronized void restart(Lease term, Instant due) {
        if (!called || term.equals(ranIn)) {
            return;
        }
        Instant now = clock.instant();
        // The record may come from a clock that is ahead.
        Instant latest =
                startedAsLeader && ranIn == null ? now : now.plus(schedule().period());
        Instant start = due.isBefore(now) ? now : due.isAfter(latest) ? latest : due;
        long next = generation + 1;
        Runnable calls = task.forScheduler(() -> call(next));
        try {
            timer.follow(schedule().submit(scheduler, calls, start));
            generation = next;
        } catch (RuntimeException e) {
            LOG.warn("{}: the scheduler has refused the job {}: {}", term, recorder.name(), e.toString());
        }
    }
}
