package io.leasehold;

import io.leasehold.LeaseClock.Moment;
import io.leasehold.LeaseCounts.RenewOutcome;
import io.leasehold.LeaseObserver.Observed;
import io.leasehold.LeaseObserver.Operation;
import io.leasehold.LeaseObserver.Outcome;
import io.leasehold.LeaseObserver.Scope;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStoreException;
import io.leasehold.store.StateVersion;
import io.leasehold.store.WriteOutcome;
import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds one term: renews it, drains it, releases it. A holder is biased to stay, up to the drain point: see the package's
 * documentation. Used by one thread at a time; only {@link #lease()} is shared.
 */
final class Holding {

    /** Where the holder goes when its term is over and its work has stopped, or had its time to. */
    interface Ending {
        void standBy(boolean rest);
    }

    private static final Logger LOG = LoggerFactory.getLogger(Holding.class);

    private final LeaseContext context;
    private final Lease lease;
    private final ListenerCalls.Term term;
    private final Ending ending;
    private final AtomicBoolean reported = new AtomicBoolean();
    private final CompletableFuture<Observed> drain = new CompletableFuture<>();
    private final LeaseSnapshot predecessor;
    private LeaseRecord record;
    /** When the next renewal is due, or the next attempt to release. */
    private long nextWriteAtNs;

    /** Until when a release that fails is repeated: not for long, because a process that shuts down waits for it. */
    private long releaseUntilNs;

    private boolean releasing;
    private @Nullable Exception releaseFailure;
    private long lastVerification;
    private boolean warned;
    private Outcome attempted = Outcome.FAILED;
    private @Nullable Throwable attemptFailure;

    Holding(LeaseContext context, Lease lease, StateOpening.Claim claim, Ending ending) {
        this.context = context;
        this.lease = lease;
        this.term =
                new ListenerCalls.Term(lease, context.observers().begin(Operation.START, lease), () -> started(claim));
        this.ending = ending;
        this.record = claim.record();
        this.predecessor = claim.predecessor();
        this.nextWriteAtNs = claim.begun().monotonicNs() + context.renewIntervalNs();
    }

    Lease lease() {
        return lease;
    }

    /** What it wrote last. */
    LeaseRecord record() {
        return record;
    }

    /** What the listeners are told of. */
    ListenerCalls.Term term() {
        return term;
    }

    private void started(StateOpening.Claim claim) {
        claim.predecessorSeenAtNs()
                .ifPresent(seenAtNs ->
                        context.counters().handedOver(context.clock().nanoTime() - seenAtNs));
    }

    /** Counts, logs and begins to observe the surrender, once there is one. From any thread. */
    void reportSurrender() {
        SurrenderReason reason = lease.reason();
        if (reason == null || !reported.compareAndSet(false, true)) {
            return;
        }
        try {
            context.workers().execute(() -> {
                log(reason);
                drain.complete(context.observers().begin(Operation.DRAIN, lease));
            });
        } catch (RuntimeException | Error e) {
            reported.set(false);
            throw e;
        }
        context.counters().surrendered(reason);
    }

    /** Runs something after the end of the term has been logged. */
    void afterReport(Runnable action) {
        CompletableFuture<Void> unused = drain.thenRun(action);
    }

    private void log(SurrenderReason reason) {
        if (reason != SurrenderReason.EXPIRED && reason != SurrenderReason.UNCONFIRMED) {
            context.log().info("Lease {}: epoch {} ends: {}", lease.name(), lease.epoch(), reason.text());
            return;
        }
        String cause = context.memory().isReachable()
                ? "this process was frozen, its clock was set forward, or the lease store hung"
                : "the lease store failed: " + context.memory().lastFailure();
        LOG.warn(
                "Lease {}: epoch {} ends: {}, after {} without a confirmed renewal; {}",
                lease.name(),
                lease.epoch(),
                reason.text(),
                LeaseClock.seconds(lease.unconfirmedNs()),
                cause);
    }

    private void standBy(boolean rest, Outcome outcome, @Nullable Throwable failure) {
        reportSurrender();
        CompletableFuture<Void> unused = drain.thenAccept(observed -> observed.end(outcome, failure));
        ending.standBy(rest);
    }

    /** Does what is due; returns nanoseconds until the next step. */
    long step() {
        long enforceInNs = lease.enforce();
        if (releasing) {
            long againInNs = nextWriteAtNs - context.clock().nanoTime();
            return againInNs > 0 ? againInNs : release();
        }
        if (!lease.isHeld()) {
            return ended();
        }
        if (lease.isDraining()) {
            if (context.listeners().haveStopped() && stateIsVerified()) {
                return release();
            }
            if (lease.drainTimeoutPassed()) {
                return enforceInNs;
            }
        }
        long dueInNs = nextWriteAtNs - context.clock().nanoTime();
        return dueInNs > 0 ? Math.min(dueInNs, enforceInNs) : renew();
    }

    /** Nothing here commits any more: the successor has to find what was committed. */
    private boolean stateIsVerified() {
        TermState state = lease.termState();
        if (state == null) {
            return true;
        }
        if (lastVerification == 0) {
            lastVerification = state.writer().verify();
        }
        return state.writer().isVerified(lastVerification);
    }

    private StateVersion newestState() {
        TermState state = lease.termState();
        return state == null ? record.state() : state.version();
    }

    private long renew() {
        TermState state = lease.termState();
        if (state != null) {
            state.writer().verify();
        }
        Observed observation = context.observers().begin(Operation.RENEW, lease);
        Scope scope = observation.enter();
        note(Outcome.FAILED, null);
        try {
            return write();
        } finally {
            scope.close();
            observation.end(attempted, attemptFailure);
        }
    }

    /** What the attempt to renew has come to so far. */
    private void note(Outcome outcome, @Nullable Throwable failure) {
        attempted = outcome;
        attemptFailure = failure;
    }

    private long write() {
        Moment begun = context.clock().now();
        record = record.renewed(
                        record.sequence() + 1,
                        context.settings().ttl(),
                        Instant.ofEpochMilli(begun.wallMs())
                                .plus(context.settings().ttl()))
                .withState(newestState());
        try {
            WriteOutcome outcome = context.store().replace(predecessor, record);
            nextWriteAtNs = begun.monotonicNs() + context.renewIntervalNs();
            return written(outcome, begun);
        } catch (LeaseStoreException | RuntimeException e) {
            context.memory().lookFailed(e);
            context.counters().renewed(RenewOutcome.FAILED);
            note(Outcome.FAILED, e);
            warn("it is not known whether the lease was renewed", e);
            // However long the store asks for, a holder cannot wait longer.
            nextWriteAtNs = context.clock().nanoTime()
                    + Math.min(
                            context.memory().backOffNs(context.retryNs(), context.renewIntervalNs()),
                            context.renewIntervalNs());
            return 0;
        }
    }

    private long written(WriteOutcome outcome, Moment begun) {
        switch (outcome) {
            case CONFIRMED -> {
                note(Outcome.EXPIRED, null);
                if (lease.confirm(begun)) {
                    note(Outcome.CONFIRMED, null);
                    context.counters().renewed(RenewOutcome.CONFIRMED);
                    confirmedAgain();
                }
            }
            case UNVERIFIED -> {
                context.counters().renewed(RenewOutcome.UNVERIFIED);
                LeaseStoreException failure = new LeaseStoreException("A renewal was written to "
                        + context.store().location() + ", but reading it back failed, or didn't show it");
                context.memory().lookFailed(failure);
                note(Outcome.UNVERIFIED, failure);
                warn("a renewal could not be confirmed", failure);
            }
            case SUPERSEDED -> {
                return superseded();
            }
        }
        return 0;
    }

    private void confirmedAgain() {
        if (warned && !lease.isSurrendering()) {
            LOG.info("Lease {}: epoch {} is renewed again", lease.name(), lease.epoch());
        }
        warned = false;
        context.memory().lookSucceeded();
    }

    private long superseded() {
        LOG.debug("Lease {}: epoch {} superseded", lease.name(), lease.epoch());
        note(Outcome.SUPERSEDED, null);
        lease.end(SurrenderReason.SUPERSEDED);
        return ended();
    }

    /** The term is over: nothing is written any more. The work may go on stopping until the deadline. */
    private long ended() {
        long leftNs = lease.untilDeadlineNs();
        boolean stopped = context.listeners().haveStopped();
        if (leftNs <= 0 || stopped) {
            standBy(false, stopped ? Outcome.STOPPED : Outcome.EXPIRED, null);
            return 0;
        }
        return leftNs;
    }

    /** The work has stopped: nobody here holds the lease from now on, and a standby may claim it at once. */
    private long release() {
        SurrenderReason reason = Objects.requireNonNull(lease.reason());
        if (!releasing && lease.end(SurrenderReason.STEPPED_DOWN)) {
            releasing = true;
            releaseUntilNs = context.clock().nanoTime() + context.renewIntervalNs();
            Instant now = Instant.ofEpochMilli(context.clock().currentTimeMillis());
            record = record.released(record.sequence() + 1)
                    .withState(newestState())
                    .withTerms(TermHistory.end(record.terms(), now, reason.text()));
        }
        Outcome outcome = Outcome.STOPPED;
        if (releasing && lease.untilDeadlineNs() > 0) {
            try {
                WriteOutcome written = context.store().replace(predecessor, record);
                LOG.debug("Lease {}: epoch {} released, {}", lease.name(), lease.epoch(), written);
                outcome = written == WriteOutcome.SUPERSEDED ? Outcome.STOPPED : Outcome.RELEASED;
                releaseFailure = null;
            } catch (LeaseStoreException | RuntimeException e) {
                releaseFailure = e;
                context.memory().lookFailed(e);
                long waitNs = context.memory().backOffNs(context.retryNs(), context.renewIntervalNs());
                nextWriteAtNs = context.clock().nanoTime() + waitNs;
                if (releaseUntilNs - nextWriteAtNs > 0) {
                    return waitNs;
                }
            }
        }
        if (releaseFailure != null) {
            LOG.warn(
                    "Lease {}: epoch {} may not have been released; other instances take over after the ttl",
                    lease.name(),
                    lease.epoch(),
                    releaseFailure);
        }
        boolean rest = reason == SurrenderReason.STEPPED_DOWN || reason == SurrenderReason.LISTENER_FAILED;
        standBy(rest, outcome, releaseFailure);
        return 0;
    }

    /** One warning for a streak of failures; the rest at debug. */
    private void warn(String what, Exception failure) {
        if (warned) {
            LOG.debug("Lease {}: epoch {}: {}", lease.name(), lease.epoch(), what, failure);
            return;
        }
        warned = true;
        LOG.warn(
                "Lease {}: epoch {}: {}. "
                        + (lease.isSurrendering()
                                ? "The term is already ending; its work has {} left to stop. {}"
                                : "This instance steps down within {} unless a renewal succeeds. {}"),
                lease.name(),
                lease.epoch(),
                what,
                LeaseClock.seconds(lease.remaining().toNanos()),
                StateOpening.describe(failure));
        LOG.debug("Lease {}: the cause", lease.name(), failure);
    }
}
