/**
 * The work on this instance's partitions. {@code PartitionRunner} moves each {@code OwnedPartition} through its stages,
 * and calls the application's handler. {@code PartitionState} holds a partition's checkpoints.
 */
@NullMarked
package io.leasehold.internal.partition.work;

import org.jspecify.annotations.NullMarked;
