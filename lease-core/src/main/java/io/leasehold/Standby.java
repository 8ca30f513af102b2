package io.leasehold;

import io.leasehold.LeaseClock.Moment;
import io.leasehold.LeaseObserver.Observed;
import io.leasehold.LeaseObserver.Operation;
import io.leasehold.LeaseObserver.Outcome;
import io.leasehold.state.StateHead;
import io.leasehold.state.StateStore;
import io.leasehold.state.StateStoreException;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseRecord.Term;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStoreException;
import io.leasehold.store.StateVersion;
import io.leasehold.store.WriteOutcome;
import java.time.Duration;
import java.time.Instant;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Watches the lease and claims it when it may. A standby never guesses: what it cannot read it waits for, and no
 * claim depends on the holder's clock, except after the very first look. Used by one thread at a time.
 */
final class Standby {
    private static final Logger LOG = LoggerFactory.getLogger(Standby.class);

    private final LeaseContext context;
    private final CrashWatch crashes;
    private final ClockWatch clocks;
    private final StateOpening opening;
    private final String name;
    private @Nullable LeaseSnapshot seen;
    private long seenAtNs;

    /** When this process could have claimed the lease as it is, and let others go first; null if it couldn't, or didn't. */
    private @Nullable Long leftToOthersAtNs;

    /** The highest epoch known of before the lease was seen as it is. */
    private long highestKnown;

    /** The epoch in the lease when it was told that it is lower than one that is known. */
    private long gapToldAt = -1;

    /** The term whose leader was named in the log. */
    private long toldOf;

    private boolean sawChange;
    private boolean knowsState;
    private @Nullable Moment restingSince;
    private volatile @Nullable String headFailure;

    /** Whether the lease that was seen last has run out, or its holder's process has ended. */
    private volatile boolean leaderIsGone;

    Standby(LeaseContext context, CrashWatch crashes, StateOpening.Leading leading) {
        this.context = context;
        this.crashes = crashes;
        this.clocks = new ClockWatch(context.settings(), context.clock());
        this.opening = new StateOpening(context, leading);
        this.name = context.settings().name();
    }

    /** Looks once, and goes on with a claim; returns nanoseconds until the next look. */
    long step() throws LeaseStoreException {
        if (opening.isPending()) {
            return opening.step();
        }
        boolean firstLook = seen == null && context.memory().highestEpoch() == 0;
        if (seen == null) {
            StateHead head = headIfReadable();
            highestKnown = head == null ? 0 : head.epoch();
        }
        Moment asked = context.clock().now();
        LeaseSnapshot found = context.store().read();
        context.memory().requirePlausible(found, context.store().location());
        if (!isRecognized(found)) {
            context.store().initialize();
            return 0;
        }
        observe(found);
        clocks.saw(found, asked);
        rememberState(found);
        boolean atOnce = isFree(found) || crashes.hasEnded(found) || (firstLook && expiredLongAgo(found, asked));
        long dueInNs = dueInNs(found, asked, false);
        leaderIsGone = atOnce || dueInNs <= 0;
        if (context.memory().letsOthersGoFirst()) {
            if (atOnce && leftToOthersAtNs == null) {
                leftToOthersAtNs = asked.monotonicNs();
            }
            dueInNs = context.renewIntervalNs()
                    + (leftToOthersAtNs == null ? dueInNs : leftToOthersAtNs - asked.monotonicNs());
            atOnce = false;
        } else if (leftToOthersAtNs != null) {
            atOnce = true;
        }
        if (isResting() || (dueInNs > 0 && !atOnce)) {
            return nextLookNs(dueInNs);
        }
        StateHead head = head();
        long floor = head.epoch();
        if (floor > highestKnown) {
            // A term came since, and may have been lost again: however the lease looks, it has changed.
            context.memory().sawEpoch(floor);
            seen = null;
            return 0;
        }
        boolean doubtful = found.epoch() < Math.max(floor, context.memory().highestEpoch());
        long doubtDueInNs = doubtful ? dueInNs(found, asked, true) : 0;
        if (doubtDueInNs > 0) {
            return nextLookNs(doubtDueInNs);
        }
        return claim(found, floor, newestState(found, head));
    }

    /**
     * The state that a term would begin with, where it is no older than the one that the lease names. If both are gone, they
     * look like new ones, except to a process that saw them before.
     */
    private StateVersion newestState(LeaseSnapshot found, StateHead head) {
        StateVersion named = context.memory().newestState();
        StateStore states = context.stateStore();
        if (states == null) {
            return named;
        }
        if (found.epoch() == 0 && head.equals(StateHead.NONE)) {
            return StateVersion.NONE;
        }
        if (!head.newest().equals(StateVersion.NONE) && states.transactionalDataSource() != null) {
            // A database that has lost its last checkpoints has also lost the work that was committed with them.
            return head.newest();
        }
        if (head.newest().compareTo(named) < 0) {
            headFailure = "The state at " + states.location() + " was lost, or is an old one: it "
                    + (head.newest().equals(StateVersion.NONE) ? "is empty" : "ends with write " + head.newest())
                    + ", and the last leader knew of write " + named
                    + ". Nobody leads until it is restored. To begin with"
                    + " what is there instead, empty the field 'state' of the newest term in the lease at "
                    + context.store().location() + ".";
            throw new StateStoreException(headFailure);
        }
        return head.newest();
    }

