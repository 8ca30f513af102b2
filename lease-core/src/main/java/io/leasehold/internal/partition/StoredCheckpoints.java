package io.leasehold.internal.partition;

import io.leasehold.internal.partition.member.Assignment;
import io.leasehold.internal.partition.member.Assignment.Layout;
import io.leasehold.internal.partition.member.MemberState;
import io.leasehold.internal.partition.work.PartitionState;
import io.leasehold.internal.state.ReservedEntries;
import io.leasehold.state.StateStore;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.IntFunction;

/** Reads the entries of partitions before they are started. It changes nothing, and its result may be a moment old. */
public final class StoredCheckpoints {
    private final List<MemberState> members;
    private final IntFunction<Optional<StateStore>> records;

    /**
     * Reads the states of the member leases, up to the first unused one.
     *
     * @param first the state of the first member lease
     * @param further the entries of another member lease, by its number
     */
    public StoredCheckpoints(StateStore first, IntFunction<Map<String, String>> further) {
        this(new ArrayList<>(), first::partitionInUse);
        for (Map<String, String> entries = first.snapshot();
                !entries.isEmpty();
                entries = further.apply(members.size())) {
            members.add(MemberState.parse(entries));
        }
    }

    StoredCheckpoints(List<MemberState> members, IntFunction<Optional<StateStore>> records) {
        this.members = members;
        this.records = records;
    }

    /** Includes the reserved entries. Empty if the partition's record is lost, which its owner reports. */
    public Map<String, String> of(int partition) {
        MemberState writer = writerOf(partition).orElse(null);
        if (writer == null) {
            return Map.of();
        }
        Optional<StateStore> record =
                assignment(writer, partition).layout() == Layout.SHARED ? Optional.empty() : records.apply(partition);
        return PartitionState.select(
                record.map(StateStore::snapshot)
                        .filter(entries -> !entries.isEmpty())
                        .orElse(writer.entries()),
                partition);
    }

    /** Another number of partitions on which existing checkpoints may depend. Reads no record if all numbers agree. */
    public OptionalInt otherCount(int count) {
        int assigned = members.stream()
                .flatMap(member -> member.assignments().keySet().stream())
                .mapToInt(partition -> partition + 1)
                .max()
                .orElse(0);
        for (MemberState member : members) {
            // An instance that doesn't store its count has assigned all its partitions.
            int other = member.count() != 0 ? member.count() : assigned;
            if (member.member() != null && other != count && !member.independent() && hasCheckpoints(member, other)) {
                return OptionalInt.of(other);
            }
        }
        return OptionalInt.empty();
    }

    /** An earlier, larger number may have left further checkpoints, which nobody can use or delete. */
    private boolean hasCheckpoints(MemberState member, int count) {
        return member.assignments().keySet().stream()
                .filter(partition -> partition < count && writerOf(partition).equals(Optional.of(member)))
                .anyMatch(partition -> !ReservedEntries.hide(of(partition)).isEmpty());
    }

    private Optional<MemberState> writerOf(int partition) {
        return members.stream()
                .max(Comparator.comparingLong(
                        member -> assignment(member, partition).number()));
    }

    private static Assignment assignment(MemberState member, int partition) {
        return member.assignments().getOrDefault(partition, Assignment.FIRST);
    }
}
