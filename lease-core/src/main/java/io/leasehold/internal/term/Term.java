package io.leasehold.internal.term;

import io.leasehold.LeaseSettings;
import io.leasehold.SurrenderReason;
import io.leasehold.internal.LeaseClock;
import io.leasehold.internal.LeaseClock.Moment;
import io.leasehold.internal.RunningCalls;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One term and its two time limits. Thread-safe and lock-free.
 *
 * <p>The <em>deadline</em> is the start of the last confirmed write plus the ttl, less the margin for clock drift. The term
 * ends there. The <em>drain point</em> is one drain timeout earlier, and the work has to begin stopping there.
 *
 * <p>A term <em>surrenders</em> when it leaves its first stage. It either <em>drains</em>, which means that it stays valid while
 * its work stops, or it ends at once. So {@link #isHeld()} is true in the stages HELD and DRAINING.
 *
 * <p>If no other process can claim the lease, the term is <em>uncontested</em>. In the stage HELD, it then reaches neither limit.
 *
 * <p>The stage and the last confirmation are one atomic value, so a late renewal can't revive a term that has ended.
 */
public final class Term implements StateOwner {
    private enum Stage {
        HELD,
        /** Still valid, but the work has to stop. */
        DRAINING,
        ENDED
    }

    /** {@code surrendered} and {@code reason} are set when the term leaves the stage HELD. */
    private record TermStatus(
            Stage stage,
            Moment confirmed,
            @Nullable Moment surrendered,
            @Nullable SurrenderReason reason) {}

    private static final int TTLS_BETWEEN_OFFERS = 30;

    private final LeaseSettings settings;
    private final String holder;
    private final long epoch;
    private final LeaseClock clock;
    private final long validNs;
    private final long untilDrainPointNs;
    private final BooleanSupplier uncontested;
    private final Runnable onSurrender;
    private final AtomicReference<TermStatus> status;
    private final CompletableFuture<Void> surrendering = new CompletableFuture<>();
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private final AtomicReference<@Nullable Moment> handOverBegun = new AtomicReference<>();
    private volatile Consumer<SurrenderReason> beforeDrain = this::drain;
    private volatile Duration drainLimit;
    private final AtomicReference<Duration> drainCap = new AtomicReference<>(ChronoUnit.FOREVER.getDuration());
    private volatile @Nullable RunningCalls work;
    private volatile boolean alone;
    private volatile boolean replacing;
    private volatile @Nullable SurrenderReason offeredFor;
    private volatile @Nullable Moment offersPaused;

    /** Creates a term that other processes may contest. */
    public Term(
            LeaseSettings settings, String holder, long epoch, Moment claimed, LeaseClock clock, Runnable onSurrender) {
        this(settings, holder, epoch, claimed, clock, () -> false, onSurrender);
    }

    /**
     * @param claimed the time before the claim was written
     * @param uncontested whether no other process can claim the lease; must not block
     * @param onSurrender called once, by the thread that moves the term out of HELD. It must not block or throw. It only speeds
     *     things up: {@link #reason()} gives the same information at any time
     */
    public Term(
            LeaseSettings settings,
            String holder,
            long epoch,
            Moment claimed,
            LeaseClock clock,
            BooleanSupplier uncontested,
            Runnable onSurrender) {
        this.settings = settings;
        this.holder = holder;
        this.epoch = epoch;
        this.clock = clock;
        this.validNs = settings.ttl().minus(settings.margin()).toNanos();
        this.untilDrainPointNs = validNs - settings.drainTimeout().toNanos();
        this.uncontested = uncontested;
        this.onSurrender = onSurrender;
        this.drainLimit = settings.stepDownTimeout();
        this.status = new AtomicReference<>(new TermStatus(Stage.HELD, claimed, null, null));
    }

    public String leaseName() {
        return settings.name();
    }

    @Override
    public String holder() {
        return holder;
    }

    @Override
    public long epoch() {
        return epoch;
    }

    @Override
    public LeaseSettings settings() {
        return settings;
    }

    @Override
    public LeaseClock clock() {
        return clock;
    }

    /** True until the term ends, also while it drains. The first caller after the deadline ends the term. */
    @Override
    public boolean isHeld() {
        for (; ; ) {
            TermStatus current = status();
            if (current.stage == Stage.ENDED) {
                return false;
            }
            if (elapsedNs(current) < validNs) {
                return true;
            }
            if (transition(current, Stage.ENDED, SurrenderReason.EXPIRED)) {
                return false;
            }
        }
    }

    /** Whether the term is draining or has ended. */
    @Override
    public boolean isSurrendering() {
        return !isHeld() || status().stage != Stage.HELD;
    }

    public boolean isDraining() {
        return status().stage == Stage.DRAINING;
    }

    /** Why the term left the stage HELD; null before then. */
    public @Nullable SurrenderReason reason() {
        return status().reason;
    }

    /** Moves the deadline for a confirmed renewal that began at the given time. Returns false if the term has ended. */
    public boolean confirm(Moment begun) {
        for (; ; ) {
            TermStatus current = status();
            if (!isHeld()) {
                return false;
            }
            TermStatus next = new TermStatus(current.stage, begun, current.surrendered, current.reason);
            if (status.compareAndSet(current, next)) {
                return true;
            }
        }
    }

    /** Moves the deadline of an uncontested term past a freeze of the process. To be called before the deadline applies again. */
    public void skipFreeze() {
        TermStatus current = status();
        if (isUncontested(current) && clock.elapsedNsSince(current.confirmed) > renewIntervalNs()) {
            confirm(clock.now());
        }
    }

    /** Asks the work to stop, while the lease stays valid. Returns false if the term was already draining or over. */
    @Override
    public boolean drain(SurrenderReason reason) {
        skipFreeze();
        return isHeld() && transitionFrom(Stage.HELD, Stage.DRAINING, reason);
    }

    /** Begins an orderly hand-over: a close or a step-down. The term drains at once, unless {@link #deferDrain} was called. */
    public void handOver(SurrenderReason reason) {
        if (!isSurrendering()) {
            handOverBegun.compareAndSet(null, clock.now());
            beforeDrain.accept(reason);
        }
    }

    /**
     * Keeps the term in the stage HELD during the first part of a hand-over. Any other cause still drains or ends it at once.
     *
     * @param wait called by each {@link #handOver}. It must not block, and has to drain the term within the {@link #drainLimit()}
     */
    public void deferDrain(Consumer<SurrenderReason> wait) {
        beforeDrain = wait;
    }

    /** Whether an orderly hand-over has begun, or the term has surrendered. */
    public boolean isHandingOver() {
        return handOverBegun.get() != null || isSurrendering();
    }

    /** The time since the first {@link #handOver}; zero before then. */
    public Duration sinceHandOverBegan() {
        Moment begun = handOverBegun.get();
        return Duration.ofNanos(begun == null ? 0 : clock.elapsedNsSince(begun));
    }

    /**
     * Drains the term because part of its work keeps failing. Unlike a step-down, it leaves the lease to other instances for only
     * two renew intervals. Returns false if the term was already draining or over, or if offers are paused.
     */
    public boolean offer() {
        return offer(SurrenderReason.LISTENER_FAILED);
    }

    @Override
    public void commitsKeepFailing() {
        offer(SurrenderReason.STATE_UNAVAILABLE);
    }

    private boolean offer(SurrenderReason reason) {
        if (isSurrendering() || areOffersPaused()) {
            return false;
        }
        // Set first, because the release may follow before drain() returns.
        offeredFor = reason;
        return drain(reason);
    }

    /** Keeps the lease for a long time, because a change of leader hasn't helped. */
    public void pauseOffers() {
        offersPaused = clock.now();
    }

    /** Pauses the offers for good, because there is no other instance. */
    public void setAlone() {
        alone = true;
    }

    public boolean isAlone() {
        return alone;
    }

    public boolean areOffersPaused() {
        Moment since = offersPaused;
        return alone
                || (since != null
                        && clock.elapsedNsSince(since) / TTLS_BETWEEN_OFFERS
                                < settings.ttl().toNanos());
    }

    public boolean wasOffered() {
        return offeredFor != null && offeredFor == reason();
    }

    /** Runs a replacement of the state. It drains the term with the same reason as an edit does, but it is planned. */
    public void runReplacement(Runnable replacement) {
        if (!isSurrendering()) {
            replacing = true;
        }
        try {
            replacement.run();
        } finally {
            if (!isSurrendering()) {
                replacing = false;
            }
        }
    }

    /** Sets the limit of a stop. It is the step-down timeout at first. */
    public void limitDrain(Duration limit) {
        drainLimit = limit;
    }

    /** Sets an operator's limit of a stop. A later shutdown doesn't lengthen it. */
    public void capDrain(Duration cap) {
        drainCap.accumulateAndGet(cap, Term::shorter);
    }

    private static Duration shorter(Duration first, Duration second) {
        return first.compareTo(second) <= 0 ? first : second;
    }

    /** For how long the lease is renewed while the work stops, counted from the hand-over or else the surrender. */
    public Duration drainLimit() {
        return shorter(drainLimit, Objects.requireNonNull(drainCap.get()));
    }

    /** Lets a stop that a store has forced end before its limit if these calls hang. Other work counts as healthy. */
    public void watch(RunningCalls calls) {
        work = calls;
    }

    /** Calls that begin after the drain timeout don't keep the lease for one that hangs, because they may never cease. */
    private boolean isStuck() {
        RunningCalls calls = work;
        Moment since = status().surrendered;
        if (calls == null || since == null || !drainTimeoutPassed()) {
            return false;
        }
        return calls.isEmpty()
                ? surrenderedFor(calls.limit())
                : calls.allHang(
                        clock.elapsedNsSince(since) - settings.drainTimeout().toNanos());
    }

    /** The work may then hang in a connection to the same server, while another instance could do it. */
    private boolean wasForcedByAStore() {
        SurrenderReason reason = reason();
        return reason == SurrenderReason.UNCONFIRMED
                || reason == SurrenderReason.COMMIT_UNKNOWN
                || (reason == SurrenderReason.STATE_CHANGED && !replacing)
                || (reason == SurrenderReason.STATE_UNAVAILABLE && !wasOffered());
    }

    /** Completes when the term leaves the stage HELD. Only to be waited for, because the timer may be the thread that completes it. */
    public CompletableFuture<Void> whenSurrendering() {
        return surrendering;
    }

    /** Like {@link #whenSurrendering()}, for the end of the term. */
    @Override
    public CompletableFuture<Void> whenEnded() {
        return ended;
    }

    /** Ends the term at once. Returns false if it had already ended. */
    @Override
    public boolean end(SurrenderReason reason) {
        return transitionFrom(Stage.HELD, Stage.ENDED, reason) || transitionFrom(Stage.DRAINING, Stage.ENDED, reason);
    }

    /** Drains the term at the drain point and ends it at the deadline. Returns the nanoseconds until the next of the two. */
    public long enforceDeadline() {
        if (!isHeld()) {
            return Long.MAX_VALUE;
        }
        long elapsed = elapsedNs(status());
        if (elapsed >= untilDrainPointNs) {
            drain(SurrenderReason.UNCONFIRMED);
            return Math.max(0, validNs - elapsed);
        }
        return untilDrainPointNs - elapsed;
    }

    /** The time until the deadline; zero once the term has ended. */
    @Override
    public Duration remaining() {
        TermStatus current = status();
        return current.stage == Stage.ENDED
                ? Duration.ZERO
                : Duration.ofNanos(Math.max(0, validNs - elapsedNs(current)));
    }

    /** The time until the deadline, even if the term has ended early; negative after the deadline. */
    @Override
    public long untilDeadlineNs() {
        return validNs - elapsedNs(status());
    }

    /** Whether the term surrendered at least a drain timeout ago. */
    public boolean drainTimeoutPassed() {
        return surrenderedFor(settings.drainTimeout());
    }

    /** Whether the renewals have ended, even if the work is still running. See {@link #drainLimit()} and {@link #watch}. */
    public boolean drainLimitPassed() {
        return surrenderedFor(drainLimit())
                || sinceHandOverBegan().compareTo(drainLimit()) > 0
                || (wasForcedByAStore() && isStuck());
    }

    private boolean surrenderedFor(Duration time) {
        Moment since = status().surrendered;
        return since != null && clock.elapsedNsSince(since) >= time.toNanos();
    }

    @Override
    public Moment lastConfirmed() {
        return status().confirmed;
    }

    /** The time from the last confirmation to the surrender, or to now. */
    public long unconfirmedNs() {
        TermStatus current = status();
        Moment at = current.surrendered != null ? current.surrendered : clock.now();
        return at.since(current.confirmed);
    }

    @Override
    public String toString() {
        return "lease " + leaseName() + ", epoch " + epoch + ", holder " + holder + ", " + status().stage;
    }

    private TermStatus status() {
        return Objects.requireNonNull(status.get());
    }

    private boolean transitionFrom(Stage from, Stage to, SurrenderReason reason) {
        for (; ; ) {
            TermStatus current = status();
            if (current.stage != from) {
                return false;
            }
            if (transition(current, to, reason)) {
                return true;
            }
        }
    }

    /** The only method that changes the stage. The first reason is kept. */
    private boolean transition(TermStatus current, Stage to, SurrenderReason reason) {
        SurrenderReason kept = current.reason != null ? current.reason : reason;
        Moment since = current.surrendered != null ? current.surrendered : clock.now();
        if (!status.compareAndSet(current, new TermStatus(to, current.confirmed, since, kept))) {
            return false;
        }
        if (current.stage == Stage.HELD) {
            onSurrender.run();
            surrendering.complete(null);
        }
        if (to == Stage.ENDED) {
            ended.complete(null);
        }
        return true;
    }

    private boolean isUncontested(TermStatus at) {
        return at.stage == Stage.HELD && uncontested.getAsBoolean();
    }

    private long renewIntervalNs() {
        return settings.renewInterval().toNanos();
    }

    private long elapsedNs(TermStatus at) {
        if (isUncontested(at)) {
            return Math.min(clock.elapsedNsSince(at.confirmed), renewIntervalNs());
        }
        return clock.elapsedNsSince(at.confirmed);
    }
}
