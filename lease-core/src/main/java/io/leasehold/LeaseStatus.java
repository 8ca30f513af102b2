package io.leasehold;

import io.leasehold.internal.term.TermHistory;
import io.leasehold.store.LeaseRecord.Term;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How a contender stood when it was asked.
 *
 * @param phase what this process does
 * @param holder this process in the lease: its own holder id
 * @param epoch the epoch of its own term while it holds, else the highest it has seen; 0 for none
 * @param currentHolder who leads, as last seen; null if no leader is known: the lease was released or has run out, its holder's
 *     process has ended, or the last look failed
 * @param remaining how long the term lasts if nothing more is confirmed; zero on a standby
 * @param resting how long this process doesn't lead, because it was told to {@linkplain LeaderLease#rest rest}; zero when it
 *     takes part in the election, and before the start
 * @param lastConfirmed when the last renew, or the claim, of the current term was confirmed, by the wall clock; null on a
 *     standby
 * @param sinceConfirmed the time since then, by the monotonic or the wall clock, whichever shows more; zero on a standby
 * @param unverifiedRenews how many renewals were unverified: the sum of {@link LeaseCounts.RenewOutcome#UNVERIFIED}
 *     and {@link LeaseCounts.RenewOutcome#FAILED}. A renewal that hangs counts when the leader steps down for lack of it, and
 *     at the latest at the deadline. One that is refused because another instance leads doesn't count
 * @param unverifiedStreak how many of them there were in a row; 0 again once a renewal is confirmed, or this process has
 *     read the lease as a standby, or has left the election
 * @param reachable whether the last call to the lease store succeeded. False also while a call has been blocked for a ttl
 * @param lastFailure why the lease store failed last; null where it never did
 * @param stateFailure of a holder, why it could not write or find its state when it last tried, or that this call has been
 *     blocked for a ttl; of a standby, why the state cannot be read or opened at present; null where nothing is wrong,
 *     or there is no state store
 * @param history who led when, as the lease has it; {@link #terms()} reads it
 */
public record LeaseStatus(
        Phase phase,
        String holder,
        long epoch,
        @Nullable String currentHolder,
        Duration remaining,
        Duration resting,
        @Nullable Instant lastConfirmed,
        Duration sinceConfirmed,
        long unverifiedRenews,
        long unverifiedStreak,
        boolean reachable,
        @Nullable String lastFailure,
        @Nullable String stateFailure,
        String history) {

    /**
     * Creates a status without a history, of an instance that does not rest.
     *
     * @param phase see {@link #phase()}
     * @param holder see {@link #holder()}
     * @param epoch see {@link #epoch()}
     * @param currentHolder see {@link #currentHolder()}
     * @param remaining see {@link #remaining()}
     * @param lastConfirmed see {@link #lastConfirmed()}
     * @param sinceConfirmed see {@link #sinceConfirmed()}
     * @param unverifiedRenews see {@link #unverifiedRenews()}
     * @param unverifiedStreak see {@link #unverifiedStreak()}
     * @param reachable see {@link #reachable()}
     * @param lastFailure see {@link #lastFailure()}
     * @param stateFailure see {@link #stateFailure()}
     * @deprecated Use the canonical constructor.
     */
    @Deprecated
    @SuppressWarnings("InlineMeSuggester")
    public LeaseStatus(
            LeasePhase phase,
            String holder,
            long epoch,
            @Nullable String currentHolder,
            Duration remaining,
            @Nullable Instant lastConfirmed,
            Duration sinceConfirmed,
            long unverifiedRenews,
            long unverifiedStreak,
            boolean reachable,
            @Nullable String lastFailure,
            @Nullable String stateFailure) {
        this(
                (Phase) phase,
                holder,
                epoch,
                currentHolder,
                remaining,
                Duration.ZERO,
                lastConfirmed,
                sinceConfirmed,
                unverifiedRenews,
                unverifiedStreak,
                reachable,
                lastFailure,
                stateFailure,
                "");
    }

    static LeaseStatus notStarted(String holder) {
        return new LeaseStatus(
                Phase.CLOSED,
                holder,
                0,
                null,
                Duration.ZERO,
                Duration.ZERO,
                null,
                Duration.ZERO,
                0,
                0,
                true,
                null,
                null,
                "");
    }

    /** {@return up to 20 recent terms, the newest last} Empty if the lease could not be read, or has no history. */
    public List<Term> terms() {
        return TermHistory.read(history);
    }

    /**
     * {@return this process's role in one word} It is {@code leader} until the term is over and its work has stopped,
     * {@code standby} otherwise, and {@code none} if the lease isn't started.
     */
    public String role() {
        return switch (phase()) {
            case HOLDING, DRAINING -> "leader";
            case STANDBY -> "standby";
            case CLOSED -> "none";
        };
    }

    /** Where one contender stands. */
    @SuppressWarnings("deprecation")
    public enum Phase implements LeasePhase {
        /** Does not hold the lease, watches it, and claims it when it may. */
        STANDBY,
        /** Holds the lease; its listeners work. */
        HOLDING,
        /** A surrender has begun; its listeners are stopping. */
        DRAINING,
        /** Does not contend: not started, or closed. */
        CLOSED
    }
}
