package io.leasehold;

import java.time.Duration;
import java.util.Map;

/**
 * A snapshot of this instance's counters, which start when the {@link LeaderLease} is created. Immutable. Each map has
 * an entry for every constant of its enum.
 *
 * @param acquired the number of terms that have begun
 * @param surrendered the number of terms that have ended or are ending, by reason.
 *     {@link SurrenderReason#STATE_UNAVAILABLE} also counts claims that expired because the state couldn't be opened
 * @param renewals the number of attempted renewals, by outcome
 * @param commits the number of commits to the state, by outcome
 * @param handOvers the number and the duration of hand-overs from other instances
 */
public record LeaseCounts(
        long acquired,
        Map<SurrenderReason, Long> surrendered,
        Map<RenewOutcome, Long> renewals,
        Map<CommitOutcome, Long> commits,
        HandOvers handOvers) {

    /**
     * The hand-overs from other instances to this one. A hand-over begins when this instance, as a standby, last saw
     * the previous leader renew or release the lease. It ends when every listener has returned from
     * {@link LeaseListener#onAcquired}.
     *
     * <p>A hand-over isn't counted if the work didn't start. It also isn't counted if this instance never saw the lease
     * change, because its beginning is then unknown.
     *
     * @param number the number of hand-overs
     * @param time their total duration
     */
    public record HandOvers(long number, Duration time) {}

    /** How a renewal ended. */
    public enum RenewOutcome {
        /** The renewal is known to be in the store, and the store has no higher epoch. */
        CONFIRMED,
        /** The renewal was written, but the read before or after the write didn't confirm it. */
        UNVERIFIED,
        /** The renewal failed, was abandoned, or timed out. It may have been written. */
        FAILED
    }

    /** How a commit to the state ended. */
    public enum CommitOutcome {
        /** The commit is durable, and every later state includes it. */
        ACKNOWLEDGED,
        /** The commit was refused, because the state has a higher epoch, or was changed or set back from outside. */
        FENCED,
        /**
         * The commit failed. It may have been written if it ran outside a transaction, or if its transaction's outcome
         * is unknown.
         */
        UNKNOWN
    }
}