    /** Throws what would prevent a claim of the free lease. Writes nothing. */
    void check() throws LeaseStoreException {
        LeaseSnapshot current = context.store().read();
        context.memory().requirePlausible(current, context.store().location());
        if (isRecognized(current)) {
            context.memory().saw(current);
            StateVersion unused = newestState(current, head());
        }
    }

    /** Starts to observe from scratch after a term; a process that stepped down lets others go first for a ttl. */
    void reset(boolean rest) {
        seen = null;
        sawChange = false;
        restingSince =
                rest && !context.memory().letsOthersGoFirst() ? context.clock().now() : null;
    }

    /** Leaves a claim that waits for its state, because this process contends no more. */
    void abandonClaim() {
        opening.abandon();
    }

    @Nullable
    LeaseSnapshot seen() {
        return seen;
    }

    /** Whether nobody leads by what was seen last. */
    boolean leaderIsGone() {
        return leaderIsGone;
    }

    /** Why the state cannot be read or opened at present. */
    @Nullable
    String stateFailure() {
        String failure = opening.failure();
        return failure != null ? failure : headFailure;
    }

    /** A change is dated after the read that showed it. */
    private void observe(LeaseSnapshot found) {
        if (seen == null || !found.unchangedFrom(seen)) {
            seenAtNs = context.clock().nanoTime();
            sawChange = seen != null;
            leftToOthersAtNs = null;
        }
        LeaseRecord before = seen == null ? null : seen.record();
        LeaseRecord record = found.record();
        seen = found;
        crashes.watch(found, seenAtNs);
        highestKnown = Math.max(highestKnown, found.epoch());
        context.memory().saw(found);
        if (before != null && record != null && record.sameClaim(before) && record.sequence() > before.sequence()) {
            context.memory().sawRenewal(record);
        }
        if (othersLead(found)) {
            tellWhoLeads(found);
            opening.forgetFailure();
            restingSince = null;
        }
    }

    private void tellWhoLeads(LeaseSnapshot found) {
        LeaseRecord record = found.record();
        if (record != null && !record.released() && toldOf != found.epoch()) {
            toldOf = found.epoch();
            context.log().info("Lease {}: on standby, {} leads with epoch {}", name, record.holder(), found.epoch());
            warnOfAnotherApplication(TermHistory.application(record.terms()));
        }
    }

    private void warnOfAnotherApplication(String leading) {
        String own = context.settings().application();
        if (!own.isEmpty() && !leading.isEmpty() && !leading.equals(own)) {
            LOG.warn(
                    "Lease {}: it is held by another application, {}. This application, {}, can't lead until it is"
                            + " released. Use another lease name for each application (lease.name)",
                    name,
                    leading,
                    own);
        }
    }

    /**
     * Whoever leads has opened the state: from now on this process knows an emptied or unmounted one, and refuses it. A
     * state that could not be read is read again, because this process counts as no standby until that succeeds.
     */
    private void rememberState(LeaseSnapshot found) {
        if ((!knowsState || headFailure != null) && context.stateStore() != null && othersLead(found)) {
            StateHead unused = headIfReadable();
        }
    }

    private boolean othersLead(LeaseSnapshot found) {
        LeaseRecord record = found.record();
        return record != null && record.sequence() > 0 && !record.holder().equals(context.holder());
    }

    /** Nanoseconds until the lease has been seen unchanged for long enough, judged by the time before the read. */
    private long dueInNs(LeaseSnapshot found, Moment asked, boolean doubtful) {
        Duration wait =
                found.record() != null ? found.record().ttl() : context.memory().longestTtl();
        if (doubtful && wait.compareTo(context.memory().longestTtl()) < 0) {
            wait = context.memory().longestTtl();
        }
        return wait.toNanos() - (asked.monotonicNs() - seenAtNs);
    }

    private long nextLookNs(long dueInNs) {
        return dueInNs > 0 ? Math.min(dueInNs, context.renewIntervalNs()) : context.renewIntervalNs();
    }

    private static boolean isFree(LeaseSnapshot found) {
        return found.epoch() == 0 || (found.record() != null && found.record().released());
    }

    /** A bare claim never counts: its claimant may not have looked for its predecessor yet. */
    private boolean expiredLongAgo(LeaseSnapshot found, Moment asked) {
        LeaseRecord record = found.record();
        Instant longAgo =
                Instant.ofEpochMilli(asked.wallMs()).minus(context.settings().maxClockSkew());
        return record != null && record.sequence() > 0 && record.expiresAt().isBefore(longAgo);
    }

    private boolean isResting() {
        if (restingSince != null
                && context.clock().nanoTime() - restingSince.monotonicNs()
                        >= context.settings().ttl().toNanos()) {
            restingSince = null;
        }
        return restingSince != null || !context.resting().isZero();
    }

