package io.leasehold.internal.partition.work;

import static io.leasehold.internal.partition.member.PartitionContext.LOG;
import static io.leasehold.internal.telemetry.Failures.describeWithoutSecrets;

import io.leasehold.internal.partition.member.PartitionContext;
import io.leasehold.partition.PartitionProblem;
import io.leasehold.partition.PartitionProblem.Kind;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The partitions whose work can't begin here. Thread-safe.
 *
 * <p>Retries back off. After three attempts, this instance refuses the partition and accepts no further ones, because the cause
 * may be the instance. After the longest back-off, it accepts one as a trial. A start that succeeds ends the limit.
 */
public final class StartFailures {
    static final int ATTEMPTS = 3;
    private static final int LONGEST_BACK_OFF_INTERVALS = 12;
    private static final int REMEMBERED_BACK_OFFS = 3;
    private static final String HANDED_ON = ", so the partition goes to another instance if one accepts it.";

    private record Failure(int attempts, long atNs, Kind kind, String description) {
        /** Without its checkpoints, a partition couldn't begin elsewhere either. */
        boolean isRefused() {
            return attempts >= ATTEMPTS && kind != Kind.CHECKPOINTS_LOST;
        }
    }

    private final PartitionContext context;
    private final long longestBackOffNs;
    private final Map<Integer, Failure> failures = new TreeMap<>();
    private Set<Integer> owned = Set.of();
    private @Nullable Long warnedAtNs;
    private long refusedAtNs;
    private boolean recovered;

    public StartFailures(PartitionContext context) {
        this.context = context;
        this.longestBackOffNs = LONGEST_BACK_OFF_INTERVALS * context.intervalNs();
    }

    synchronized void failed(OwnedPartition partition, Throwable cause) {
        long nowNs = context.nowNs();
        Failure before = failures.get(partition.number());
        int attempts = before == null ? 1 : before.attempts + 1;
        boolean lost = cause instanceof PartitionRecord.LostException;
        Kind kind = lost ? Kind.CHECKPOINTS_LOST : Kind.BEGIN_FAILS;
        String description = lost
                ? PartitionRecord.LOST
                : "The work can't be started here" + HANDED_ON + " " + describeWithoutSecrets(cause);
        failures.put(partition.number(), new Failure(attempts, nowNs, kind, description));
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
        refusedAtNs = context.nowNs();
        recovered = false;
        failures.put(partition, new Failure(ATTEMPTS, refusedAtNs, kind, problem + HANDED_ON + detail));
    }

    synchronized void succeeded(int partition) {
        failures.remove(partition);
        recovered = true;
    }

    synchronized boolean mayRetry(int partition) {
        Failure last = failures.get(partition);
        return last == null
                || context.nowNs() - last.atNs
                        >= Math.min(longestBackOffNs, context.pollNs() << Math.min(last.attempts - 1, 6));
    }

    /** Sets this instance's partitions. Forgets the failures of those that have left, except recent refusals. */
    public synchronized void update(Set<Integer> ownedNow) {
        owned = ownedNow;
        long nowNs = context.nowNs();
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
            return context.count();
        }
        int accepted =
                (int) owned.stream().filter(each -> !refused.contains(each)).count();
        boolean isOnTrial = owned.stream().anyMatch(each -> failures.containsKey(each) && !refused.contains(each));
        return context.nowNs() - refusedAtNs >= longestBackOffNs && !isOnTrial ? accepted + 1 : accepted;
    }

    public synchronized List<PartitionProblem> problems() {
        return failures.entrySet().stream()
                .filter(entry -> entry.getValue().isRefused() || entry.getValue().kind == Kind.CHECKPOINTS_LOST)
                .map(entry -> new PartitionProblem(entry.getKey(), entry.getValue().kind, entry.getValue().description))
                .toList();
    }
}
