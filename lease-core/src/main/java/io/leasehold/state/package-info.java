/**
 * Checkpoints that only the holder of the newest epoch can change. Applications need {@link
 * io.leasehold.state.LeaderState} and the two exceptions. {@link io.leasehold.state.Transactions} adapts a transaction
 * framework, and the other types are for authors of stores.
 *
 * <p>The fence doesn't depend on clocks or pauses. Each later term sees every acknowledged commit, and the store refuses the
 * commits of a replaced leader.
 */
@NullMarked
package io.leasehold.state;

import org.jspecify.annotations.NullMarked;
