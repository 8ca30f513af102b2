package io.leasehold.internal.state;

import io.leasehold.state.LeaderState;
import io.leasehold.state.Transactions;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The entry point of every commit, for the state of a term and of a partition alike. A commit takes one of three routes, and
 * each ends in one method of the subclass:
 *
 * <ol>
 *   <li>Outside a transaction, {@link #commitAlone} writes it at once.
 *   <li>In a transaction on the state's database, {@link Transactions} buffers it. Just before the transaction commits, {@link
 *       #join} writes the buffer on the transaction's connection. That fails if a successor has opened the state, and the
 *       transaction then rolls back.
 *   <li>In any other transaction, it is buffered too. {@link #commitAfterTransaction} writes it once the transaction has
 *       committed, so work can be repeated but not lost.
 * </ol>
 *
 * <p>The fence itself is in the store. For servers, see {@code ConditionalStateStore.requireOwn}. In the starter, {@code
 * JoinedCommit} holds the buffer.
 */
public abstract class TransactionalState implements LeaderState, Transactions.TermState {
    private final Transactions transactions;
    private final Set<String> deferrable = ConcurrentHashMap.newKeySet();

    protected TransactionalState(Transactions transactions) {
        this.transactions = transactions;
    }

    /**
     * Throws a {@link io.leasehold.NotHolderException} if this process may no longer use the state.
     *
     * @param action for the message
     */
    protected abstract void requireUsable(String action);

    @Override
    public final Map<String, String> entries() {
        requireUsable("read its state");
        return ReservedEntries.hide(transactions.entries(this));
    }

    @Override
    public final void commit(Map<String, String> entries, Set<String> removals) {
        StateChange change = new StateChange(entries, removals);
        ReservedEntries.requireNone(change.entries().keySet());
        ReservedEntries.requireNone(change.removals());
        requireUsable("commit");
        // To Transactions, an empty change means a fence.
        boolean buffered = !change.isEmpty() && transactions.join(this, change.entries(), change.removals());
        if (!buffered) {
            commitAlone(change.entries(), change.removals());
        }
    }

    /**
     * Sets an entry when the thread's transaction commits. It may be one of the {@link ReservedEntries}.
     *
     * @return false if {@link Transactions} knows no such transaction; nothing is written then
     */
    public final boolean commitWithTransaction(String key, String value) {
        StateChange change = new StateChange(Map.of(key, value), Set.of());
        requireUsable("commit");
        return transactions.join(this, change.entries(), change.removals());
    }

    /** Lets this entry be written after its transaction, if the transaction would otherwise fail with a conflict. */
    public final void allowDeferring(String key) {
        deferrable.add(key);
    }

    final boolean isDeferrable(Map<String, String> entries, Set<String> removals) {
        return !entries.isEmpty() && removals.isEmpty() && deferrable.containsAll(entries.keySet());
    }

    @Override
    public final void fence() {
        requireUsable("fence a transaction");
        if (!transactions.join(this, Map.of(), Set.of())) {
            throw new IllegalStateException(this + ": fence() has to be called in a transaction");
        }
    }

    /** Runs the work, and fences its transactions with this state. */
    public final void fenceAll(Runnable work) {
        transactions.fenceAll(this, work);
    }
}
