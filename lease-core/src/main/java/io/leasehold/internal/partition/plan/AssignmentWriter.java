package io.leasehold.internal.partition.plan;

import io.leasehold.internal.partition.member.Assignment;
import io.leasehold.internal.partition.member.Assignment.Layout;
import io.leasehold.internal.partition.member.MemberState;
import io.leasehold.internal.partition.member.MemberState.Member;
import io.leasehold.internal.partition.member.MemberState.Offer;
import io.leasehold.internal.partition.member.MemberTerm;
import io.leasehold.internal.partition.member.PartitionContext;
import io.leasehold.internal.partition.member.View;
import io.leasehold.internal.partition.work.OwnedPartition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Collects changes to the state of one member lease that this instance holds, and writes them in one commit. */
public final class AssignmentWriter {
    private final PartitionContext context;
    private final View view;
    private final MemberTerm term;
    private final MemberState stored;
    private final Map<String, String> entries = new HashMap<>();
    private final Set<String> removals = new HashSet<>();
    private final List<OwnedPartition> taken = new ArrayList<>();

    public AssignmentWriter(PartitionContext context, View view, MemberTerm term) {
        this.context = context;
        this.view = view;
        this.term = term;
        this.stored = view.state(term.member());
    }

    /** Adds the next assignment of a partition, together with the checkpoints that belong to the previous one. */
    public void take(int partition, Assignment next) {
        Map<String, String> checkpoints =
                next.layout() == Layout.RECORD ? Map.of() : view.checkpoints(view.writerOf(partition), partition);
        // Writing the own checkpoints again would mix them with a commit whose outcome is unknown.
        if (view.writerOf(partition) != term.member()) {
            removeCheckpoints(partition);
            entries.putAll(checkpoints);
        }
        entries.put(MemberState.assignmentKey(partition), next.toString());
        taken.add(new OwnedPartition(context, partition, next, term, checkpoints));
    }

    /** Notes that a partition's record was opened, so that its loss is noticed. */
    public void confirmRecord(OwnedPartition partition) {
        Assignment current = partition.assignment();
        if (partition.stays()
                && partition.record() != null
                && !current.equals(stored.assignments().get(partition.number()))) {
            entries.put(MemberState.assignmentKey(partition.number()), current.toString());
            removeCheckpoints(partition.number());
        }
    }

    /** Removes the checkpoints of partitions that other member leases have taken. */
    public void removeTransferred() {
        for (int partition = 0; partition < view.count(); partition++) {
            if (view.writerOf(partition) != term.member()
                    && view.assignment(partition).member() != term.member()) {
                removeCheckpoints(partition);
            }
        }
    }

    private void removeCheckpoints(int partition) {
        removals.addAll(view.checkpoints(term.member(), partition).keySet());
    }

    /** Adds the entries that describe the lease's holder. */
    public void describe(Member member, Offer offer) {
        set(MemberState.MEMBER, member.toString());
        set(MemberState.COUNT, String.valueOf(context.isHint() ? 0 : context.count()));
        set(MemberState.OFFER, offer.toString());
        if (context.isIndependent()) {
            set(MemberState.INDEPENDENT, String.valueOf(context.count()));
        } else {
            remove(MemberState.INDEPENDENT);
        }
    }

    /** Removes the holder's entries with the next commit, which marks the lease as free. */
    public void free() {
        List.of(MemberState.MEMBER, MemberState.OFFER).forEach(this::remove);
    }

    public void announce(Set<Integer> receivers) {
        if (receivers.isEmpty()) {
            remove(MemberState.RECEIVERS);
        } else {
            set(MemberState.RECEIVERS, MemberState.text(receivers));
        }
    }

    private void set(String key, String value) {
        if (!value.equals(stored.entries().get(key))) {
            entries.put(key, value);
        }
    }

    private void remove(String key) {
        if (stored.entries().containsKey(key)) {
            removals.add(key);
        }
    }

    /** Returns the partitions that were taken. Their work may begin now, and not before. */
    public List<OwnedPartition> commit() {
        removals.removeAll(entries.keySet());
        if (!entries.isEmpty() || !removals.isEmpty()) {
            commit(term, entries, removals);
        }
        return taken;
    }

    /**
     * Writes at once the assignments that name the receivers of partitions whose work has stopped.
     *
     * @param partitions empty to write only the offer
     * @param offer null to keep the stored one
     */
    public static void transfer(MemberTerm term, List<OwnedPartition> partitions, @Nullable Offer offer) {
        Map<String, String> transfers = new HashMap<>();
        for (OwnedPartition partition : partitions) {
            Assignment next = partition.assignment().next(partition.receiver());
            transfers.put(MemberState.assignmentKey(partition.number()), next.toString());
        }
        term.pending().add(transfers);
        commit(term, offer == null ? Map.of() : Map.of(MemberState.OFFER, offer.toString()), Set.of());
        term.pending().settle(transfers.keySet());
    }

    private static void commit(MemberTerm term, Map<String, String> entries, Set<String> removals) {
        boolean unused = term.pending().repeat(entries, all -> {
            term.state().commitAlone(all, removals);
            return true;
        });
    }
}
