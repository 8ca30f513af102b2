package io.leasehold.internal.state;

import io.leasehold.internal.RunningCalls;
import io.leasehold.internal.sql.CombinedCheck;
import io.leasehold.state.LeaderState;
import io.leasehold.state.StateSession;
import io.leasehold.state.Transactions;
import java.sql.Connection;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * The entry point of every commit, for the state of a term and of a partition alike. A commit takes one of three routes, and
 * each ends in one method of the subclass:
 *
 * <ol>
 *   <li>Outside a transaction, {@link #commitAlone} writes it at once.
 *   <li>In a transaction on the state's database, {@link Transactions} buffers it. Just before the transaction commits, {@link
 *       #joinWith} writes the buffer within it, for JDBC and MongoDB alike. That fails if a successor has opened the state,
 *       and the transaction then rolls back.
 *   <li>In any other transaction, it is buffered too. {@link #commitAfterTransaction} writes it once the transaction has
 *       committed, so work can be repeated but not lost.
 * </ol>
 *
 * <p>The fence itself is in the store. For servers, see {@code ConditionalStateStore.requireOwn}. In the starter, {@code
 * JoinedCommit} holds the buffer.
 */
public abstract class TransactionalState implements LeaderState, Transactions.TermState {
    /** Locks and changes the stored state within one transaction, as {@link StateSession#join} describes. */
    public interface Write {
        StateSession.Joined join(Duration limit, @Nullable UnaryOperator<Map<String, String>> change);
    }

    final StateSession session;
    private final Transactions transactions;
    private final Set<String> deferrable = ConcurrentHashMap.newKeySet();
    private final Map<String, OrderedEntry> ordered = new ConcurrentHashMap<>();

    protected TransactionalState(StateSession session, Transactions transactions) {
        this.session = session;
        this.transactions = transactions;
    }

    /** Creates a state whose entries are stored in another one. */
    protected TransactionalState(TransactionalState stored, Transactions transactions) {
        this(stored.session, transactions);
    }

    /** The only route into a transaction. Without entries and removals, the transaction is only fenced. */
    public abstract Transactions.Ending joinWith(Write write, Map<String, String> entries, Set<String> removals);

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
    public final Optional<String> get(String key) {
        requireUsable("read its state");
        return ReservedEntries.isReserved(key) ? Optional.empty() : transactions.get(this, key);
    }

    /** Like {@link #commitAlone}, for checkpoints that were stored elsewhere. Only the store's size limit applies. */
    public abstract void commitCopy(Map<String, String> entries, Set<String> removals);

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
            RunningCalls.markProgress();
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

    /** Applies the rule to all later writes of the entry in this term, unless the entry already has one. */
    public final void keepInOrder(String key, OrderedEntry rule) {
        ordered.putIfAbsent(key, rule);
    }

    final StateChange changeOf(Map<String, String> entries, Set<String> removals, StateChange.Kind kind) {
        return new StateChange(entries, removals, kind, ordered);
    }

    private boolean isDeferrable(Map<String, String> entries, Set<String> removals) {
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

    /** The most bytes that all entries may have as JSON. */
    public final long sizeLimit() {
        return session.sizeLimit();
    }

    @Override
    public final Transactions.Ending join(Connection transaction, Map<String, String> entries, Set<String> removals) {
        return isDeferrable(entries, removals)
                ? new DeferrableWrite(this, transaction).join(entries)
                : joinWith((limit, change) -> session.join(transaction, limit, change), entries, removals);
    }

    /**
     * Does the work of {@link #leadsElsewhere} and {@link #join} in one round trip, if the connection leads to the state.
     * Returns null if the caller has to use those two methods. The transaction is unchanged then.
     */
    public final Transactions.@Nullable Ending checkAndJoin(
            Connection transaction, Map<String, String> entries, Set<String> removals) {
        return session instanceof CombinedCheck check
                ? check.withCheck(transaction, () -> join(transaction, entries, removals))
                : null;
    }

    @Override
    public final Transactions.@Nullable Enlistment enlist(Object transaction) {
        StateSession.Enlistment own = session.enlist(transaction);
        return own == null ? null : new ForwardingEnlistment(this, own);
    }

    @Override
    public final @Nullable DataSource database() {
        return session.database();
    }

    @Override
    public final boolean isReachedBy(Connection connection) {
        return session.isReachedBy(connection);
    }

    @Override
    public final boolean leadsElsewhere(Connection connection) {
        return session.leadsElsewhere(connection);
    }

    @Override
    public final void tag(Connection transaction) {
        session.tag(transaction);
    }

    @Override
    public final void restore(Connection connection) {
        session.restore(connection);
    }
}
