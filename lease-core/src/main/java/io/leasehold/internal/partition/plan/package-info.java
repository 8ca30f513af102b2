/**
 * Decides which partitions move, and writes the assignments. {@code Shares} computes each instance's share, {@code
 * TransferPlanner} chooses the partitions that leave, and {@code AssignmentWriter} stores the result.
 */
@NullMarked
package io.leasehold.internal.partition.plan;

import org.jspecify.annotations.NullMarked;