    /**
     * Whether this is the lease that this process, or its state store, remembers. False for an entirely new one, which
     * nobody remembers; anything else is refused.
     */
    private boolean isRecognized(LeaseSnapshot found) throws LeaseStoreException {
        LeaseMemory memory = context.memory();
        String location = context.store().location();
        if (memory.leaseId() == null) {
            String remembered = head().leaseId();
            if (remembered != null) {
                memory.recognize(remembered, location);
            } else if (found.leaseId() == null) {
                return false;
            }
        }
        memory.recognize(found.leaseId(), location);
        return true;
    }

    /** What the state remembers, to watch the lease by; a claim has to know it, and asks again. */
    private @Nullable StateHead headIfReadable() {
        try {
            return head();
        } catch (RuntimeException e) {
            LOG.debug("Lease {}: the state cannot be read yet; it is read again before a claim", name, e);
            return null;
        }
    }

    private StateHead head() {
        StateStore states = context.stateStore();
        if (states == null) {
            return StateHead.NONE;
        }
        try {
            StateHead head = states.head();
            knowsState |= head.leaseId() != null;
            headFailure = null;
            return head;
        } catch (RuntimeException e) {
            headFailure = StateOpening.describe(e);
            throw e;
        }
    }

    private long claim(LeaseSnapshot found, long floor, StateVersion state) throws LeaseStoreException {
        long highest = Math.max(Math.max(found.epoch(), floor), context.memory().highestEpoch());
        if (found.epoch() < highest && gapToldAt != found.epoch()) {
            gapToldAt = found.epoch();
            LOG.warn(
                    "Lease {}: {} shows epoch {}, but epoch {} was seen before or is remembered by the state store;"
                            + " the next epoch is {}",
                    name,
                    context.store().location(),
                    found.epoch(),
                    highest,
                    highest + 1);
        }
        Duration ttl = claimTtl(found);
        Moment begun = context.clock().now();
        Instant now = Instant.ofEpochMilli(begun.wallMs());
        LeaseRecord record = new LeaseRecord(
                context.holder(),
                HolderIds.newClaim(),
                highest + 1,
                0,
                ttl,
                now.plus(ttl),
                false,
                state,
                crashes.ownProcess(),
                TermHistory.begin(
                        found.record(),
                        crashes.hasEnded(found) ? CrashWatch.PROCESS_ENDED : "went silent",
                        new Term(context.holder(), highest + 1, now, null, ""),
                        context.settings().application()));
        Observed observation = context.observers().begin(Operation.ACQUIRE, name, context.holder(), record.epoch());
        if (!write(found, record, observation)) {
            return context.retryNs();
        }
        if (state.compareTo(context.memory().newestState()) < 0) {
            logLostWrites(record);
        }
        opening.begin(new StateOpening.Claim(record, found, begun, predecessorSeenAtNs(found)), observation);
        return opening.step();
    }

    private void logLostWrites(LeaseRecord claim) {
        if (claim.state().equals(StateVersion.NONE)) {
            LOG.error(
                    "Lease {}: the lease at {} and its state were both lost. Epoch {} begins without checkpoints",
                    name,
                    context.store().location(),
                    claim.epoch());
        } else {
            LOG.warn(
                    "Lease {}: the database has lost its last writes. Epoch {} resumes at write {} of the state, not at {}",
                    name,
                    claim.epoch(),
                    claim.state(),
                    context.memory().newestState());
        }
    }

    private boolean write(LeaseSnapshot found, LeaseRecord record, Observed observation) throws LeaseStoreException {
        LeaseObserver.Scope scope = observation.enter();
        WriteOutcome outcome;
        try {
            outcome = context.store().replace(found, record);
            context.memory().sawEpoch(record.epoch());
        } catch (LeaseStoreException | RuntimeException | Error e) {
            observation.end(Outcome.FAILED, e);
            throw e;
        } finally {
            scope.close();
        }
        if (outcome != WriteOutcome.CONFIRMED) {
            LOG.debug("Lease {}: claim of epoch {} given up, {}", name, record.epoch(), outcome);
            observation.end(Outcome.LOST, null);
        }
        return outcome == WriteOutcome.CONFIRMED;
    }

    /** When the last change of another's lease was seen; empty where only its remains were. */
    private OptionalLong predecessorSeenAtNs(LeaseSnapshot found) {
        LeaseRecord record = found.record();
        return sawChange && record != null && !record.holder().equals(context.holder())
                ? OptionalLong.of(seenAtNs)
                : OptionalLong.empty();
    }

    /** The larger of the own ttl and the predecessor's: it may still be inside its term by its own clock. */
    private Duration claimTtl(LeaseSnapshot found) {
        LeaseRecord before = found.record();
        if (before == null) {
            return context.memory().longestTtl();
        }
        Duration own = context.settings().ttl();
        return before.ttl().compareTo(own) > 0 ? before.ttl() : own;
    }
}
