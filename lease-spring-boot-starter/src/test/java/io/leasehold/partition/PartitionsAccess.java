package io.leasehold.partition;

import io.leasehold.internal.election.Scheduler;
import org.jspecify.annotations.NullMarked;

/** Gives the test clock access to the package of {@link Partitions}. */
@NullMarked
public final class PartitionsAccess {
    private PartitionsAccess() {}

    public static void runOn(Partitions partitions, Scheduler scheduler) {
        partitions.runOn(scheduler);
    }
}
