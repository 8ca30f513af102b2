package io.leasehold.spring.transaction;

import io.leasehold.spring.internal.transaction.ThreadTransaction;
import io.leasehold.state.StateStoreException;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.JdbcTransactionObjectSupport;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.support.TransactionSynchronizationUtils;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.ReflectionUtils;

/**
 * The rules for a checkpoint in a callback that follows a commit or a rollback. Spring lets such a callback use the ended
 * transaction, but doesn't commit it again. Its rows are stored later, when the connection is reset, or never.
 */
final class EndedTransaction {

    private static final Set<String> SCOPES =
            Set.of(TransactionAspectSupport.class.getName(), TransactionTemplate.class.getName());

    private EndedTransaction() {}

    /** Refuses a checkpoint in a transactional method that has joined the ended transaction. */
    static void requireNotJoined(CurrentTransaction ended) {
        if (ThreadTransaction.isActive() && (!ended.isRegistered() || isInScopeOfAfterCommit())) {
            throw refusal();
        }
    }

    /** A scope that joins during {@code afterCompletion} gets new synchronizations. During {@code afterCommit}, it leaves no trace. */
    private static boolean isInScopeOfAfterCommit() {
        return StackWalker.getInstance()
                .walk(frames -> frames.map(StackWalker.StackFrame::getClassName)
                        .takeWhile(name -> !name.equals(TransactionSynchronizationUtils.class.getName()))
                        .anyMatch(SCOPES::contains));
    }

    /** Stores what the callback has written so far, as auto-commit would have. The checkpoint then follows its rows. */
    static void commitLateRows(CurrentTransaction ended) {
        if (ended.isOutcomeUnknown() || (ended.isOrm() && hasUnflushedEntities(ended))) {
            throw refusal();
        }
        if (ThreadTransaction.HAS_JDBC
                && ended.transaction() instanceof JdbcTransactionObjectSupport jdbc
                && jdbc.hasConnectionHolder()) {
            commit(jdbc.getConnectionHolder().getConnection());
        }
    }

    /** Only Hibernate's session can tell. Neither it nor JPA is a dependency. */
    private static boolean hasUnflushedEntities(CurrentTransaction ended) {
        Object entities = call(call(ended.transaction(), "getEntityManagerHolder"), "getEntityManager");
        return Boolean.TRUE.equals(call(entities, "isDirty"));
    }

    private static @Nullable Object call(@Nullable Object target, String getter) {
        Method method = target == null ? null : ReflectionUtils.findMethod(target.getClass(), getter);
        if (method == null) {
            return null;
        }
        ReflectionUtils.makeAccessible(method);
        return ReflectionUtils.invokeMethod(method, target);
    }

    private static void commit(Connection connection) {
        try {
            if (!connection.getAutoCommit()) {
                connection.commit();
            }
        } catch (SQLException e) {
            throw new StateStoreException(
                    "The checkpoint wasn't written, because the statements before it can't be committed", e);
        }
    }

    private static IllegalStateException refusal() {
        return new IllegalStateException("A checkpoint can't be part of a transaction that has ended, as it has in a"
                + " @TransactionalEventListener or an afterCommit callback. Nothing was written to the state. Write the rows"
                + " and the checkpoint in a new transaction: @Transactional(propagation = Propagation.REQUIRES_NEW)");
    }
}
