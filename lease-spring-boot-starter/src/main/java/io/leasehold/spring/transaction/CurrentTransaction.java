package io.leasehold.spring.transaction;

import io.leasehold.spring.internal.transaction.ExpectedFence;
import io.leasehold.state.Transactions;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.springframework.core.Ordered;
import org.springframework.transaction.jta.JtaTransactionObject;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.SmartTransactionObject;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionSynchronizationUtils;

/**
 * One Spring transaction of this thread, and the states that have joined it. It passes the transaction's callbacks on to them.
 * {@link TransactionStack} has the transactions around it.
 */
final class CurrentTransaction implements TransactionSynchronization, ExpectedFence, Ordered {

    private enum Phase {
        OPEN,
        /** The states are written, and the manager commits. */
        COMMITTING,
        /** The states aren't written, because JPA answers the manager's commit with a rollback. */
        DOOMED,
        /** It has committed or rolled back, and the application's callbacks run. */
        ENDED
    }

    /** The manager's transaction object. Null if its begin went unnoticed, as with a manager that isn't a bean. */
    private final @Nullable Object transaction;

    private final @Nullable CurrentTransaction enclosing;
    private final @Nullable EarlyRollback earlyRollback;
    private final Map<Transactions.TermState, JoinedCommit> commits = new HashMap<>();
    private final long begunNs = System.nanoTime();
    private volatile Phase phase = Phase.OPEN;
    private boolean suspended;
    private boolean scopeSucceeded;
    private boolean outcomeUnknown;
    private boolean markedForRollback;

    CurrentTransaction(
            @Nullable Object transaction,
            @Nullable CurrentTransaction enclosing,
            @Nullable EarlyRollback earlyRollback) {
        this.transaction = transaction;
        this.enclosing = enclosing;
        this.earlyRollback = earlyRollback;
    }

    @Nullable
    EarlyRollback earlyRollback() {
        return earlyRollback;
    }

    @Nullable
    Object transaction() {
        return transaction;
    }

    /** A transaction of another manager that stays open around this one, and so may have rows of the same work. */
    @Nullable
    CurrentTransaction enclosing() {
        return enclosing;
    }

    boolean isJta() {
        return transaction instanceof JtaTransactionObject;
    }

    boolean isOrm() {
        return transaction != null && transaction.getClass().getName().startsWith("org.springframework.orm.");
    }

    boolean beganBefore(long timeNs) {
        return timeNs - begunNs >= 0;
    }

    boolean hasEnded() {
        return phase == Phase.ENDED;
    }

    boolean isOutcomeUnknown() {
        return outcomeUnknown;
    }

    /** Whether Spring has suspended its callbacks. Another manager does that too, and leaves the transaction itself open. */
    boolean isSuspended() {
        return suspended;
    }

    /** Whether it is among the thread's synchronizations, which must be active. Spring removes it before {@code afterCompletion}. */
    boolean isRegistered() {
        return TransactionSynchronizationManager.getSynchronizations().contains(this);
    }

    /** Joins the state to this transaction, unless it has already joined. */
    JoinedCommit join(Transactions.TermState state, Fencing fencing) {
        JoinedCommit commit = commits.get(state);
        if (commit == null) {
            commit = new JoinedCommit(state, fencing, this);
            commits.put(state, commit);
            // Otherwise the thread's connections may be those of an inner transaction.
            if (!suspended) {
                if (earlyRollback == null) {
                    commit.begin();
                } else {
                    earlyRollback.watch(commit::begin, fencing);
                }
            }
        }
        return commit;
    }

    /** The state as this transaction sees it. */
    Map<String, String> entries(Transactions.TermState state) {
        Map<String, String> before = enclosing == null ? state.acknowledged() : enclosing.entries(state);
        JoinedCommit commit = commits.get(state);
        return commit == null ? before : commit.changes().appliedTo(before);
    }

    /** One of the {@link #entries}, without a copy of the others. */
    Optional<String> get(Transactions.TermState state, String key) {
        Optional<String> before = enclosing == null ? state.acknowledged(key) : enclosing.get(state, key);
        JoinedCommit commit = commits.get(state);
        return commit == null ? before : commit.changes().appliedTo(key, before);
    }

