package io.leasehold.spring.internal.job;

import io.leasehold.spring.JobStatus;
import io.leasehold.spring.internal.work.LeaseJobs;

/** A job that has a task in the scheduler. */
interface ScheduledJob extends LeaseJobs.Entry {
    default JobFuture future() {
        return control().future();
    }

    @Override
    JobControl control();

    @Override
    default JobHistory history() {
        return control().history();
    }

    @Override
    default boolean isCancelled() {
        return future().isCancelled();
    }

    @Override
    default JobStatus status() {
        return history().status(future().next(), control().isPaused());
    }
}
