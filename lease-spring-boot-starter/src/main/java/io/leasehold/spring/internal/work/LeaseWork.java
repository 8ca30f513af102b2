package io.leasehold.spring.internal.work;

import io.leasehold.spring.internal.runtime.LeaseRuntime;

/**
 * The parts of one lease that its {@code @LeaderOnly} methods and jobs use.
 *
 * @param isDefault whether work that names none of several leases belongs to this one
 */
public record LeaseWork(
        String name,
        boolean isDefault,
        boolean keepsState,
        Admission admission,
        WorkCounts counts,
        LeaseJobs jobs,
        LeaseRuntime runtime) {}
