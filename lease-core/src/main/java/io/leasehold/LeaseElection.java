package io.leasehold;

import io.leasehold.LeaseClock.Moment;
import io.leasehold.LeaseStatus.Phase;
import io.leasehold.state.StateFenceException;
import io.leasehold.state.StateSession;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStoreException;
import java.time.Duration;
import java.time.Instant;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The election of one contender, from a start to a close: the state machine whose states are {@link Phase}. It has no
 * thread, no sleep and no timer of its own: a runner, or a test, calls {@link #step()} from one thread at a time when it is
 * due, and {@link #enforce()} from any thread.
 */
final class LeaseElection {
    /** The delay of a step that never has to come. */
    static final long NEVER = Long.MAX_VALUE;

    private static final Logger LOG = LoggerFactory.getLogger(LeaseElection.class);

    private final LeaseContext context;
    private final String name;
    private final Runnable wake;
    private final CrashWatch crashes;
    private final Standby standby;
    private volatile @Nullable Holding holding;
    private volatile @Nullable LeaseRecord lastSeen;
    private volatile boolean closing;
    private volatile boolean closed;
    private boolean warned;

    /**
     * An election that has not looked at the lease yet.
     *
     * @param wake asks for a step as soon as possible; returns at once
     */
    LeaseElection(LeaseContext context, Runnable wake) {
        this.context = context;
        this.name = context.settings().name();
        this.wake = wake;
        this.crashes = new CrashWatch(context, wake);
        this.standby = new Standby(context, crashes, this::lead);
    }

    /** Does what is due; returns nanoseconds until the next step, or {@link #NEVER}. */
    long step() {
        long nextInNs = switch (phase()) {
            case STANDBY -> closing ? finish() : standBy();
            case HOLDING, DRAINING -> held().step();
            case CLOSED -> NEVER;
        };
        bringInLine();
        return nextInNs;
    }

    /**
     * Applies the drain point and the deadline, tells whoever has not been told, and keeps an eye on another leader's process;
     * returns nanoseconds until that has to be done again, or NEVER.
     */
    long enforce() {
        Holding now = holding;
        long nextInNs = now == null ? NEVER : now.lease().enforce();
        bringInLine();
        if (now == null) {
            nextInNs = crashes.keep();
        }
        return context.listeners().areIdle() ? nextInNs : Math.min(nextInNs, context.retryNs());
    }

    /** What was told follows from the term, so that a call which was lost is made up for by the next step or tick. */
    private void bringInLine() {
        Holding now = holding;
        context.listeners()
                .bringInLine(
                        now == null ? null : now.term(), context.begins(), context.workers(), this::listenerReturned);
        if (now != null) {
            now.reportSurrender();
        }
    }

    private void listenerReturned() {
        tellWhoeverCanBeTold();
        if (phase() != Phase.HOLDING) {
            wake.run();
        }
    }

    /** Called by whoever ended the term: a step, a timer, a commit, or anyone who found the deadline passed. */
    private void surrendered() {
        tellWhoeverCanBeTold();
        wake.run();
    }

    private void tellWhoeverCanBeTold() {
        try {
            bringInLine();
        } catch (Throwable e) {
            LeaseThreads.report("Not everybody could be told of a term's begin or end; that is made up for", e);
        }
    }

    Phase phase() {
        Holding now = holding;
        if (now != null) {
            return now.lease().isSurrendering() ? Phase.DRAINING : Phase.HOLDING;
        }
        return closed ? Phase.CLOSED : Phase.STANDBY;
    }

    /** The current term; null on a standby. */
    @Nullable
    Lease lease() {
        Holding now = holding;
        return now == null ? null : now.lease();
    }

    void stepDown() {
        Lease lease = lease();
        if (lease != null) {
            lease.drain(SurrenderReason.STEPPED_DOWN);
        }
    }

    /** Begins to close: surrenders where it holds, and contends no more. */
    void close() {
        closing = true;
        Lease lease = lease();
        if (lease != null) {
            lease.drain(SurrenderReason.CLOSED);
        }
        wake.run();
    }

    /** Whether it was asked to close, or has closed. */
    boolean isClosing() {
        return closing;
    }

    private Holding held() {
        Holding now = holding;
        if (now == null) {
            throw new IllegalStateException("No term to hold");
        }
        return now;
    }

    private long finish() {
        standby.abandonClaim();
        context.counters().resetUnverifiedStreak();
        closed = true;
        return NEVER;
    }

    /** While the work of an earlier term has not returned, this process does not contend. */
    private long standBy() {
        if (!context.listeners().areIdle()) {
            return context.renewIntervalNs();
        }
        try {
            long nextInNs = standby.step();
            if (warned && holding == null) {
                LOG.info("Lease {}: the lease can be read again", name);
            }
            warned = false;
            context.counters().resetUnverifiedStreak();
            context.memory().lookSucceeded();
            return nextInNs;
        } catch (LeaseStoreException | RuntimeException e) {
            context.memory().lookFailed(e);
            if (!warned) {
                LOG.warn(
                        "Lease {}: can't read or claim the lease; staying on standby and retrying. {}",
                        name,
                        StateOpening.describe(e));
                LOG.debug("Lease {}: the cause", name, e);
            }
            warned = true;
            return context.memory().backOffNs(context.retryNs(), context.renewIntervalNs());
        } finally {
            LeaseSnapshot seen = standby.seen();
            if (holding == null) {
                lastSeen = seen == null ? null : seen.record();
            }
        }
    }

    private void lead(StateOpening.Claim claim, @Nullable StateSession session) {
        Lease lease = new Lease(
                context.settings(),
                context.holder(),
                claim.record().epoch(),
                claim.begun(),
                context.clock(),
                this::surrendered,
                session == null ? null : of -> state(of, session));
        lastSeen = claim.record();
        holding = new Holding(context, lease, claim, this::backToStandby);
        context.counters().acquired();
        if (closing) {
            lease.drain(SurrenderReason.CLOSED);
        } else if (!context.resting().isZero()) {
            // It was told so when the claim was under way.
            lease.drain(SurrenderReason.STEPPED_DOWN);
        } else {
            context.log()
                    .info("Lease {}: {} leads with epoch {}{}", name, context.holder(), lease.epoch(), takeover(claim));
        }
    }

    /** What became of the predecessor; empty where there was none. */
    private String takeover(StateOpening.Claim claim) {
        LeaseRecord before = claim.predecessor().record();
        if (before == null) {
            return "";
        }
        if (before.released()) {
            return ", after " + before.holder() + " released the lease";
        }
        if (crashes.hasEnded(claim.predecessor())) {
            return ", after " + before.holder() + ", whose process has ended";
        }
        OptionalLong seenAtNs = claim.predecessorSeenAtNs();
        return ", after " + before.holder() + " went silent"
                + (seenAtNs.isPresent()
                        ? " for " + LeaseClock.seconds(claim.begun().monotonicNs() - seenAtNs.getAsLong())
                        : "");
    }

    private TermState state(Lease lease, StateSession session) {
        Consumer<StateFenceException> onFenced = fence -> fenced(lease, fence);
        StateWriter writer = new StateWriter(
                lease,
                session,
                context.counters(),
                context.observers(),
                context.workers(),
                onFenced,
                () -> verified(lease));
        return new TermState(lease, session, writer, context.transactions(), context.counters());
    }

    private boolean leaderIsKnown() {
        return context.memory().isReachable() && !standby.leaderIsGone();
    }

    private void fenced(Lease lease, StateFenceException fence) {
        if (fence.isForeignChange()) {
            lease.drain(SurrenderReason.STATE_CHANGED);
        } else {
            context.memory().sawEpoch(fence.foundEpoch());
            lease.end(SurrenderReason.FENCED);
        }
        wake.run();
    }

    /** A release waits for this. */
    private void verified(Lease lease) {
        if (lease.isSurrendering()) {
            wake.run();
        }
    }

    private void backToStandby(boolean rest) {
        Holding ended = held();
        lastSeen = ended.record();
        standby.reset(rest);
        holding = null;
        String place = closing ? "left the election" : "on standby";
        ended.afterReport(() -> context.log()
                .info("Lease {}: {} after epoch {}", name, place, ended.lease().epoch()));
    }

    LeaseStatus status() {
        Holding now = holding;
        Lease lease = now == null ? null : now.lease();
        Lease held = lease != null && lease.isHeld() ? lease : null;
        LeaseRecord record = lastSeen;
        Moment confirmed = held != null ? held.lastConfirmed() : null;
        return new LeaseStatus(
                phase(),
                context.holder(),
                lease != null ? lease.epoch() : context.memory().highestEpoch(),
                record == null || record.released() || (now == null && !leaderIsKnown()) ? null : record.holder(),
                lease != null ? lease.remaining() : Duration.ZERO,
                context.resting(),
                confirmed == null ? null : Instant.ofEpochMilli(confirmed.wallMs()),
                confirmed == null
                        ? Duration.ZERO
                        : Duration.ofNanos(Math.max(0, context.clock().elapsedNsSince(confirmed))),
                context.counters().unverifiedRenews(),
                context.counters().unverifiedStreak(),
                context.memory().isReachable(),
                context.memory().lastFailure(),
                held != null ? context.counters().stateFailure() : standby.stateFailure(),
                record == null ? "" : record.terms());
    }
}
