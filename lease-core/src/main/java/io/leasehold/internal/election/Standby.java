package io.leasehold.internal.election;

import io.leasehold.internal.LeaseClock;
import io.leasehold.internal.LeaseClock.Moment;
import io.leasehold.internal.crash.CrashMonitor;
import io.leasehold.internal.json.LeaseContents;
import io.leasehold.internal.term.TermHistory;
import io.leasehold.state.StateHead;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStoreException;
import java.time.Duration;
import java.time.Instant;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls the lease, and decides when it may be claimed. A lease has expired when this process has seen it unchanged for a ttl on
 * its own monotonic clock. No other host's wall clock is trusted. A process needs no such wait after a term of its own has
 * lapsed. Used by one thread at a time.
 */
final class Standby {
    private static final Logger LOG = LoggerFactory.getLogger(Standby.class);

    private final Candidate candidate;
    private final LeaseMemory memory;
    private final LeaseClock clock;
    private final CrashMonitor crashes;
    private final Logger leadershipLog;
    private final StoreValidator stores;

    /** The lease at the last poll, and the time at which it was first seen like that. */
    private @Nullable LeaseSnapshot seen;

    private long seenAtNs;
    private boolean sawChange;

    /** The highest epoch that was known at {@link #seenAtNs}. */
    private long highestKnown;

    /** Since when this process leaves a vacant lease to others; see {@link LeaseMemory#letsOthersGoFirst()}. */
    private @Nullable Long deferredAtNs;

    /** Until when this process leaves the lease to others; null after that, or once another instance has led. */
    private @Nullable Long yieldsUntilNs;

    /** The last record that this process tried to write in a term that has lapsed; null once a later epoch was seen. */
    private @Nullable LeaseRecord ownLastWrite;

    private boolean loggedJoining;
    private long loggedEpoch;
    private volatile boolean leaderIsGone;

    Standby(Candidate candidate, StoreValidator stores, CrashMonitor crashes, Logger leadershipLog) {
        this.candidate = candidate;
        this.memory = candidate.memory();
        this.clock = candidate.clock();
        this.crashes = crashes;
        this.leadershipLog = leadershipLog;
        this.stores = stores;
    }

    /**
     * Reads the lease once. Returns {@link Next.Claimable} or {@link Next.Stay}.
     *
     * @param workHasStopped whether the work of this process's last term has certainly stopped
     */
    Next poll(boolean workHasStopped) throws LeaseStoreException {
        if (seen == null) {
            highestKnown = stores.stateEpochIfReadable();
        }
        Moment beforeRead = clock.now();
        LeaseSnapshot found = stores.readLease();
        if (stores.isNew(found)) {
            candidate.store().initialize();
            return new Next.Stay(0);
        }
        logJoining(found);
        observe(found);
        if (wasRenewedByAnother(found)) {
            stores.rememberState();
        }
        boolean vacant = isFree(found)
                || crashes.holderHasCrashed(found)
                || (workHasStopped && isLeftFromOwnTerm(found, beforeRead));
        long expiresInNs = expiresInNs(found, beforeRead, false);
        leaderIsGone = vacant || expiresInNs <= 0;
        if (!leaderIsGone) {
            stores.forgetLoss();
        }
        long waitNs = waitBeforeClaimNs(vacant, expiresInNs, beforeRead);
        if (isYielding() || waitNs > 0) {
            return pollAgainWithin(memory.letsOthersGoFirst() ? waitNs : expiresInNs);
        }
        // The leader may have renewed or released since. A refused claim would then cost a ttl, because its epoch
        // counts as lost.
        if (!isFree(found) && candidate.store() instanceof CachingLeaseStore cache && cache.lastReadWasCached()) {
            return new Next.Stay(0);
        }
        memory.claimCheck().run();
        return compareWithState(found, beforeRead);
    }

    /** The lease store may have lost records. The state knows every epoch that has led, so it has to agree before a claim. */
    private Next compareWithState(LeaseSnapshot found, Moment beforeRead) {
        StateHead head = stores.readStateHead();
        if (head.epoch() > highestKnown) {
            // A term began that the lease doesn't show. Its leader may be alive, so the wait starts again.
            memory.sawEpoch(head.epoch());
            seen = null;
            return new Next.Stay(0);
        }
        boolean epochsLost = found.epoch() < Math.max(head.epoch(), memory.highestEpoch());
        long lostTermEndsInNs = epochsLost ? expiresInNs(found, beforeRead, true) : 0;
        if (lostTermEndsInNs > 0) {
            return pollAgainWithin(lostTermEndsInNs);
        }
        return new Next.Claimable(found, head.epoch(), stores.stateToResume(found, head), changeSeenAtNs(found));
    }

    /** The ttl counts from after the read that saw the change until before the current read, so the wait is never too short. */
    private void observe(LeaseSnapshot found) {
        if (seen == null || !found.unchangedFrom(seen)) {
            seenAtNs = clock.nanoTime();
            sawChange = seen != null;
            deferredAtNs = null;
        }
        LeaseRecord before = seen == null ? null : LeaseContents.of(seen).recordEvenIfCopied();
        LeaseRecord record = LeaseContents.of(found).recordEvenIfCopied();
        seen = found;
        crashes.observe(found, seenAtNs);
        highestKnown = Math.max(highestKnown, found.epoch());
        memory.saw(found);
        if (ownLastWrite != null && found.epoch() > ownLastWrite.epoch()) {
            ownLastWrite = null;
        }
        if (before != null && record != null && record.sameClaim(before) && record.sequence() > before.sequence()) {
            memory.sawRenewal(record);
        }
        if (wasRenewedByAnother(found)) {
            logLeader(found);
            stores.setOpenFailure(null);
            yieldsUntilNs = null;
        }
    }

