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
 * A transaction of Spring whose begin and commit are heard of, and what it commits to states. Used by its thread. It is bound to
 * the thread until the transaction has ended, except while it is suspended.
 */
final class CurrentTransaction implements TransactionSynchronization, Ordered {
    /** What its transaction manager knows of it. */
    private final Object transaction;

    private final List<JoinedCommit> commits = new ArrayList<>();
    private boolean over;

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

    /** Null where there is none, or it has ended. */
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
     * After everybody's callbacks, and immediately before the commit: from now on successors wait. What JPA has not written yet
     * is written first, because it may fail or wait. Other managers would only ask the callbacks again.
     */
    void beforeCommit(DefaultTransactionStatus status) {
        if (!commits.isEmpty()) {
            if (isJta() || transaction.getClass().getName().startsWith("org.springframework.orm.")) {
                status.flush();
            }
            // Several can lock one row, and two transactions that share it before they change it would wait for each
            // other.
            commits.sort(Comparator.comparing(JoinedCommit::isOnlyFence));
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
        if (!over) {
            bind();
        }
    }

    @Override
    public void afterCompletion(int status) {
        over = true;
        unbind();
    }
}
