package io.leasehold.spring.internal.job;

import io.leasehold.spring.JobStatus;
import io.leasehold.spring.internal.work.LeaseJobs;

/** A job that has a task in the scheduler. */
interface ScheduledJob extends LeaseJobs.Entry {
    JobFuture future();

    @Override
    JobHistory history();

    @Override
    default boolean isCancelled() {
        return future().isCancelled();
    }

    @Override
    default JobStatus status() {
        return history().status(future().next());
    }
}