    /** The ttl of a lost or unreadable record is unknown, so the longest ttl ever seen applies. */
    private long expiresInNs(LeaseSnapshot found, Moment beforeRead, boolean epochsLost) {
        Duration wait = found.record() != null ? found.record().ttl() : memory.longestTtl();
        if ((epochsLost || LeaseContents.hasOnlyAnchor(found)) && wait.compareTo(memory.longestTtl()) < 0) {
            wait = memory.longestTtl();
        }
        return wait.toNanos() - (beforeRead.monotonicNs() - seenAtNs);
    }

    /** Normally the time until the lease is vacant or expires. With a head start for others, one renew interval more. */
    private long waitBeforeClaimNs(boolean vacant, long expiresInNs, Moment beforeRead) {
        if (!memory.letsOthersGoFirst()) {
            // A lease that was vacant during a head start, and hasn't changed since, still is.
            return vacant || deferredAtNs != null ? 0 : expiresInNs;
        }
        if (vacant && deferredAtNs == null) {
            deferredAtNs = beforeRead.monotonicNs();
        }
        return candidate.renewIntervalNs()
                + (deferredAtNs == null ? expiresInNs : deferredAtNs - beforeRead.monotonicNs());
    }

    private Next pollAgainWithin(long delayNs) {
        return new Next.Stay(
                delayNs > 0 ? Math.min(delayNs, candidate.renewIntervalNs()) : candidate.renewIntervalNs());
    }

    private static boolean isFree(LeaseSnapshot found) {
        return LeaseContents.of(found).isFree();
    }

    /**
     * A term that has ended never resumes, so its record is as good as released. A higher sequence comes from a copy of this
     * process. The time only lets standbys go first, because this process may be unable to keep a term.
     */
    private boolean isLeftFromOwnTerm(LeaseSnapshot found, Moment beforeRead) {
        LeaseRecord record = found.record();
        Instant anIntervalAgo = Instant.ofEpochMilli(beforeRead.wallMs()).minusNanos(candidate.renewIntervalNs());
        return record != null
                && ownLastWrite != null
                && record.sameClaim(ownLastWrite)
                && record.sequence() <= ownLastWrite.sequence()
                && record.expiresAt().isBefore(anIntervalAgo);
    }

    private boolean isYielding() {
        if (yieldsUntilNs != null && clock.nanoTime() - yieldsUntilNs >= 0) {
            yieldsUntilNs = null;
        }
        return yieldsUntilNs != null || !memory.remainingRest(clock).isZero() || memory.onlyWatches();
    }

    private boolean wasRenewedByAnother(LeaseSnapshot found) {
        LeaseRecord record = found.record();
        return record != null && wasRenewed(record) && !record.holder().equals(candidate.holder());
    }

    /** A claim has sequence 0. Only a term that has begun writes a higher one. */
    private static boolean wasRenewed(LeaseRecord record) {
        return record.sequence() > 0;
    }

    private OptionalLong changeSeenAtNs(LeaseSnapshot found) {
        LeaseRecord record = found.record();
        return sawChange && record != null && !record.holder().equals(candidate.holder())
                ? OptionalLong.of(seenAtNs)
                : OptionalLong.empty();
    }

    /** Waits for the first read, because only the id distinguishes two private directories with the same path. */
    private void logJoining(LeaseSnapshot found) {
        if (!loggedJoining) {
            loggedJoining = true;
            leadershipLog.info(
                    "Lease {}: {} joined the leader election at {} (id {})",
                    candidate.leaseName(),
                    candidate.holder(),
                    candidate.store().location(),
                    found.leaseId());
        }
    }

    private void logLeader(LeaseSnapshot found) {
        LeaseRecord record = found.record();
        if (record == null || record.released() || loggedEpoch == found.epoch() || crashes.holderHasCrashed(found)) {
            return;
        }
        loggedEpoch = found.epoch();
        leadershipLog.info(
                "Lease {}: on standby, {} leads with epoch {}", candidate.leaseName(), record.holder(), found.epoch());
        String leading = TermHistory.application(record.terms());
        String own = candidate.settings().application();
        if (!own.isEmpty() && !leading.isEmpty() && !leading.equals(own)) {
            LOG.warn(
                    "Lease {}: it is held by another application, {}. This application, {}, can't lead until it is"
                            + " released. If you have renamed the application, keep lease.name and change nothing: it takes over"
                            + " when the old instances stop. If the two applications do different work, stop all instances of the newer"
                            + " one, and give it another lease.name. That lease starts without checkpoints",
                    candidate.leaseName(),
                    leading,
                    own);
        }
    }

    /** Forgets the last poll, after a term of this process. */
    void reset(Next.TermEnded ended, @Nullable LeaseRecord lastWrite) {
        ownLastWrite = lastWrite;
        seen = null;
        sawChange = false;
        long nowNs = clock.nanoTime();
        yieldsUntilNs = switch (ended) {
            case CONTEND -> null;
            // A standby that lets others go first claims one renew interval after its poll.
            case OFFER -> nowNs + (memory.usesHeadStarts() ? 3 : 2) * candidate.renewIntervalNs();
            case YIELD ->
                memory.letsOthersGoFirst()
                        ? null
                        : nowNs + candidate.settings().ttl().toNanos();
        };
    }

    @Nullable
    LeaseSnapshot seen() {
        return seen;
    }

    /** Whether the last poll showed a lease that was free or expired, or whose holder had crashed. */
    boolean leaderIsGone() {
        return leaderIsGone;
    }
}