    @Override
    public @Nullable BooleanSupplier expectFence(Transactions.TermState state) {
        JoinedCommit commit = commits.get(state);
        return commit == null ? null : commit.expectFence();
    }

    /**
     * Writes the states. This runs after all synchronizations and just before the commit, because a successor has to wait for the
     * state's lock. JPA is flushed first, since a flush may fail or wait. Other managers would only repeat the callbacks.
     */
    void beforeCommit(DefaultTransactionStatus status) {
        if (phase == Phase.OPEN && markedForRollback) {
            phase = Phase.DOOMED;
        }
        // Each context that shares the manager calls this.
        if (phase == Phase.OPEN) {
            if (isOrm() && !commits.isEmpty()) {
                status.flush();
            }
            write();
            phase = Phase.COMMITTING;
        }
    }

    /** Only JPA's mark is final. Other managers keep their own, and still commit if a {@code beforeCommit} callback has set it. */
    private boolean hasFinalRollbackMark() {
        return transaction instanceof SmartTransactionObject jpa
                && transaction.getClass().getName().startsWith("org.springframework.orm.jpa.JpaTransactionManager")
                && jpa.isRollbackOnly();
    }

    /**
     * Partitions without records share a row. Writes go before fences, because upgrading a shared lock can deadlock. So can
     * transactions that lock several states in different orders.
     */
    private void write() {
        commits.values().stream()
                .sorted(Comparator.comparing(JoinedCommit::isOnlyFence).thenComparing(JoinedCommit::stateName))
                .forEachOrdered(JoinedCommit::write);
    }

    /** Completes before the application's synchronizations, so that they read the new state. */
    @Override
    public int getOrder() {
        return Ordered.HIGHEST_PRECEDENCE;
    }

    @Override
    public void suspend() {
        suspended = true;
    }

    @Override
    public void resume() {
        suspended = false;
        TransactionStack.resume(this);
    }

    @Override
    public void savepoint(Object savepoint) {
        if (earlyRollback != null) {
            earlyRollback.savepointWasSet();
        }
        commits.values().forEach(commit -> commit.changes().savepoint(savepoint));
    }

    @Override
    public void savepointRollback(Object savepoint) {
        commits.values().forEach(commit -> commit.changes().rollBackTo(savepoint));
    }

    @Override
    public void beforeCommit(boolean readOnly) {
        if (transaction == null) {
            write();
        } else if (transaction instanceof JtaTransactionObject jta && !commits.isEmpty() && !jta.isRollbackOnly()) {
            // With JTA, Spring closes the EntityManager before the states are written.
            TransactionSynchronizationUtils.triggerFlush();
        }
    }

    @Override
    public void beforeCompletion() {
        commits.values().forEach(JoinedCommit::beforeCompletion);
        // Spring reads the mark next. It would report a commit despite a later one.
        markedForRollback = !commits.isEmpty() && hasFinalRollbackMark();
    }

    /** Spring also calls this at the end of a scope that has only joined a transaction which went unnoticed. */
    @Override
    public void afterCommit() {
        scopeSucceeded = true;
        if (transaction != null) {
            end(STATUS_COMMITTED);
        }
    }

    /** A scope that has only joined the enclosing transaction ends with an unknown status, and leaves the outcome to that one. */
    @Override
    public void afterCompletion(int status) {
        boolean isAnnounced = phase != Phase.OPEN || status != STATUS_UNKNOWN;
        end(status == STATUS_UNKNOWN && scopeSucceeded && enclosing != null ? STATUS_COMMITTED : status);
        if (transaction == null || !isAnnounced) {
            // No manager will report the end of the callbacks.
            TransactionStack.remove(this);
        }
    }

    private void end(int reported) {
        if (phase != Phase.ENDED) {
            int status = phase == Phase.DOOMED ? STATUS_ROLLED_BACK : reported;
            phase = Phase.ENDED;
            outcomeUnknown = status == STATUS_UNKNOWN;
            List<JoinedCommit> joined = List.copyOf(commits.values());
            commits.clear();
            if (status == STATUS_COMMITTED && isOrm()) {
                // Precedes all resets, because a failed one closes the connection too.
                joined.forEach(JoinedCommit::warnOfEarlyRelease);
            }
            joined.forEach(commit -> commit.complete(status == STATUS_COMMITTED));
        }
    }
}
