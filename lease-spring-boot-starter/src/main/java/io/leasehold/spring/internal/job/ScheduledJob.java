package io.leasehold.spring.internal.job;

import io.leasehold.Lease;
import io.leasehold.spring.JobStatus;
import io.leasehold.spring.internal.work.LeaseJobs;
import java.time.Clock;
import org.jspecify.annotations.Nullable;
import org.springframework.scheduling.TaskScheduler;

/** A job that has a task in the scheduler. */
abstract class ScheduledJob implements LeaseJobs.Entry {
    /** What the replacement of its bean means for a job's timer. */
    enum Change {
        NONE,
        /** Spring had cancelled the timer. */
        CANCELLED,
        NEW_SCHEDULE
    }

    final JobControl control;
    final JobRecorder recorder;
    final JobTask task;
    final JobTimer timer;
    final TaskScheduler scheduler;
    final Clock clock;

    ScheduledJob(JobControl control, TaskScheduler scheduler, Clock clock) {
        this.control = control;
        this.recorder = control.recorder();
        this.task = control.task();
        this.timer = control.timer();
        this.scheduler = scheduler;
        this.clock = clock;
    }

    /**
     * Continues with a bean that was replaced or initialized again. A run in progress finishes on the earlier instance.
     *
     * @param term null on a standby
     */
    void continueWith(JobDefinition next, boolean wasSwitchedOff, @Nullable Lease term) {
        boolean isNew = wasSwitchedOff
                || !next.schedule().id().equals(control.schedule().id());
        task.redefine(next);
        if (isNew) {
            recorder.reschedule(next.schedule(), next.mode());
        }
        Change ofTimer = timer.reopen() ? Change.CANCELLED : Change.NONE;
        onNewBean(isNew ? Change.NEW_SCHEDULE : ofTimer, term);
    }

    /** Never runs at the same time as {@link #onTerm}, which a cancelled job may have missed. */
    abstract void onNewBean(Change change, @Nullable Lease term);

    @Override
    public JobControl control() {
        return control;
    }

    @Override
    public JobRecorder recorder() {
        return recorder;
    }

    @Override
    public boolean isCancelled() {
        return timer.isCancelled();
    }

    @Override
    public JobStatus status() {
        return recorder.status(timer.next(), control.isPaused());
    }
}
