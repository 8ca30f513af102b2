package io.leasehold.partition;

import io.leasehold.NotHolderException;
import io.leasehold.internal.InFlight;
import io.leasehold.internal.state.TransactionalState;
import io.leasehold.state.Transactions;
import java.sql.Connection;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * The state of one partition: a part of that of its seat. Nothing is committed once the partition has been given away, not even
 * by a transaction that began before.
 */
final class PartitionState extends TransactionalState {
    private final Partition partition;
    private final Transactions.TermState seat;
    private final String prefix;
    private final InFlight commits = new InFlight();

    PartitionState(Partition partition, Transactions.TermState seat, Transactions transactions) {
        super(transactions);
        this.partition = partition;
        this.seat = seat;
        this.prefix = SeatState.prefix(partition.number());
    }

    /** Waits for the commits that are under way, and refuses any other. */
    void seal() {
        commits.close();
    }

    @Override
    protected void requireUsable(String action) {
        partition.requireHeld();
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
    public @Nullable DataSource database() {
        return seat.database();
    }

    @Override
    public boolean isReachedBy(Connection connection) {
        return seat.isReachedBy(connection);
    }

    @Override
    public void tag(Connection transaction) {
        seat.tag(transaction);
    }

    @Override
    public void restore(Connection connection) {
        seat.restore(connection);
    }

    @Override
    public Map<String, String> acknowledged() {
        Map<String, String> own = new HashMap<>();
        seat.acknowledged().forEach((key, value) -> {
            if (key.startsWith(prefix)) {
                own.put(key.substring(prefix.length()), value);
            }
        });
        return Map.copyOf(own);
    }

    @Override
    public void checkCommit(Map<String, String> entries, Set<String> removals) {
        partition.requireHeld();
        seat.checkCommit(prefixed(entries), prefixed(removals));
    }

    @Override
    public void commitAlone(Map<String, String> entries, Set<String> removals) {
        commitWith(seat::commitAlone, entries, removals);
    }

    @Override
    public void commitAfterTransaction(Map<String, String> entries, Set<String> removals) {
        commitWith(seat::commitAfterTransaction, entries, removals);
    }

    private void commitWith(
            BiConsumer<Map<String, String>, Set<String>> commit, Map<String, String> entries, Set<String> removals) {
        enter();
        try {
            boolean unused = partition.term().unsettled().repeat(prefixed(entries), all -> {
                commit.accept(all, prefixed(removals));
                return true;
            });
        } finally {
            commits.end();
        }
    }

    @Override
    public Transactions.Ending join(Connection transaction, Map<String, String> entries, Set<String> removals) {
        enter();
        Transactions.Ending ending;
        try {
            ending = partition
                    .term()
                    .unsettled()
                    .repeat(prefixed(entries), all -> seat.join(transaction, all, prefixed(removals)));
        } catch (RuntimeException | Error e) {
            commits.end();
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
            throw new NotHolderException(partition + ": cannot commit, it was given to another instance");
        }
    }

    private Map<String, String> prefixed(Map<String, String> entries) {
        return entries.entrySet().stream()
                .collect(Collectors.toMap(entry -> prefix + entry.getKey(), Map.Entry::getValue));
    }

    private Set<String> prefixed(Set<String> keys) {
        return keys.stream().map(key -> prefix + key).collect(Collectors.toSet());
    }
}
