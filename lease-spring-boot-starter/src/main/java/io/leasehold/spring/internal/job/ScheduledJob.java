package io.leasehold.spring.internal.job;

import io.leasehold.spring.JobStatus;
import io.leasehold.spring.internal.work.LeaseJobs;
import java.time.Clock;
import org.springframework.scheduling.TaskScheduler;

/** A job that has a task in the scheduler. */
abstract class ScheduledJob implements LeaseJobs.Entry {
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

    @Override
    public JobControl control() {
        return control;
    }

    @Override
    public LeaseJobs.Recorder recorder() {
        return recorder.writer();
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
