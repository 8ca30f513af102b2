package io.leasehold.spring.transaction;

import io.leasehold.spring.internal.transaction.ThreadTransaction;
import io.leasehold.spring.internal.work.LeaderContext;
import io.leasehold.state.Transactions;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** The transactions that are bound to a thread by Spring, whatever manages them. */
final class SpringTransactions implements Transactions {

    private static final String REACTIVE_METHODS =
            "org.springframework.transaction.interceptor.TransactionAspectSupport$ReactiveTransactionSupport";

    private final Fencing fencing;

    SpringTransactions(Fencing fencing) {
        this.fencing = fencing;
    }

    /** Lets the current transaction commit only within the state's term, if there is one and it may write. */
    static void fence(@Nullable TermState state, Fencing fencing) {
        CurrentTransaction current = state != null && ThreadTransaction.isWriting() ? TransactionStack.current() : null;
        if (state != null && current != null) {
            JoinedCommit unused = current.join(state, fencing);
        }
    }

    @Override
    public void fenceAll(TermState state, Runnable work) {
        LeaderContext.runOnPartition(state, () -> {
            fence(state, fencing);
            work.run();
        });
    }

    @Override
    public boolean join(TermState state, Map<String, String> entries, Set<String> removals) {
        CurrentTransaction transaction = TransactionStack.forCheckpoint(fencing);
        boolean isOnlyFence = entries.isEmpty() && removals.isEmpty();
        if (transaction == null && PendingChanges.hasCheckpoint(entries, removals)) {
            requireNoReactiveTransaction();
        }
        if (transaction == null || (isOnlyFence && transaction.isSuspended())) {
            return false;
        }
        if (!transaction.isSuspended() && TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
            throw new IllegalStateException("A read-only transaction can't change the state or be fenced."
                    + " Remove readOnly = true, or commit outside of the transaction.");
        }
        JoinedCommit commit = transaction.join(state, fencing);
        if (isOnlyFence) {
            commit.requireFence();
        }
        commit.add(entries, removals);
        return true;
    }

    /** Only the body of a transactional method shows on the stack. An operator's callback leaves no trace of its transaction. */
    private static void requireNoReactiveTransaction() {
        if (StackWalker.getInstance()
                .walk(frames -> frames.anyMatch(frame -> frame.getClassName().equals(REACTIVE_METHODS)))) {
            throw new IllegalStateException(
                    "A checkpoint can't be part of a reactive transaction, because it would survive"
                            + " a rollback. It wasn't written. Block until the transaction has completed, and commit it then.");
        }
    }

    @Override
    public Map<String, String> entries(TermState state) {
        CurrentTransaction transaction = TransactionStack.forReading();
        return transaction == null ? state.acknowledged() : transaction.entries(state);
    }

    @Override
    public Optional<String> get(TermState state, String key) {
        CurrentTransaction transaction = TransactionStack.forReading();
        return transaction == null ? state.acknowledged(key) : transaction.get(state, key);
    }
}
