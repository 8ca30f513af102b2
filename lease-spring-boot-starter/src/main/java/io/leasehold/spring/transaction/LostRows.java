package io.leasehold.spring.transaction;

import io.leasehold.spring.internal.transaction.DiscardedRows;
import io.leasehold.state.StateStoreException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Keeps checkpoints behind the rows that an {@link EarlyRollback} has discarded. Work that catches duplicates has to get past
 * them, so a method that has cost a checkpoint gets savepoints from then on. Thread-safe.
 *
 * <p>The instance remembers the method until it stops, so the first attempt after a restart or a failover fails again.
 * Each savepoint before a write holds a lock. If the server has more locks than {@code max_locks_per_transaction} times
 * {@code max_connections} at the commit, the transaction rolls back, and the method loses its savepoints.
 */
final class LostRows {
    private final Set<String> methodsWithSavepoints = ConcurrentHashMap.newKeySet();

    void begin(EarlyRollback transaction) {
        transaction.useSavepointsIfAmong(methodsWithSavepoints);
    }

    /** Fails the checkpoint of a transaction that has lost rows. */
    void requireNone(EarlyRollback transaction) {
        if (transaction.hasLostRows()) {
            String method = transaction.method();
            methodsWithSavepoints.add(method);
            throw new StateStoreException(
                    "The checkpoint wasn't written, because an earlier statement failed in " + method
                            + " and its exception was caught. The database has discarded that transaction's rows. Repeat"
                            + " the work: on PostgreSQL, the next attempt sets a savepoint before each statement. To skip"
                            + " duplicates at the first attempt, use 'insert ... on conflict do nothing'",
                    new DiscardedRows());
        }
    }
}
