package io.leasehold.internal.election;

import io.leasehold.state.StateSession;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.StateVersion;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** The state that one action of the election leads to. {@link Election} performs the transition. */
sealed interface Next {

    /** Nanoseconds until the next step. */
    default long delayNs() {
        return 0;
    }

    /** The state doesn't change. */
    record Stay(long delayNs) implements Next {}

    /**
     * The lease may be claimed.
     *
     * @param lease the lease as it was read
     * @param stateEpoch the highest epoch that has opened the state
     * @param state the version of the state that the new term begins with
     * @param changeSeenAtNs when this process last saw another holder change the lease; empty if it never did
     */
    record Claimable(LeaseSnapshot lease, long stateEpoch, StateVersion state, OptionalLong changeSeenAtNs)
            implements Next {}

    /** The claim is in the store, and the state has yet to be opened. */
    record Claimed(Claim claim) implements Next {}

    /** The state is open, so the term can begin. The session is null for a lease without a state. */
    record Elected(Claim claim, @Nullable StateSession session) implements Next {}

    /** The claim is given up. It isn't released, because the previous leader may still be within its term. */
    record ClaimDropped(long delayNs) implements Next {}

    /** The term is over, and its work has stopped or has run out of time. */
    enum TermEnded implements Next {
        /** This process may claim the lease again at once. */
        CONTEND,
        /** This process leaves the lease to other instances for two renew intervals, so that each of them polls it. */
        OFFER,
        /** This process leaves the lease to other instances for a ttl. */
        YIELD
    }
}
