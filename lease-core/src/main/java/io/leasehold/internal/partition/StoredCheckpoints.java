package io.leasehold.internal.partition;

import io.leasehold.internal.partition.member.Assignment;
import io.leasehold.internal.partition.member.Assignment.Layout;
import io.leasehold.internal.partition.member.MemberState;
import io.leasehold.internal.partition.work.PartitionState;
import io.leasehold.state.StateStore;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntFunction;

/** Reads the entries of partitions before they are started. It changes nothing, and its result may be a moment old. */
public final class StoredCheckpoints {
    private final StateStore first;
    private final List<MemberState> members = new ArrayList<>();

    /**
     * Reads the states of the member leases, up to the first unused one.
     *
     * @param first the state of the first member lease
     * @param further the entries of another member lease, by its number
     */
    public StoredCheckpoints(StateStore first, IntFunction<Map<String, String>> further) {
        this.first = first;
        for (Map<String, String> entries = first.snapshot();
                !entries.isEmpty();
                entries = further.apply(members.size())) {
            members.add(MemberState.parse(entries));
        }
    }

    /** Includes the reserved entries. Empty if the partition's record is lost, which its owner reports. */
    public Map<String, String> of(int partition) {
        MemberState writer = members.stream()
                .max(Comparator.comparingLong(
                        member -> assignment(member, partition).number()))
                .orElse(null);
        if (writer == null) {
            return Map.of();
        }
        Optional<StateStore> record = assignment(writer, partition).layout() == Layout.SHARED
                ? Optional.empty()
                : first.partitionInUse(partition);
        return PartitionState.select(
                record.map(StateStore::snapshot)
                        .filter(entries -> !entries.isEmpty())
                        .orElse(writer.entries()),
                partition);
    }

    private static Assignment assignment(MemberState member, int partition) {
        return member.assignments().getOrDefault(partition, Assignment.FIRST);
    }
}
