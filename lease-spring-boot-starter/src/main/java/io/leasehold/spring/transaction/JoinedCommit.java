package io.leasehold.spring.transaction;

import io.leasehold.state.Transactions;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.core.Ordered;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * What one transaction commits to one state. Where the transaction is on another database than the state, or on none, it is
 * written after the transaction. Used by the transaction's thread.
 */
final class JoinedCommit implements TransactionSynchronization, Ordered {

    private record Savepoint(Object key, Map<String, String> entries, Set<String> removals) {}

    private final Transactions.TermState state;
    private final Fencing fencing;
    private final @Nullable CurrentTransaction transaction = CurrentTransaction.get();
    private final Deque<Savepoint> savepoints = new ArrayDeque<>();
    private Map<String, String> entries = new HashMap<>();
    private Set<String> removals = new HashSet<>();
    private @Nullable TransactionConnection connection;
    private Transactions.@Nullable Ending ending;
    private boolean tagged;
    private boolean lookedUp;
    private boolean over;

    private JoinedCommit(Transactions.TermState state, Fencing fencing) {
        this.state = state;
        this.fencing = fencing;
    }

    /** That of the current transaction, which is told of its end. */
    static JoinedCommit of(Transactions.TermState state, Fencing fencing) {
        JoinedCommit found = current(state);
        if (found != null && found.isWritten()) {
            found.unbind();
            found = null;
        }
        if (found == null) {
            found = new JoinedCommit(state, fencing);
            found.bind();
            TransactionSynchronizationManager.registerSynchronization(found);
            found.begin();
        }
        return found;
    }

    /** Doesn't throw, because Spring would not clean up a transaction that has just begun. The commit repeats a failed lookup. */
    private void begin() {
        if (transaction == null) {
            return;
        }
        transaction.add(this);
        try {
            TransactionConnection found = state.database() != null && fencing.mayTag(transaction) ? connection() : null;
            if (found != null) {
                found.accept(state::tag);
                tagged = true;
            }
        } catch (RuntimeException e) {
            fencing.warnOfMissingTag(String.valueOf(e.getMessage()));
        }
    }

    private @Nullable TransactionConnection connection() {
        if (!lookedUp) {
            connection = fencing.connection(transaction, state.database(), state::isReachedBy);
            lookedUp = true;
        }
        return connection;
    }

    void requireFence() {
        if (connection() == null) {
            throw new IllegalStateException("The transaction can't be fenced: "
                    + Fencing.reason(transaction, state.database()).reason() + ".");
        }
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
        TransactionConnection found = connection();
        if (found != null) {
            found.accept(own -> {
                ending = state.join(own, Map.copyOf(entries), Set.copyOf(removals));
                tagged = false;
                if (isJta()) {
                    state.restore(own);
                }
            });
        } else {
            fencing.warn(Fencing.reason(transaction, state.database()));
            state.checkCommit(entries, removals);
        }
    }

    /** The last callback before the commit if the transaction manager is unknown. */
    @Override
    public void beforeCommit(boolean readOnly) {
        if (transaction == null) {
            write();
        }
    }

    /** JTA returns the connection to its pool during the completion, so it has to be restored before. */
    private boolean isJta() {
        return transaction != null && transaction.isJta();
    }

    @Override
    public void beforeCompletion() {
        if (isJta()) {
            removeTag();
        }
    }

    private void removeTag() {
        if (tagged && connection != null) {
            tagged = false;
            connection.accept(state::restore);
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
                state.commitAfterTransaction(entries, removals);
            }
        } finally {
            removeTag();
        }
    }
}
