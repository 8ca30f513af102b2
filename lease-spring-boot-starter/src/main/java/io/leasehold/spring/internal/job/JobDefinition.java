package io.leasehold.spring.internal.job;

import io.leasehold.spring.internal.work.LeaseWork;

/**
 * What a job runs, and when.
 *
 * @param task Spring's task, which calls the method
 */
record JobDefinition(Runnable task, JobMethod method, LeaseWork lease, Schedule schedule, JobRecorder.Mode mode) {}
