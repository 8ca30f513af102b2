package io.leasehold.internal.partition.work;

import static io.leasehold.internal.partition.member.PartitionContext.LOG;

import io.leasehold.NotHolderException;
import io.leasehold.internal.InFlight;
import io.leasehold.internal.partition.member.MemberState;
import io.leasehold.internal.partition.member.PendingAssignments;
import io.leasehold.internal.state.CheckpointEdit;
import io.leasehold.internal.state.TransactionalState;
import io.leasehold.state.Transactions;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;

/**
 * The checkpoints of one partition: the entries with its prefix, in its record or in the state of its member lease. Nothing is
 * committed once the work has stopped, not even by a transaction that began before.
 */
public final class PartitionState extends TransactionalState {
    private final OwnedPartition partition;
    private final TransactionalState stored;
    private final PendingAssignments pending;
    private final InFlight commits;
    private final String prefix;

    /** @param pending what every commit to the stored state has to repeat */
    PartitionState(
            OwnedPartition partition,
            TransactionalState stored,
            PendingAssignments pending,
            InFlight commits,
            Transactions transactions) {
        super(stored, transactions);
        this.partition = partition;
        this.stored = stored;
        this.pending = pending;
        this.commits = commits;
        this.prefix = MemberState.prefix(partition.number());
    }

    /** The entries of one partition, without its prefix. */
    public static Map<String, String> select(Map<String, String> entries, int partition) {
        String prefix = MemberState.prefix(partition);
        Map<String, String> own = new HashMap<>();
        entries.forEach((key, value) -> {
            if (key.startsWith(prefix)) {
                own.put(key.substring(prefix.length()), value);
            }
        });
        return Map.copyOf(own);
    }

    /** Runs work on this partition, which is reported if it hangs. */
    public void runAsCall(Runnable task) {
        partition.runAsCall(task);
    }

    /** Makes these entries the only ones of a state, in no transaction. */
    static void replace(TransactionalState state, Map<String, String> entries) {
        Set<String> removals = new HashSet<>(state.acknowledged().keySet());
        removals.removeAll(entries.keySet());
        state.commitCopy(entries, removals);
        if (!removals.isEmpty()) {
            LOG.info("{}: a replacement has removed the checkpoints {}", state, CheckpointEdit.describe(removals));
        }
    }

    /** Applies an edit before the work begins, and returns the previous values. */
    Map<String, String> set(CheckpointEdit edit) {
        Map<String, String> previous = edit.check(acknowledged());
        commitAlone(edit.entries(), Set.of());
        LOG.info(
                "{} has set the checkpoints {}",
                this,
                CheckpointEdit.describe(edit.entries().keySet()));
        return previous;
    }

    @Override
    protected void requireUsable(String action) {
        if (!partition.isHeld()) {
            throw new NotHolderException(partition + " is not held by this instance any more");
        }
    }

    @Override
    public String toString() {
        return partition.toString();
    }

    @Override
    public long epoch() {
        return partition.epoch();
    }

    @Override
    public Map<String, String> acknowledged() {
        return select(stored.acknowledged(), partition.number());
    }

    @Override
    public Optional<String> acknowledged(String key) {
        return stored.acknowledged(prefix + key);
    }

    @Override
    public void checkCommit(Map<String, String> entries, Set<String> removals) {
        requireUsable("commit");
        stored.checkCommit(prefixed(entries, prefix), prefixed(removals));
    }

    @Override
    public void commitAlone(Map<String, String> entries, Set<String> removals) {
        commitWith(stored::commitAlone, entries, removals);
    }

    @Override
    public void commitCopy(Map<String, String> entries, Set<String> removals) {
        commitWith(stored::commitCopy, entries, removals);
    }

    @Override
    public void commitAfterTransaction(Map<String, String> entries, Set<String> removals) {
        commitWith(stored::commitAfterTransaction, entries, removals);
    }

    private void commitWith(
            BiConsumer<Map<String, String>, Set<String>> commit, Map<String, String> entries, Set<String> removals) {
        enter();
        try {
            boolean unused = pending.repeat(prefixed(entries, prefix), all -> {
                commit.accept(all, prefixed(removals));
                return true;
            });
        } finally {
            commits.end();
        }
    }

    @Override
    public Transactions.Ending joinWith(Write write, Map<String, String> entries, Set<String> removals) {
        enter();
        Transactions.Ending ending;
        try {
            ending = pending.repeat(prefixed(entries, prefix), all -> stored.joinWith(write, all, prefixed(removals)));
        } catch (Throwable e) {
            commits.end();
            partition.joinFailed();
            throw e;
        }
        return committed -> {
            try {
                ending.ended(committed);
            } finally {
                commits.end();
            }
        };
    }

    private void enter() {
        if (!commits.tryBegin()) {
            throw new NotHolderException(partition + ": cannot commit, because its work has stopped");
        }
    }

    static Map<String, String> prefixed(Map<String, String> entries, String prefix) {
        return entries.entrySet().stream()
                .collect(Collectors.toMap(entry -> prefix + entry.getKey(), Map.Entry::getValue));
    }

    private Set<String> prefixed(Set<String> keys) {
        return keys.stream().map(key -> prefix + key).collect(Collectors.toSet());
    }
}
