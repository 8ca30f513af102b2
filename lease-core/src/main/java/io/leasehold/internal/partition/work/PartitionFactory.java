package io.leasehold.internal.partition.work;

import io.leasehold.partition.Partition;

/** Creates the application's view of a partition. The constructor of {@link Partition} isn't public. */
public interface PartitionFactory {
    Partition create(OwnedPartition owned);
}
