/**
 * Shares the partitions among the instances. {@code Poller} is the thread, and {@code Rebalancer.poll} the algorithm.
 * {@code PartitionWiring} creates both at each start, and answers the calls of the public {@code Partitions}, which no
 * class here uses. The algorithm needs three packages, each of which depends only on the later ones:
 * {@code plan}, {@code work} and {@code member}.
 *
 * <p>Each instance holds a <em>member lease</em>, however many partitions it has. The fenced states of the member leases
 * contain the <em>assignments</em>. The assignment with the highest number names a partition's owner. Instances send each
 * other no messages: each one writes its own state, and reads those of the others.
 *
 * <h2>A transfer</h2>
 *
 * <ol>
 *   <li>The sender finds that it has more than its share, and announces the receiver, which then polls faster ({@code
 *       TransferPlanner.plan}).
 *   <li>A later poll marks the partition as leaving ({@code OwnedPartition.transferTo}).
 *   <li>The sender calls the handler's {@code end}, waits for running commits, and refuses further ones ({@code
 *       PartitionRunner.end}).
 *   <li>The sender writes assignment n + 1, which names the receiver ({@code AssignmentWriter.transfer}).
 *   <li>The receiver reads it ({@code MemberReader.read}), and writes assignment n + 2 to its own state ({@code
 *       Rebalancer.take}). That number is the new epoch of the partition.
 *   <li>The receiver opens the partition's record with that epoch, which fences all earlier workers ({@code
 *       PartitionRecord.open}). If the store has no records, the write of step 5 has copied the checkpoints instead.
 *   <li>The receiver calls the handler's {@code begin} ({@code PartitionRunner.begin}).
 * </ol>
 *
 * <p>If an instance stops or fails, another one wins the election for its member lease ({@code MemberLeases.reconcile}).
 * The winner takes that lease's partitions, and transfers them before their work begins. Then it releases the lease.
 *
 * <p>{@code lease-core/docs/protocol.md} has the stored format and the safety rules.
 */
@NullMarked
package io.leasehold.internal.partition;

import org.jspecify.annotations.NullMarked;
