package io.leasehold;

import io.leasehold.internal.election.LeaseFactory;
import io.leasehold.internal.election.Scheduler;

/** Gives the tests of other packages access to what this package hides from applications. */
public final class Internals {
    public static final LeaseFactory LEASES = Lease::new;

    private Internals() {}

    public static void runOn(LeaderLease lease, Scheduler scheduler) {
        lease.runOn(scheduler);
    }
}
