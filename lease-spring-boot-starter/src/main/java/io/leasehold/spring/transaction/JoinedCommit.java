package io.leasehold.spring.transaction;

import io.leasehold.state.Transactions;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.core.Ordered;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The part that one state plays in one Spring transaction. The numbered methods run in that order, on the transaction's thread.
 *
 * <p>If the transaction is on the state's database, the changes are its last statement, and the transaction is fenced.
 * Otherwise they are written after it has committed.
 */
final class JoinedCommit implements TransactionSynchronization, Ordered {
    private final Transactions.TermState state;
    private final Fencing fencing;
    private final PendingChanges changes = new PendingChanges();

    /** Null if the transaction's manager isn't a bean, so that its begin went unnoticed. */
    private final @Nullable CurrentTransaction transaction = CurrentTransaction.get();

    private Transactions.@Nullable Enlistment enlistment;
    private boolean lookedUp;

    /** Set once the changes are written in the transaction. */
    private Transactions.@Nullable Ending written;

    private boolean completed;

    private JoinedCommit(Transactions.TermState state, Fencing fencing) {
        this.state = state;
        this.fencing = fencing;
    }

    /** 1. Joins the current transaction, unless the state has already joined it. */
    static JoinedCommit of(Transactions.TermState state, Fencing fencing) {
        JoinedCommit found = current(state);
        if (found != null && !found.completed && found.written == null) {
            return found;
        }
        if (found != null) {
            // Called from a completion callback. It is too late to add to the earlier write.
            found.unbind();
        }
        JoinedCommit commit = new JoinedCommit(state, fencing);
        commit.bind();
        TransactionSynchronizationManager.registerSynchronization(commit);
        commit.begin();
        return commit;
    }

    /**
     * Tags the transaction, so that a successor can abort it. Doesn't throw, because Spring would not clean up a transaction that
     * has just begun. Step 3 repeats a failed lookup.
     */
    private void begin() {
        if (transaction == null) {
            return;
        }
        transaction.add(this);
        try {
            Transactions.Enlistment found = fencing.mayTag(transaction, state) ? enlistment() : null;
            if (found != null) {
                found.tag();
            }
        } catch (RuntimeException e) {
            fencing.warnOfMissingTag(String.valueOf(e.getMessage()));
        }
    }

    /** 2. Buffers a commit of the application. */
    void add(Map<String, String> entries, Set<String> removals) {
        changes.add(entries, removals);
    }

    /** 3. Locks and writes the state just before the transaction commits. An exception rolls the transaction back. */
    void write() {
        Transactions.Enlistment found = enlistment();
        if (found == null) {
            fencing.warn(Fencing.reason(transaction, state.database()));
            state.checkCommit(changes.entries(), changes.removals());
            return;
        }
        written = found.join(changes.entries(), changes.removals());
    }

    /** 4. Reports the outcome to the state, or writes the changes now if the transaction could not include them. */
    private void complete(boolean committed) {
        completed = true;
        unbind();
        try {
            if (written != null) {
                written.ended(committed);
            } else if (committed && !changes.isEmpty()) {
                state.commitAfterTransaction(changes.entries(), changes.removals());
            }
        } finally {
            if (enlistment != null) {
                enlistment.close();
            }
        }
    }

    /** Null if there is no transaction, or the state hasn't joined it. */
    static @Nullable JoinedCommit current(Transactions.TermState state) {
        return (JoinedCommit) TransactionSynchronizationManager.getResource(state);
    }

    /** The state as this transaction sees it. */
    Map<String, String> entries() {
        return changes.appliedTo(state.acknowledged());
    }

    String stateName() {
        return state.toString();
    }

    boolean isOnlyFence() {
        return changes.isEmpty();
    }

    void requireFence() {
        if (enlistment() == null) {
            throw new IllegalStateException("The transaction can't be fenced: "
                    + Fencing.reason(transaction, state.database()).reason() + ".");
        }
    }

    /** Null if the transaction can't include the state. */
    private Transactions.@Nullable Enlistment enlistment() {
        if (!lookedUp) {
            enlistment = fencing.enlist(transaction, state);
            lookedUp = true;
        }
        return enlistment;
    }

    private void bind() {
        TransactionSynchronizationManager.bindResource(state, this);
    }

    private void unbind() {
        if (current(state) == this) {
            TransactionSynchronizationManager.unbindResourceIfPossible(state);
        }
    }

    /** Completes before the application's synchronizations, so that they read the new state. */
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
        if (!completed && current(state) == null) {
            bind();
        }
    }

    @Override
    public void savepoint(Object savepoint) {
        changes.savepoint(savepoint);
    }

    @Override
    public void savepointRollback(Object savepoint) {
        changes.rollBackTo(savepoint);
    }

    /** With a known manager, {@link CurrentTransaction} calls {@link #write()} later, after all other synchronizations. */
    @Override
    public void beforeCommit(boolean readOnly) {
        if (transaction == null) {
            write();
        }
    }

    @Override
    public void beforeCompletion() {
        if (enlistment instanceof JdbcEnlistment jdbc) {
            jdbc.beforeCompletion();
        }
    }

    @Override
    public void afterCommit() {
        if (written != null) {
            complete(true);
        }
    }

    /** The status is unknown for a scope that joined a transaction after its end. */
    @Override
    public void afterCompletion(int status) {
        if (!completed) {
            complete(status == STATUS_COMMITTED);
        }
    }
}
