package io.leasehold.partition;

import io.leasehold.internal.election.Scheduler;
import io.leasehold.internal.partition.PartitionWiring;
import org.jspecify.annotations.NullMarked;

/** Gives the test clock access to the package of {@link Partitions}. */
@NullMarked
public final class PartitionsAccess {
    private PartitionsAccess() {}

    public static void runOn(Partitions partitions, Scheduler scheduler) {
        PartitionWiring.of(partitions).runOn(scheduler);
    }
}
