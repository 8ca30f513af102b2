package io.leasehold.partition;

import io.leasehold.internal.partition.work.OwnedPartition;
import io.leasehold.internal.partition.work.PartitionFactory;

/** Gives the tests of other packages access to what this package hides from applications. */
public final class PartitionInternals {
    public static final PartitionFactory FACTORY = Partition::new;

    private PartitionInternals() {}

    public static OwnedPartition owned(Partition partition) {
        return partition.owned();
    }
}
