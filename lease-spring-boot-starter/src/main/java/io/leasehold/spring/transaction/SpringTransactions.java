package io.leasehold.spring.transaction;

import io.leasehold.state.Transactions;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** The transactions that are bound to a thread by Spring, whatever manages them. */
final class SpringTransactions implements Transactions {
    private static final ThreadLocal<@Nullable TermState> AT_WORK = new ThreadLocal<>();

    /** Fences the current transaction if there is one, it is on the database of the state, and it may write. */
    static void fenceIfPossible(@Nullable TermState state) {
        if (state != null
                && TransactionSynchronizationManager.isActualTransactionActive()
                && TransactionSynchronizationManager.isSynchronizationActive()
                && !TransactionSynchronizationManager.isCurrentTransactionReadOnly()
                && TransactionConnection.isOn(state.database())) {
            JoinedCommit unused = JoinedCommit.of(state);
        }
    }

    /** The state of the partition that this thread works on. */
    static @Nullable TermState atWork() {
        return AT_WORK.get();
    }

    @Override
    public void fenceAll(TermState state, Runnable work) {
        TermState before = AT_WORK.get();
        AT_WORK.set(state);
        try {
            fenceIfPossible(state);
            work.run();
        } finally {
            if (before == null) {
                AT_WORK.remove();
            } else {
                AT_WORK.set(before);
            }
        }
    }

    @Override
    public boolean join(TermState state, Map<String, String> entries, Set<String> removals) {
        if (!TransactionSynchronizationManager.isActualTransactionActive()
                || !TransactionSynchronizationManager.isSynchronizationActive()) {
            return false;
        }
        if (TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
            throw new IllegalStateException("A read-only transaction can't change the state or be fenced."
                    + " Remove readOnly = true, or commit outside of the transaction.");
        }
        if (entries.isEmpty() && removals.isEmpty() && !TransactionConnection.isOn(state.database())) {
            throw new IllegalStateException(
                    "The transaction can't be fenced: it isn't on the database that the state is in."
                            + " Set lease.state.store=jdbc, and let the state and the transaction use the same DataSource.");
        }
        JoinedCommit.of(state).add(entries, removals);
        return true;
    }

    @Override
    public Map<String, String> entries(TermState state) {
        JoinedCommit joined = JoinedCommit.current(state);
        return joined == null ? state.acknowledged() : joined.entries();
    }
}
