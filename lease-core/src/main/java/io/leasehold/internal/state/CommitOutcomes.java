package io.leasehold.internal.state;

import io.leasehold.LeaseCounts.CommitOutcome;
import io.leasehold.SurrenderReason;
import io.leasehold.internal.LeaseClock.Moment;
import io.leasehold.internal.telemetry.Failures;
import io.leasehold.internal.telemetry.LeaseCounters;
import io.leasehold.internal.term.StateOwner;
import io.leasehold.state.StateFenceException;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** Applies the result of each commit and verification to the counters, the health status and the term. Thread-safe. */
final class CommitOutcomes {
    private final StateOwner term;
    private final LeaseCounters counters;
    private final LongConsumer onHigherEpoch;
    private final Runnable requestStep;
    private volatile @Nullable String commitFailure;
    private volatile @Nullable Moment failingSince;

    CommitOutcomes(StateOwner term, LeaseCounters counters, LongConsumer onHigherEpoch, Runnable requestStep) {
        this.term = term;
        this.counters = counters;
        this.onHigherEpoch = onHigherEpoch;
        this.requestStep = requestStep;
    }

    void acknowledged(int commits) {
        counters.committed(CommitOutcome.ACKNOWLEDGED, commits);
        commitFailure = null;
        failingSince = null;
        setHealth(null);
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

    /** Steps down if commits fail for a ttl while renewals succeed. Otherwise this leader would repeat its work forever. */
    void failed(Throwable cause, int commits) {
        counters.committed(CommitOutcome.UNKNOWN, commits);
        commitFailure = describe(cause);
        setHealth(commitFailure);
        Moment since = failingSince;
        if (since == null) {
            failingSince = term.lastConfirmed();
        } else if (term.lastConfirmed().since(since) >= term.settings().ttl().toNanos()) {
            term.drain(SurrenderReason.STATE_UNAVAILABLE);
        }
    }

    /** Never ends the term, because the cause may be a mere conflict. The next verification clears the health status. */
    void failedInTransaction(Throwable cause) {
        setHealth(describe(cause));
    }

    void transactionUnknown() {
        counters.committed(CommitOutcome.UNKNOWN, 1);
        term.drain(SurrenderReason.COMMIT_UNKNOWN);
    }

    void verified() {
        setHealth(commitFailure);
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
