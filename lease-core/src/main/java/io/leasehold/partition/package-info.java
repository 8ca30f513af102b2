/**
 * Work in many parts, spread over all instances. One instance at a time works on each part, a partition.
 *
 * <p>Each instance holds one lease of its own, its member lease, however many partitions it has. The fenced states of the member
 * leases hold the assignments, which name the owner of each partition. If an instance fails, another one acquires its member
 * lease and transfers the partitions. {@code Rebalancer} shows the algorithm, and {@code docs/protocol.md} has the rules.
 */
@NullMarked
package io.leasehold.partition;

import org.jspecify.annotations.NullMarked;
