package io.leasehold.internal.crash;

import io.leasehold.LeaseSettings;
import io.leasehold.internal.LeaseClock;
import io.leasehold.internal.term.TermHistory;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseSnapshot;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks every second whether the leader's process has ended. The check runs on a worker, so it never delays a poll of
 * the lease. Without a certain answer, the standby waits for the ttl. Also keeps the {@link LeaderMarker} while this
 * process leads. Thread-safe.
 */
public final class CrashMonitor {
    /** The leader's process at the last poll, and when its lease was last seen to change. */
    private record Target(String process, long seenAtNs) {}

    private static final Logger LOG = LoggerFactory.getLogger(CrashMonitor.class);
    private static final long INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

    private final LeaseSettings settings;
    private final String holder;
    private final CrashDetectors detectors;
    private final LeaseClock clock;
    private final Executor workers;
    private final Runnable onCrash;
    private final String ownProcess;
    private final @Nullable LeaderMarker leaderMarker;
    private final AtomicBoolean checking = new AtomicBoolean();
    private volatile @Nullable Target target;
    private volatile boolean polled;
    private volatile long checkAtNs;
    private volatile String endedProcess = "";

    /** A record whose leader marker proves that its writer has ended. The proof doesn't apply to later renewals. */
    private volatile @Nullable LeaseRecord recordOfEndedLeader;

    /** @param onCrash called when the leader's process has ended; must not block */
    public CrashMonitor(
            LeaseSettings settings,
            String holder,
            CrashDetectors detectors,
            LeaseClock clock,
            Executor workers,
            Runnable onCrash) {
        this.settings = settings;
        this.holder = holder;
        this.detectors = detectors;
        this.clock = clock;
        this.workers = workers;
        this.onCrash = onCrash;
        this.ownProcess = detectors.isEnabled() ? detectors.ownProcess() : "";
        this.leaderMarker = detectors.leaderMarker();
    }

    /** The name of this process in its claims. May be empty. */
    public String ownProcess() {
        return detectors.isEnabled() ? ownProcess : "";
    }

    /** Monitors the leader that a poll has found. */
    public void observe(LeaseSnapshot found, long seenAtNs) {
        LeaseRecord record = found.record();
        if (record != null && detectors.isEnabled() && declaresThisProcessDead(record.terms())) {
            disable();
        }
        String process = record == null || record.released() || !detectors.isEnabled() ? "" : record.process();
        Target before = target;
        if (before == null || !before.process().equals(process)) {
            checkAtNs = seenAtNs;
        }
        target = process.isEmpty() || process.equals(ownProcess) ? null : new Target(process, seenAtNs);
        // This check is synchronous, because a starting application stops waiting once the first poll finds a live
        // leader.
        if (!polled && target != null && record != null && leaderMarker != null && leaderMarker.provesEndOf(record)) {
            recordOfEndedLeader = record;
        }
        polled = true;
    }

    /** Notes a confirmed renewal of this process. Never blocks or throws. */
    public void renewed(LeaseRecord record) {
        if (leaderMarker != null) {
            leaderMarker.renewed(record, workers);
        }
    }

    /** Notes that this process's term is over. Deletes a file, so call it after the release. */
    public void termEnded() {
        if (leaderMarker != null) {
            leaderMarker.remove();
        }
    }

    /** The two text searches avoid parsing the history during an ordinary hand-over. */
    private boolean declaresThisProcessDead(String terms) {
        return terms.contains(TermHistory.PROCESS_ENDED)
                && terms.contains(holder)
                && TermHistory.read(terms).stream()
                        .anyMatch(term ->
                                term.holder().equals(holder) && term.reason().equals(TermHistory.PROCESS_ENDED));
    }

    private void disable() {
        detectors.disable();
        LOG.warn(
                "Lease {}: another instance declared this running process dead and took over, so both may have led."
                        + " Cloned machines and restored processes cause this. Crash detection is now off for this lease"
                        + " in this process. Set lease.detect-crashes=false on all instances",
                settings.name());
    }

    /** A claim that was never renewed doesn't count: the leader before it may still be within its term. */
    public boolean holderHasCrashed(LeaseSnapshot found) {
        LeaseRecord record = found.record();
        return record != null
                && record.sequence() > 0
                && !record.process().isEmpty()
                && (record.process().equals(endedProcess) || record.equals(recordOfEndedLeader))
                && detectors.isEnabled();
    }

    /** Starts a check if one is due, without blocking. Returns the nanoseconds until the next one. */
    public long checkIfDue() {
        Target current = target;
        if (current == null || detectors.isEmpty() || current.process().equals(endedProcess)) {
            return Long.MAX_VALUE;
        }
        long nowNs = clock.nanoTime();
        if (checkAtNs - nowNs > 0 || !checking.compareAndSet(false, true)) {
            return INTERVAL_NS;
        }
        checkAtNs = nowNs + INTERVAL_NS;
        boolean overdue = nowNs - current.seenAtNs() > settings.renewInterval().toNanos() + INTERVAL_NS;
        try {
            workers.execute(() -> check(current.process(), overdue));
        } catch (RuntimeException | Error e) {
            checking.set(false);
            throw e;
        }
        return INTERVAL_NS;
    }

    private void check(String process, boolean overdue) {
        try {
            if (detectors.hasEnded(process, overdue)) {
                endedProcess = process;
                onCrash.run();
            }
        } finally {
            checking.set(false);
        }
    }
}
