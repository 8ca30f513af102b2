/**
 * A lease with epochs: of all processes that contend for it, at most one holds it at a time.
 *
 * <h2>What is not guaranteed</h2>
 *
 * <ul>
 *   <li>{@link io.leasehold.Lease#isHeld()} does not stop a side effect that is already on its way when it turns false.
 *       Where the other side can check a number, give it the epoch. The state store of this library does: <b>the epoch in the
 *       write is the guarantee</b>, {@code isHeld()} saves work.
 *   <li>A process that starts and finds a lease expired trusts wall clocks to within {@code maxClockSkew}: one whose clock
 *       is further ahead than that of a live holder may take over from it. A very large value makes it always observe a whole
 *       ttl first.
 *   <li>A wall clock that is set forward by more than the ttl looks like a suspend: the holder surrenders. That is safe, and
 *       a gap.
 *   <li>A virtual machine that is frozen with both its clocks can believe that it holds until one of them is corrected. Only
 *       the state store's fence covers that.
 *   <li>Where the lease's records are deleted under a live holder and there is no state store that remembers the epochs, two
 *       holders are possible for up to a ttl, and an epoch can repeat.
 * </ul>
 *
 * <p>Clocks may drift by up to a fiftieth of the ttl within one ttl; that, and at least 20 ms, is the margin by which a holder
 * stops before others may begin.
 *
 * <h2>What is guaranteed</h2>
 *
 * <ul>
 *   <li>Leadership ends by itself: at the deadline, which is the last confirmed renew's beginning plus the ttl less the
 *       margin, {@code isHeld()} is false, whatever any thread is doing and whichever clock jumps; elapsed time is the larger
 *       of what the monotonic and the wall clock say.
 *   <li>Work ends before the lease does: when no renew has been confirmed by the drain point, which is the deadline less the
 *       drain timeout, or the holder steps down, the listeners are told to stop; the lease is released only after all of them
 *       have returned, and otherwise left to run out.
 *   <li>Every term has its own epoch, higher than all before it. A standby never compares clocks with a holder: it waits until
 *       it has seen the lease unchanged for the ttl that it names, on its own monotonic clock, or is certain that the holder's
 *       process has ended.
 *   <li>A term that has ended never comes back to life.
 * </ul>
 *
 * <h2>The leader that cannot confirm</h2>
 *
 * <p>A leader prefers to stay, and a standby never guesses. If both gave up after a failed read, a short outage of the store
 * would leave no leader. If both went on, there would be two. A standby whose read fails cannot tell whether a leader is alive,
 * so it waits and reads again. A leader knows that no standby may take over before the ttl has passed, so staying is safe
 * until then.
 *
 * <p>That preference is capped at one ttl after the last confirmation, less the margin. Without the cap, a leader whose reads
 * fail while its writes succeed would never see its successor. A renewal that is not confirmed never moves the deadline, and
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
