package io.leasehold;

import io.leasehold.LeaseClock.Moment;
import io.leasehold.LeaseObserver.Observed;
import io.leasehold.LeaseObserver.Operation;
import io.leasehold.LeaseObserver.Outcome;
import io.leasehold.LeaseObserver.Scope;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStoreException;
import io.leasehold.store.PreparedWrite;
import io.leasehold.store.PreparedWrite.Finding;
import io.leasehold.store.StateVersion;
import io.leasehold.store.WriteOutcome;
import java.time.Duration;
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
    private final RenewalReport renewal;
    private LeaseRecord record;
    /** When the next renewal is due, or the next attempt to release. */
    private long nextWriteAtNs;

    /** Until when a release that fails is repeated: not for long, because a process that shuts down waits for it. */
    private long releaseUntilNs;

    private boolean releasing;
    private @Nullable Exception releaseFailure;
    private long lastVerification;

    /** Whether the next read is the verify read, because the last one did not find the leader's record. */
    private boolean verifying;

    Holding(LeaseContext context, Lease lease, StateOpening.Claim claim, Ending ending) {
        this.context = context;
        this.lease = lease;
        this.term =
                new ListenerCalls.Term(lease, context.observers().begin(Operation.START, lease), () -> started(claim));
        this.renewal = new RenewalReport(context, lease);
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
        if (reason == null) {
            return;
        }
        boolean first = reported.compareAndSet(false, true);
        if (!lease.isDraining() || (first && reason == SurrenderReason.UNCONFIRMED)) {
            renewal.timedOut();
        }
        if (!first) {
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
        if (state.replacement().writesBeforeRelease()) {
            return false;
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
        boolean verifyRead = verifying;
        verifying = false;
        if (!verifyRead) {
            TermState state = lease.termState();
            if (state != null) {
                state.writer().verify();
            }
            renewal.begin();
        }
        Scope scope = renewal.enter();
        try {
            return readAndWrite(verifyRead);
        } catch (LeaseStoreException | RuntimeException e) {
            renewal.failed(e);
            return backOff(e);
        } finally {
            scope.close();
            if (!verifying) {
                renewal.end();
            }
        }
    }

    private long readAndWrite(boolean verifyRead) throws LeaseStoreException {
        Moment begun = context.clock().now();
        PreparedWrite read = context.store().prepare(predecessor, record).orElse(null);
        if (read == null) {
            return written(context.store().replace(predecessor, nextRecord(begun)), begun, null);
        }
        // The read may have taken any time, and a successor may lead by now.
        if (!lease.isHeld()) {
            renewal.note(Outcome.EXPIRED, read.failure());
            return ended();
        }
        if (!verifyRead && isInconclusive(read)) {
            renewal.note(Outcome.FAILED, read.failure());
            return verifyLater(read);
        }
        return written(read.write(nextRecord(begun)), begun, read.failure());
    }

    private static boolean isInconclusive(PreparedWrite read) {
        return read.finding() == Finding.UNREADABLE || read.finding() == Finding.NONE;
    }

    private long verifyLater(PreparedWrite read) {
        LOG.debug("Lease {}: epoch {} was not read; reading again", lease.name(), lease.epoch(), read.failure());
        nextWriteAtNs = context.clock().nanoTime() + context.retryNs();
        verifying = true;
        return 0;
    }

    private LeaseRecord nextRecord(Moment begun) {
        Duration ttl = context.settings().ttl();
        record = record.renewed(
                        record.sequence() + 1,
                        ttl,
                        Instant.ofEpochMilli(begun.wallMs()).plus(ttl))
                .withState(newestState());
        return record;
    }

    private long written(WriteOutcome outcome, Moment begun, @Nullable LeaseStoreException readFailure) {
        nextWriteAtNs = begun.monotonicNs() + context.renewIntervalNs();
        switch (outcome) {
            case CONFIRMED -> {
                renewal.note(Outcome.EXPIRED, null);
                if (lease.confirm(begun)) {
                    renewal.confirmed();
                    context.memory().lookSucceeded();
                }
            }
            case UNVERIFIED -> {
                LeaseStoreException failure = readFailure != null
                        ? readFailure
                        : new LeaseStoreException("A renewal was written to "
                                + context.store().location() + ", but reading it back failed, or didn't show it");
                renewal.unverified(failure);
                return backOff(failure);
            }
            case SUPERSEDED -> {
                LOG.debug("Lease {}: epoch {} superseded", lease.name(), lease.epoch());
                renewal.superseded(readFailure != null);
                lease.end(SurrenderReason.SUPERSEDED);
                return ended();
            }
        }
        return 0;
    }

    private long backOff(Exception failure) {
        context.memory().lookFailed(failure);
        long waitNs = context.memory().backOffNs(context.retryNs(), context.renewIntervalNs());
        // However long the store asks for, a holder cannot wait longer.
        nextWriteAtNs = context.clock().nanoTime() + Math.min(waitNs, context.renewIntervalNs());
        return 0;
    }

    /** Gives up a renewal that waits for its verify read. */
    private void abandonRenewal() {
        if (verifying && !releasing) {
            verifying = false;
            renewal.end();
        }
    }

    /** The term is over: nothing is written any more. The work may go on stopping until the deadline. */
    private long ended() {
        abandonRenewal();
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
        abandonRenewal();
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
                PreparedWrite read =
                        context.store().prepare(predecessor, record).orElse(null);
                if (read != null && lease.untilDeadlineNs() <= 0) {
                    releaseFailure = new LeaseStoreException(
                            "The deadline passed while " + context.store().location() + " was read", read.failure());
                    return released(reason, outcome);
                }
                if (read != null && !verifying && isInconclusive(read)) {
                    releaseFailure = read.failure();
                    return verifyLater(read);
                }
                WriteOutcome written = read == null ? context.store().replace(predecessor, record) : read.write(record);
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
        return released(reason, outcome);
    }

    private long released(SurrenderReason reason, Outcome outcome) {
        if (releaseFailure != null) {
            LOG.warn(
                    "Lease {}: epoch {} may not have been released; other instances take over after the ttl",
                    lease.name(),
                    lease.epoch(),
                    releaseFailure);
        }
        boolean rest = reason == SurrenderReason.STEPPED_DOWN
                || reason == SurrenderReason.LISTENER_FAILED
                || reason == SurrenderReason.STATE_UNAVAILABLE;
        standBy(rest, outcome, releaseFailure);
        return 0;
    }
}
