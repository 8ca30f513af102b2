package io.leasehold.state;

import io.leasehold.store.StateVersion;
import org.jspecify.annotations.Nullable;

/**
 * A summary of a lease's stored state, without the checkpoints. Immutable.
 *
 * @param epoch the highest epoch that has ever opened the state, or 0 if none has. Every later claim must have a higher
 *     epoch
 * @param leaseId the id of the lease that the state belongs to; null if the state was never opened
 * @param newest the version of the newest write, from which the next term would continue
 */
public record StateHead(long epoch, @Nullable String leaseId, StateVersion newest) {

    /** The head of a state that was never opened, or of a lease without a state. */
    public static final StateHead NONE = new StateHead(0, null, StateVersion.NONE);
}
