/**
 * Divides work into parts, and spreads them over all instances. One instance at a time works on each part, a partition.
 * Start with {@link io.leasehold.partition.Partitions}.
 *
 * <p>Each instance holds one lease of its own, its member lease, however many partitions it has. If an instance fails,
 * another one acquires its member lease and transfers the partitions. The implementation is in {@code
 * io.leasehold.internal.partition}.
 */
@NullMarked
package io.leasehold.partition;

import org.jspecify.annotations.NullMarked;
