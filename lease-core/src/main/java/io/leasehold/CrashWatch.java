package io.leasehold;

import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStore.CrashDetector;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks every second whether the leader's process has ended. Each question runs on a worker, and no look at the lease waits for
 * it; whatever is not a certain yes leaves the lease to run out. Safe for use by several threads.
 */
final class CrashWatch {
    /** The leader that the last look showed, and when its lease was seen to change. */
    private record Leader(String process, long seenAtNs) {}

    /** The reason in the last terms, which earlier releases write, too. */
    static final String PROCESS_ENDED = "process ended";

    private static final Logger LOG = LoggerFactory.getLogger(CrashWatch.class);
    private static final long INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);
    /** As much as a column in a database has room for. */
    private static final int LONGEST_PROCESS = 600;

    private final LeaseContext context;
    private final Runnable onCrash;
    private final String ownProcess;
    private final AtomicBoolean asking = new AtomicBoolean();
    private volatile @Nullable Leader leader;
    private volatile long askAtNs;
    private volatile String ended = "";

    /**
     * Watches nobody yet.
     *
     * @param onCrash called when the leader's process has ended; returns at once
     */
    CrashWatch(LeaseContext context, Runnable onCrash) {
        this.context = context;
        this.onCrash = onCrash;
        this.ownProcess = isEnabled() ? ownProcess(context.crashDetectors()) : "";
    }

    private static String ownProcess(List<CrashDetector> detectors) {
        StringBuilder names = new StringBuilder();
        for (CrashDetector detector : detectors) {
            try {
                String name = detector.process();
                names.append(names.isEmpty() ? "" : " ").append(name);
            } catch (Exception e) {
                LOG.debug("{} has no name for this process; others wait for the ttl if it crashes", detector, e);
            }
        }
        return names.length() > LONGEST_PROCESS ? "" : names.toString();
    }

    /** What names this process to others; may be empty. */
    String ownProcess() {
        return isEnabled() ? ownProcess : "";
    }

    private boolean isEnabled() {
        return context.memory().detectsCrashes();
    }

    /** Watches whoever leads by this look at the lease. */
    void watch(LeaseSnapshot found, long seenAtNs) {
        LeaseRecord record = found.record();
        if (record != null && isEnabled() && declaresThisProcessDead(record.terms())) {
            disable();
        }
        String process = record == null || record.released() || !isEnabled() ? "" : record.process();
        Leader before = leader;
        if (before == null || !before.process().equals(process)) {
            askAtNs = seenAtNs;
        }
        leader = process.isEmpty() || process.equals(ownProcess) ? null : new Leader(process, seenAtNs);
    }

    /** The two searches keep parsing out of an ordinary hand-over. */
    private boolean declaresThisProcessDead(String terms) {
        return terms.contains(PROCESS_ENDED)
                && terms.contains(context.holder())
                && TermHistory.read(terms).stream()
                        .anyMatch(term -> term.holder().equals(context.holder())
                                && term.reason().equals(PROCESS_ENDED));
    }

    private void disable() {
        context.memory().disableCrashDetection();
        LOG.warn(
                "Lease {}: another instance declared this running process dead and took over, so both may have led."
                        + " Cloned machines and restored processes cause this. Crash detection is now off for this lease"
                        + " in this process. Set lease.detect-crashes=false on all instances",
                context.settings().name());
    }

    /** A bare claim never counts: its claimant may not have looked for its predecessor, which may still lead. */
    boolean hasEnded(LeaseSnapshot found) {
        LeaseRecord record = found.record();
        return record != null
                && record.sequence() > 0
                && !record.process().isEmpty()
                && record.process().equals(ended)
                && isEnabled();
    }

    /** Begins to ask where that is due; returns nanoseconds until it is again. Never blocks. */
    long keep() {
        Leader watched = leader;
        if (watched == null
                || context.crashDetectors().isEmpty()
                || watched.process().equals(ended)) {
            return LeaseElection.NEVER;
        }
        long nowNs = context.clock().nanoTime();
        if (askAtNs - nowNs > 0 || !asking.compareAndSet(false, true)) {
            return INTERVAL_NS;
        }
        askAtNs = nowNs + INTERVAL_NS;
        boolean overdue = nowNs - watched.seenAtNs() > context.renewIntervalNs() + INTERVAL_NS;
        try {
            context.begins().execute(() -> ask(watched.process(), overdue));
        } catch (RuntimeException | Error e) {
            asking.set(false);
            throw e;
        }
        return INTERVAL_NS;
    }

    private void ask(String process, boolean overdue) {
        try {
            for (CrashDetector detector : context.crashDetectors()) {
                if (hasEnded(detector, process, overdue)) {
                    ended = process;
                    onCrash.run();
                    return;
                }
            }
        } finally {
            asking.set(false);
        }
    }

    private static boolean hasEnded(CrashDetector detector, String process, boolean overdue) {
        try {
            for (String name : process.split(" ", -1)) {
                if (detector.hasEnded(name, overdue)) {
                    return true;
                }
            }
        } catch (Exception e) {
            LOG.debug("{} cannot tell whether the leader's process has ended", detector, e);
        }
        return false;
    }
}
