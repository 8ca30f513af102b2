package io.leasehold.internal.partition.work;

import io.leasehold.internal.partition.member.Assignment;
import io.leasehold.internal.partition.member.PartitionContext;
import io.leasehold.internal.partition.member.View;
import io.leasehold.partition.PartitionProblem;
import io.leasehold.partition.PartitionProblem.Kind;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * Notices that the newest assignment of a partition was deleted or set back, from this process's memory or from the epoch in the
 * partition's record. The next epoch is then above the lost one. It begins only after a ttl, in which a worker that is still
 * alive either writes its state again or loses its term. Used by the polling thread, except where noted.
 */
public final class LostAssignments {
    /** @param visible the number of the assignment that counted when the loss was noticed */
    private record Loss(long visible, long epoch, long sinceNs) {}

    private final PartitionContext context;
    private final Assignment[] highest;
    private final Map<Integer, Loss> losses = new ConcurrentSkipListMap<>();

    public LostAssignments(PartitionContext context) {
        this.context = context;
        this.highest = new Assignment[context.count()];
        Arrays.fill(highest, Assignment.FIRST);
    }

    public void observe(View view, Set<Integer> own) {
        for (int partition = 0; partition < highest.length; partition++) {
            remember(partition, view.assignment(partition));
        }
        losses.entrySet().removeIf(loss -> {
            Assignment now = view.assignment(loss.getKey());
            return now.number() > loss.getValue().visible || !own.contains(now.member());
        });
    }

    private void remember(int partition, Assignment assignment) {
        Assignment before = highest[partition];
        if (assignment.number() > before.number()
                || (assignment.number() == before.number() && assignment.opened() > before.opened())) {
            highest[partition] = assignment;
        }
    }

    /** Thread-safe. */
    void recordIsAhead(OwnedPartition partition, long epoch) {
        losses.put(partition.number(), new Loss(partition.epoch(), epoch, context.nowNs()));
    }

    /**
     * The assignment with which a member lease takes a partition, or null if it has to wait.
     *
     * @param visible the assignment that counts, which names that member lease
     * @param own the member leases of this instance; their earlier terms have no workers any more
     */
    public @Nullable Assignment next(int partition, Assignment visible, Set<Integer> own) {
        Assignment known = highest[partition];
        if (known.number() > visible.number() && !own.contains(known.member())) {
            losses.putIfAbsent(partition, new Loss(visible.number(), known.number(), context.nowNs()));
        }
        Loss loss = losses.get(partition);
        if (loss != null && context.nowNs() - loss.sinceNs < context.ttlNs()) {
            return null;
        }
        long number = Math.max(Math.max(visible.number(), known.number()), loss == null ? 0 : loss.epoch);
        // A partition that has had a record never returns to older checkpoints.
        Assignment basis = known.opened() > visible.opened() ? known : visible;
        return new Assignment(number + 1, visible.member(), basis.layout(), basis.opened());
    }

    /** Thread-safe. */
    public List<PartitionProblem> problems() {
        return losses.keySet().stream()
                .map(partition -> new PartitionProblem(
                        partition,
                        Kind.ASSIGNMENT_LOST,
                        "The state of a member lease was deleted or set back. The work waits for one ttl, because"
                                + " another instance may still be working on the partition."))
                .toList();
    }
}
