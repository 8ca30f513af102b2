package io.leasehold.internal.election;

import io.leasehold.LeaseCounts.RenewOutcome;
import io.leasehold.LeaseObserver.Observed;
import io.leasehold.LeaseObserver.Operation;
import io.leasehold.LeaseObserver.Outcome;
import io.leasehold.LeaseObserver.Scope;
import io.leasehold.internal.FailureCauses;
import io.leasehold.internal.LeaseClock;
import io.leasehold.internal.telemetry.Failures;
import io.leasehold.internal.telemetry.Observers;
import io.leasehold.internal.telemetry.Telemetry;
import io.leasehold.internal.term.Term;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts, observes and logs the renewals of one term, each at most once. Any thread may call {@link #timedOut()}; the other
 * methods belong to the thread that renews.
 */
final class RenewalRecorder {
    private static final Logger LOG = LoggerFactory.getLogger(RenewalRecorder.class);

    private final Term term;
    private final Telemetry telemetry;
    private final FailureCauses failures = new FailureCauses();
    private Observed observation = Observers.UNOBSERVED;
    private Outcome outcome = Outcome.FAILED;
    private @Nullable Exception failure;

    /** Whether a renewal is in progress and not yet counted. Guarded by this. */
    private boolean uncounted;

    RenewalRecorder(Term term, Telemetry telemetry) {
        this.term = term;
        this.telemetry = telemetry;
    }

    void begin() {
        synchronized (this) {
            uncounted = true;
        }
        note(Outcome.FAILED, null);
        observation = telemetry.observers().begin(Operation.RENEW, term);
    }

    Scope enter() {
        return observation.enter();
    }

    /** Sets what the observers receive if the renewal ends now. */
    void note(Outcome result, @Nullable Exception cause) {
        outcome = result;
        failure = cause;
    }

    void confirmed() {
        note(Outcome.CONFIRMED, null);
        count(RenewOutcome.CONFIRMED);
        telemetry.counters().resetUnverifiedStreak();
        if (failures.end() && !term.isSurrendering()) {
            LOG.info("Lease {}: epoch {} is renewed again", term.leaseName(), term.epoch());
        }
    }

    void unverified(Exception cause) {
        note(Outcome.UNVERIFIED, cause);
        count(RenewOutcome.UNVERIFIED);
        warn("a renewal could not be confirmed, and counts as unverified", cause);
    }

    void failed(Exception cause) {
        note(Outcome.FAILED, cause);
        count(RenewOutcome.FAILED);
        warn("it is not known whether the lease was renewed", cause);
    }

    /** A refusal is a definite answer, so it counts only if the leader wrote without having read its record. */
    synchronized void superseded(boolean writtenUnread) {
        note(Outcome.SUPERSEDED, null);
        if (writtenUnread) {
            count(RenewOutcome.UNVERIFIED);
        }
        uncounted = false;
    }

    /** Counts the renewal in progress, if any, because its call to the store may never return. */
    void timedOut() {
        count(RenewOutcome.FAILED);
    }

    /** A renewal that ends without a result has failed. */
    void end() {
        count(RenewOutcome.FAILED);
        observation.end(outcome, failure);
    }

    private synchronized void count(RenewOutcome result) {
        if (uncounted) {
            uncounted = false;
            telemetry.counters().renewed(result);
        }
    }

    /** One warning for each cause in a streak of failures; the rest at debug. */
    private void warn(String what, Exception cause) {
        String description = Failures.describe(cause);
        if (!failures.isNews(description)) {
            LOG.debug("Lease {}: epoch {}: {}", term.leaseName(), term.epoch(), what, cause);
            return;
        }
        LOG.warn(
                "Lease {}: epoch {}: {}. "
                        + (term.isSurrendering()
                                ? "The term is already ending; its work has {} left to stop. {}"
                                : "This instance steps down within {} unless a renewal succeeds. {}"),
                term.leaseName(),
                term.epoch(),
                what,
                LeaseClock.seconds(term.remaining().toNanos()),
                description);
        LOG.debug("Lease {}: the cause", term.leaseName(), cause);
    }
}
