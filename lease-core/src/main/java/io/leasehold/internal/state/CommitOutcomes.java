package io.leasehold.internal.state;

import io.leasehold.LeaseCounts.CommitOutcome;
import io.leasehold.NotHolderException;
import io.leasehold.SurrenderReason;
import io.leasehold.internal.LeaseClock.Moment;
import io.leasehold.internal.telemetry.Failures;
import io.leasehold.internal.telemetry.LeaseCounters;
import io.leasehold.internal.term.StateOwner;
import io.leasehold.internal.transaction.TransactionFailure;
import io.leasehold.state.StateFenceException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Applies the result of each commit and verification to the counters, the health status and the term. Thread-safe.
 *
 * <p>The leader offers the lease once a streak of failures has lasted for a ttl. A streak of commits outside a
 * transaction ends with any acknowledged commit. One of checkpoints ends with a committed transaction that has a
 * checkpoint, and one of fences with any committed transaction that is fenced. A transaction that the application rolls
 * back, or that the database has already aborted, doesn't count.
 */
final class CommitOutcomes {
    /** Failures without a success in between. Each kind has its own, because one can keep failing while the others work. */
    private enum Streak {
        ALONE,
        CHECKPOINTS,
        FENCES,
        /** A streak of conflicts ends with a successful commit, or after a ttl without a conflict. */
        CONFLICTS
    }

    private final StateOwner term;
    private final LeaseCounters counters;
    private final LongConsumer onHigherEpoch;
    private final Runnable requestStep;
    private final Map<Streak, Moment> failingSince = new ConcurrentHashMap<>();

    /** The failures that a check of the state doesn't clear from the health status. */
    private final Map<Streak, String> lasting = new ConcurrentHashMap<>();

    private volatile @Nullable Moment lastConflict;

    CommitOutcomes(StateOwner term, LeaseCounters counters, LongConsumer onHigherEpoch, Runnable requestStep) {
        this.term = term;
        this.counters = counters;
        this.onHigherEpoch = onHigherEpoch;
        this.requestStep = requestStep;
    }

    void acknowledged(int commits) {
        counters.committed(CommitOutcome.ACKNOWLEDGED, commits);
        failingSince.remove(Streak.ALONE);
        failingSince.remove(Streak.CONFLICTS);
        lasting.clear();
        publishLastingFailure();
    }

    /** @param withCheckpoint false if the transaction was only fenced */
    void transactionCommitted(boolean withCheckpoint) {
        if (withCheckpoint) {
            failingSince.clear();
            acknowledged(1);
            return;
        }
        failingSince.remove(Streak.CONFLICTS);
        if (failingSince.remove(Streak.FENCES) != null) {
            lasting.remove(Streak.FENCES);
            publishLastingFailure();
        }
    }

    private void publishLastingFailure() {
        setHealth(lasting.isEmpty() ? null : lasting.values().stream().findAny().orElse(null));
    }

    /** A successor ends the term at once. After an edit by hand, this process still holds the lease and can drain. */
    void fenced(StateFenceException fence, int commits) {
        counters.committed(CommitOutcome.FENCED, commits);
        if (fence.isForeignChange()) {
            term.drain(SurrenderReason.STATE_CHANGED);
        } else {
            onHigherEpoch.accept(fence.foundEpoch());
            term.end(SurrenderReason.FENCED);
        }
        requestStep.run();
    }

    void failed(Throwable cause, int commits) {
        lasting.put(Streak.ALONE, describe(cause));
        continueStreak(Streak.ALONE, cause, commits);
    }

    /** @param withCheckpoint false if the transaction was only to be fenced */
    void failedInTransaction(Throwable cause, boolean withCheckpoint) {
        if (cause instanceof TransactionFailure failure) {
            if (failure.isConflict()) {
                conflicted(cause);
            }
        } else if (!(cause instanceof NotHolderException)) {
            Streak streak = withCheckpoint ? Streak.CHECKPOINTS : Streak.FENCES;
            // The next transaction may be hours away, so the failures of a short outage must not last.
            Moment since = failingSince.get(streak);
            if (since != null && term.lastConfirmed().since(since) > 0) {
                lasting.put(streak, describe(cause));
            }
            continueStreak(streak, cause, 1);
        }
    }

    private void conflicted(Throwable cause) {
        Moment before = lastConflict;
        lastConflict = term.clock().now();
        if (before != null && term.clock().elapsedNsSince(before) >= ttlNs()) {
            failingSince.remove(Streak.CONFLICTS);
        }
        continueStreak(Streak.CONFLICTS, cause, 1);
    }

    /** Lets another instance try if commits fail for a ttl while renewals succeed. This leader would repeat its work forever. */
    private void continueStreak(Streak streak, Throwable cause, int commits) {
        counters.committed(CommitOutcome.UNKNOWN, commits);
        setHealth(describe(cause));
        Moment since = failingSince.putIfAbsent(streak, term.lastConfirmed());
        if (since != null && term.lastConfirmed().since(since) >= ttlNs()) {
            term.commitsKeepFailing();
        }
    }

    private long ttlNs() {
        return term.settings().ttl().toNanos();
    }

    void transactionUnknown() {
        counters.committed(CommitOutcome.UNKNOWN, 1);
        term.drain(SurrenderReason.COMMIT_UNKNOWN);
    }

    void verified() {
        publishLastingFailure();
    }

    void verificationFailed(Exception cause) {
        setHealth("The state could not be verified: " + Failures.describe(cause));
    }

    /** A release may be waiting for the verification. */
    void verificationEnded() {
        if (term.isSurrendering()) {
            requestStep.run();
        }
    }

    private static String describe(Throwable cause) {
        return "The last commit failed: " + Failures.describe(cause);
    }

    /** A write can outlive its term, and must not change the health of the next one. */
    private void setHealth(@Nullable String failure) {
        if (term.isHeld()) {
            counters.stateFailure(failure);
        }
    }
}
