package io.leasehold.internal.partition.work;

import io.leasehold.internal.partition.member.Setup;
import io.leasehold.internal.telemetry.Failures;
import io.leasehold.partition.PartitionProblem;
import io.leasehold.partition.PartitionProblem.Kind;
import io.leasehold.partition.Partitions;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The partitions whose work can't begin here. Thread-safe.
 *
 * <p>Retries back off. After three attempts, this instance refuses the partition and accepts no further ones, because the cause
 * may be the instance. After the longest back-off, it accepts one as a trial. A start that succeeds ends the limit.
 */
public final class StartFailures {
    private static final int ATTEMPTS = 3;
    private static final int LONGEST_BACK_OFF_INTERVALS = 12;
    private static final int REMEMBERED_BACK_OFFS = 3;
    private static final String HANDED_ON = ", so the partition goes to another instance if one accepts it.";
    private static final Logger LOG = LoggerFactory.getLogger(Partitions.class);

    private record Failure(int attempts, long atNs, Kind kind, String description) {
        /** Without its checkpoints, a partition couldn't begin elsewhere either. */
        boolean isRefused() {
            return attempts >= ATTEMPTS && kind != Kind.CHECKPOINTS_LOST;
        }
    }

    private final Setup setup;
    private final long longestBackOffNs;
    private final Map<Integer, Failure> failures = new TreeMap<>();
    private Set<Integer> owned = Set.of();
    private @Nullable Long warnedAtNs;
    private long refusedAtNs;
    private boolean recovered;

    public StartFailures(Setup setup) {
        this.setup = setup;
        this.longestBackOffNs = LONGEST_BACK_OFF_INTERVALS * setup.intervalNs();
    }

    synchronized void failed(OwnedPartition partition, Throwable cause) {
        long nowNs = setup.nowNs();
        Failure before = failures.get(partition.number());
        int attempts = before == null ? 1 : before.attempts + 1;
        boolean lost = cause instanceof PartitionRecord.LostException;
        failures.put(
                partition.number(),
                lost
                        ? new Failure(attempts, nowNs, Kind.CHECKPOINTS_LOST, PartitionRecord.LOST)
                        : new Failure(
                                attempts,
                                nowNs,
                                Kind.BEGIN_FAILS,
                                "The work can't be started here" + HANDED_ON + " " + Failures.describe(cause)));
        if (attempts == ATTEMPTS) {
            refusedAtNs = nowNs;
            recovered = false;
        }
        // Thousands of partitions can fail for one reason. PartitionLog names them.
        if (attempts == 1 && !lost && (warnedAtNs == null || nowNs - warnedAtNs >= longestBackOffNs)) {
            warnedAtNs = nowNs;
            LOG.warn("{}: the work can't be started; retrying", partition, cause);
        } else {
            LOG.debug("{}: the work can't be started", partition, cause);
        }
    }

    /** Refuses a partition at once, after a failure that has already been retried for long. */
    synchronized void refuse(int partition, Kind kind, String problem, String detail) {
        refusedAtNs = setup.nowNs();
        recovered = false;
        failures.put(partition, new Failure(ATTEMPTS, refusedAtNs, kind, problem + HANDED_ON + detail));
    }

    synchronized void succeeded(int partition) {
        failures.remove(partition);
        recovered = true;
    }

    synchronized boolean isFailing(int partition) {
        return failures.containsKey(partition);
    }

    synchronized boolean mayRetry(int partition) {
        Failure last = failures.get(partition);
        return last == null
                || setup.nowNs() - last.atNs
                        >= Math.min(longestBackOffNs, setup.pollNs() << Math.min(last.attempts - 1, 6));
    }

    /** Sets this instance's partitions. Forgets the failures of those that have left, except recent refusals. */
    public synchronized void update(Set<Integer> ownedNow) {
        owned = ownedNow;
        long nowNs = setup.nowNs();
        failures.entrySet()
                .removeIf(entry -> !owned.contains(entry.getKey())
                        && (recovered
                                || !entry.getValue().isRefused()
                                || nowNs - entry.getValue().atNs >= REMEMBERED_BACK_OFFS * longestBackOffNs));
    }

    public synchronized Set<Integer> refused() {
        return failures.entrySet().stream()
                .filter(entry -> entry.getValue().isRefused())
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
    }

    /** How many partitions this instance accepts in all. */
    public synchronized int limit() {
        Set<Integer> refused = refused();
        if (refused.isEmpty()) {
            return setup.count();
        }
        int accepted =
                (int) owned.stream().filter(each -> !refused.contains(each)).count();
        boolean isOnTrial = owned.stream().anyMatch(each -> isFailing(each) && !refused.contains(each));
        return setup.nowNs() - refusedAtNs >= longestBackOffNs && !isOnTrial ? accepted + 1 : accepted;
    }

    public synchronized List<PartitionProblem> problems() {
        return failures.entrySet().stream()
                .filter(entry -> entry.getValue().isRefused() || entry.getValue().kind == Kind.CHECKPOINTS_LOST)
                .map(entry -> new PartitionProblem(entry.getKey(), entry.getValue().kind, entry.getValue().description))
                .toList();
    }
}
