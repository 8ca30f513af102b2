/**
 * Leader election with fencing tokens: of all processes that contend for a lease, at most one leads at a time.
 *
 * <h2>The ten types that an application needs</h2>
 *
 * <ul>
 *   <li>{@code LeaderOnly}, in the starter, runs a job or a listener on the leader only.
 *   <li>{@link io.leasehold.state.LeaderState} keeps the checkpoints that pass from leader to leader.
 *   <li>{@code LeaderStream}, in the starter, reads a source that resumes from a position.
 *   <li>{@code LeadershipAcquired} and {@code LeadershipLost} are the starter's events.
 *   <li>{@link io.leasehold.LeaderLease} takes part in the election, and {@link io.leasehold.Lease} is one term as leader.
 *   <li>{@link io.leasehold.partition.Partitions} shares work among all instances, and {@link
 *       io.leasehold.partition.Partition} is one part of it.
 *   <li>{@code LeaseTest}, in the starter, lets a test control the leadership.
 * </ul>
 *
 * <h2>The other types</h2>
 *
 * <dl>
 *   <dt>Applications without Spring
 *   <dd>{@link io.leasehold.LeaseSettings}, {@link io.leasehold.LeaseListener}, and the factory of a store, such as {@link
 *       io.leasehold.jdbc.JdbcStores}. {@link io.leasehold.LeaseStatus} and {@link io.leasehold.LeaseObserver} are for monitoring.
 *   <dt>Writing a store
 *   <dd>{@link io.leasehold.versioned.VersionedStore}, or the low-level interfaces in {@link io.leasehold.store} and {@link
 *       io.leasehold.state}.
 *   <dt>Deprecated
 *   <dd>{@code InvalidSettingException}, {@code LeaseOperation}, {@code LeaseOutcome} and {@code LeasePhase} remain for
 *       existing programs. Each names its replacement.
 * </dl>
 *
 * <h2>What is not guaranteed</h2>
 *
 * <p>The manual's page {@code lease-core/docs/guarantees.md} has the guarantees in full.
 *
 * <ul>
 *   <li>{@link io.leasehold.Lease#isHeld()} can't stop a side effect that is already in flight. Only a receiver that checks the
 *       epoch can reject it, as the state store does.
 *   <li>The election depends on the clocks. A process that has just started trusts wall clocks to within {@code maxClockSkew}.
 *       A virtual machine that was frozen together with both its clocks may still consider itself the leader.
 *   <li>The election depends on the store. If the lease's records are deleted and no state store remembers the epochs, two
 *       instances can lead for up to a ttl, and an epoch can repeat.
 * </ul>
 *
 * <h2>How a term ends</h2>
 *
 * <p>The <em>deadline</em> of a term is the start of its last confirmed renewal, plus the ttl, less a margin for clock drift.
 * The margin is a fiftieth of the ttl, and at least 20 ms. From the deadline on, {@code isHeld()} is false, even if the store
 * hangs. The listeners are stopped one drain timeout earlier, at the <em>drain point</em>.
 *
 * <p>The lease is released only after the listeners have returned. The leader keeps renewing while it waits for them, at most for
 * the step-down timeout. If a store has forced the stop, such as by an outage, the limit is the drain timeout. The lease then
 * expires.
 *
 * <h2>Unverified renewals</h2>
 *
 * <p>A leader prefers to stay, and a standby never guesses. If both gave up after a failed read, a short outage of the store
 * would leave no leader. If both went on, there would be two. A standby whose read fails cannot tell whether a leader is alive,
 * so it waits and reads again. A leader knows that no standby may take over before the ttl has passed, so staying is safe
 * until then.
 *
 * <p>That preference is capped at one ttl after the last confirmation, less the margin. Without the cap, a leader whose reads
 * fail while its writes succeed would never see its successor. An unverified renewal never moves the deadline, and
 * counts in {@link io.leasehold.LeaseStatus#unverifiedRenews()}. The work begins to stop at the drain point, and the term is
 * over at the deadline.
 *
 * <p>On a server, a renewal is one conditional write. A file system has none, so reading is the leader's only evidence:
 *
 * <ol>
 *   <li>The leader reads the lease. If the read fails or finds nothing, it pauses for the retry delay and reads again (the
 *       verify read). Damaged contents count as a failed read.
 *   <li>After each read, it steps down without a write if the deadline has passed or another instance holds the lease.
 *   <li>Otherwise it writes its own term, and never another one. The renewal is confirmed only if the last read found the
 *       leader's record or none, and a listing after the write shows no higher epoch.
 * </ol>
 */
@NullMarked
package io.leasehold;

import org.jspecify.annotations.NullMarked;
