package io.leasehold.internal.partition.member;

import io.leasehold.internal.partition.member.Assignment.Layout;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The states of all member leases, and the assignment that counts for each partition. It may be out of date. */
public final class View {
    private final List<MemberState> states;
    private final Assignment[] newest;
    private final int[] writers;
    private final BitSet owners = new BitSet();
    private final BitSet authors = new BitSet();
    private final Map<Integer, Map<String, Map<String, String>>> checkpoints = new HashMap<>();

    /** One more than the highest partition that was ever assigned. */
    private int assigned;

    private boolean usesRecords;

    View(List<MemberState> states, int count) {
        this.states = states;
        this.newest = new Assignment[count];
        this.writers = new int[count];
        Arrays.fill(newest, Assignment.FIRST);
        for (int member = 0; member < states.size(); member++) {
            for (Map.Entry<Integer, Assignment> entry :
                    states.get(member).assignments().entrySet()) {
                add(entry.getKey(), entry.getValue(), member);
            }
        }
        for (int partition = 0; partition < count; partition++) {
            owners.set(Math.min(newest[partition].member(), MemberLeases.MOST_LEASES));
            authors.set(writers[partition]);
        }
    }

    private void add(int partition, Assignment assignment, int writer) {
        assigned = Math.max(assigned, partition + 1);
        usesRecords |= assignment.layout() != Layout.SHARED;
        if (partition < newest.length && assignment.number() > newest[partition].number()) {
            newest[partition] = assignment;
            writers[partition] = writer;
        }
    }

    public int members() {
        return states.size();
    }

    public List<MemberState> states() {
        return states;
    }

    public MemberState state(int member) {
        return member < states.size() ? states.get(member) : MemberState.EMPTY;
    }

    public int count() {
        return newest.length;
    }

    public Assignment assignment(int partition) {
        return newest[partition];
    }

    /** The member lease that wrote the newest assignment of a partition. */
    public int writerOf(int partition) {
        return writers[partition];
    }

    /** Whether the owner of a partition has yet to take it, or to open its record. */
    public boolean isArriving(int partition) {
        Assignment assignment = newest[partition];
        return writers[partition] != assignment.member()
                || (assignment.layout() != Layout.SHARED && assignment.opened() != assignment.number());
    }

    /** The checkpoints of a partition in one member's state, with their full keys. Not thread-safe. */
    public Map<String, String> checkpoints(int member, int partition) {
        return checkpoints
                .computeIfAbsent(member, unused -> state(member).checkpoints())
                .getOrDefault(MemberState.prefix(partition), Map.of());
    }

    /** Whether any partition has left the shared layout. */
    public boolean usesRecords() {
        return usesRecords;
    }

    public boolean hasPartitions(int member) {
        return owners.get(member);
    }

    int highestOwner() {
        return owners.length() - 1;
    }

    /** Whether deleting the member's state would lose an assignment that counts, or an owner. */
    public boolean isNeeded(int member) {
        return owners.get(member) || authors.get(member);
    }

    boolean isFree(int member) {
        return state(member).member() == null && !hasPartitions(member);
    }

    boolean hasSameOwners(View other) {
        return Arrays.equals(newest, other.newest, Comparator.comparingInt(Assignment::member));
    }

    public boolean hasSameAssignments(View other) {
        return Arrays.equals(newest, other.newest);
    }

    /** The number of partitions of another instance, if it differs from this one's; otherwise 0. */
    public int otherCount(Set<Integer> own) {
        for (int member = 0; member < states.size(); member++) {
            MemberState state = states.get(member);
            // An instance that doesn't store its count has assigned all its partitions.
            int count = state.count() != 0 ? state.count() : assigned;
            if (state.member() != null && !own.contains(member) && count != 0 && count != newest.length) {
                return count;
            }
        }
        return 0;
    }
}
