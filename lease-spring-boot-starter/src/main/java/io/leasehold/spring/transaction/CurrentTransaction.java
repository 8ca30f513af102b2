package io.leasehold.spring.transaction;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.core.Ordered;
import org.springframework.transaction.jta.JtaTransactionObject;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * A Spring transaction that {@link TransactionListener} observes, and the states that have joined it. It is bound to its thread
 * until it completes, except while it is suspended.
 */
final class CurrentTransaction implements TransactionSynchronization, Ordered {
    /** The manager's transaction object. */
    private final Object transaction;

    private final List<JoinedCommit> commits = new ArrayList<>();
    private boolean completed;

    private CurrentTransaction(Object transaction) {
        this.transaction = transaction;
    }

    /** Called as soon as the transaction has begun, by each application context that shares its manager. */
    static void beginOnce(Object transaction) {
        CurrentTransaction current = get();
        if (current != null && current.transaction == transaction) {
            return;
        }
        CurrentTransaction begun = new CurrentTransaction(transaction);
        TransactionSynchronizationManager.unbindResourceIfPossible(CurrentTransaction.class);
        begun.bind();
        TransactionSynchronizationManager.registerSynchronization(begun);
    }

    /** Null if there is no transaction, or it has completed. */
    static @Nullable CurrentTransaction get() {
        return (CurrentTransaction) TransactionSynchronizationManager.getResource(CurrentTransaction.class);
    }

    void add(JoinedCommit commit) {
        commits.add(commit);
    }

    boolean isJta() {
        return transaction instanceof JtaTransactionObject;
    }

    Object transaction() {
        return transaction;
    }

    /**
     * Writes the states. This runs after all synchronizations and just before the commit, because a successor has to wait for the
     * state's lock. JPA is flushed first, since a flush may fail or wait. Other managers would only repeat the callbacks.
     */
    void beforeCommit(DefaultTransactionStatus status) {
        if (!commits.isEmpty()) {
            if (isJta() || transaction.getClass().getName().startsWith("org.springframework.orm.")) {
                status.flush();
            }
            // Partitions without records share a row. Writes go before fences, because upgrading a shared lock can
            // deadlock. So can transactions that lock several states in different orders.
            commits.sort(Comparator.comparing(JoinedCommit::isOnlyFence).thenComparing(JoinedCommit::stateName));
            commits.forEach(JoinedCommit::write);
            // Each context that shares the manager calls this.
            commits.clear();
        }
    }

    private void bind() {
        TransactionSynchronizationManager.bindResource(CurrentTransaction.class, this);
    }

    private static void unbind() {
        TransactionSynchronizationManager.unbindResourceIfPossible(CurrentTransaction.class);
    }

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
        if (!completed) {
            bind();
        }
    }

    @Override
    public void afterCompletion(int status) {
        completed = true;
        unbind();
    }
}
