package io.leasehold.spring.transaction;

import io.leasehold.state.StateStoreException;
import io.leasehold.state.Transactions;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.Ordered;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * What one transaction commits to one state. Where the transaction is on another database than the state, or on none, it is
 * written after the transaction. Used by the transaction's thread.
 */
final class JoinedCommit implements TransactionSynchronization, Ordered {
    private static final Logger LOG = LoggerFactory.getLogger(JoinedCommit.class);
    /** The thread holds its connection while it retries, and some writes never succeed. */
    private static final long PATIENCE_NS = TimeUnit.SECONDS.toNanos(30);

    private static final long RETRY_NS = TimeUnit.MILLISECONDS.toNanos(100);

    private record Savepoint(Object key, Map<String, String> entries, Set<String> removals) {}

    private final Transactions.TermState state;
    private final Deque<Savepoint> savepoints = new ArrayDeque<>();
    private Map<String, String> entries = new HashMap<>();
    private Set<String> removals = new HashSet<>();
    private @Nullable TransactionConnection connection;
    private Transactions.@Nullable Ending ending;
    private boolean over;

    private JoinedCommit(Transactions.TermState state) {
        this.state = state;
    }

    /** That of the current transaction, which is told of its end. */
    static JoinedCommit of(Transactions.TermState state) {
        JoinedCommit found = current(state);
        if (found != null && found.isWritten()) {
            found.unbind();
            found = null;
        }
        if (found == null) {
            found = new JoinedCommit(state);
            found.bind();
            TransactionSynchronizationManager.registerSynchronization(found);
            CurrentTransaction transaction = CurrentTransaction.get();
            if (transaction != null) {
                transaction.add(found);
            }
        }
        return found;
    }

    /** Null where the current transaction has committed nothing, or there is none. */
    static @Nullable JoinedCommit current(Transactions.TermState state) {
        return (JoinedCommit) TransactionSynchronizationManager.getResource(state);
    }

    private void bind() {
        TransactionSynchronizationManager.bindResource(state, this);
    }

    private void unbind() {
        if (TransactionSynchronizationManager.getResource(state) == this) {
            TransactionSynchronizationManager.unbindResourceIfPossible(state);
        }
    }

    /** What comes now is not part of it any more. */
    private boolean isWritten() {
        return over || ending != null;
    }

    boolean isOnlyFence() {
        return entries.isEmpty() && removals.isEmpty();
    }

    void add(Map<String, String> added, Set<String> removed) {
        removed.forEach(entries::remove);
        removals.addAll(removed);
        removals.removeAll(added.keySet());
        entries.putAll(added);
    }

    Map<String, String> entries() {
        Map<String, String> all = new HashMap<>(state.acknowledged());
        removals.forEach(all::remove);
        all.putAll(entries);
        return Collections.unmodifiableMap(all);
    }

    /** Hears of the end before others do, who may then read the state. */
    @Override
    public int getOrder() {
        return Ordered.HIGHEST_PRECEDENCE;
    }

    @Override
    public void suspend() {
        unbind();
    }

    @Override
    public void resume() {
        if (!over && current(state) == null) {
            bind();
        }
    }

    @Override
    public void savepoint(Object savepoint) {
        savepoints.push(new Savepoint(savepoint, Map.copyOf(entries), Set.copyOf(removals)));
    }

    /** Of a savepoint that is older than this commit nothing is known, and nothing of this commit was there. */
    @Override
    public void savepointRollback(Object savepoint) {
        Savepoint found = new Savepoint(savepoint, Map.of(), Set.of());
        while (!savepoints.isEmpty()) {
            Savepoint newest = savepoints.pop();
            if (newest.key.equals(savepoint)) {
                found = newest;
                savepoints.push(newest);
                break;
            }
        }
        entries = new HashMap<>(found.entries);
        removals = new HashSet<>(found.removals);
    }

    /** As the last statement of the transaction. */
    void write() {
        connection = TransactionConnection.of(state.database());
        if (connection != null) {
            ending = state.join(connection.connection(), Map.copyOf(entries), Set.copyOf(removals));
        }
    }

    @Override
    public void afterCommit() {
        if (ending != null) {
            end(true);
        }
    }

    /** A scope that joined a transaction which had ended hears that nothing is known. */
    @Override
    public void afterCompletion(int status) {
        if (!over) {
            end(status == STATUS_COMMITTED);
        }
    }

    private void end(boolean committed) {
        over = true;
        unbind();
        try {
            if (ending != null) {
                ending.ended(committed);
            } else if (committed && !isOnlyFence()) {
                writeAlone();
            }
        } finally {
            if (connection != null) {
                connection.close();
            }
        }
    }

    /** Repeats a write that fails: from an older checkpoint, the work that was committed would be done again. */
    private void writeAlone() {
        long begunNs = System.nanoTime();
        for (boolean warned = false; ; warned = true) {
            try {
                state.commitAlone(entries, removals);
                return;
            } catch (StateStoreException e) {
                if (System.nanoTime() - begunNs > PATIENCE_NS
                        || Thread.currentThread().isInterrupted()) {
                    throw e;
                }
                if (!warned) {
                    LOG.warn(
                            "A transaction has committed, but its checkpoint can't be written yet; retrying. {}",
                            e.getMessage());
                }
            }
            LockSupport.parkNanos(RETRY_NS);
        }
    }
}
