package io.leasehold.spring.transaction;

import io.leasehold.spring.internal.transaction.ThreadTransaction;
import io.leasehold.state.StateStoreException;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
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
 *
 * <p>Two checks rely on internals of Spring. If they find something unknown, they warn instead of refusing: most callbacks
 * write no rows that could be lost, and a refusal would fail them all.
 */
final class EndedTransaction {

    private static final String CALLBACKS = TransactionSynchronizationUtils.class.getName();
    private static final Set<String> SCOPES =
            Set.of(TransactionAspectSupport.class.getName(), TransactionTemplate.class.getName());
    private static final String REMEDY =
            " Write the rows and the checkpoint in a new transaction: @Transactional(propagation = Propagation.REQUIRES_NEW)";
    private static final String UNCHECKED = "A callback writes a checkpoint after its transaction has ended."
            + " The checkpoint is stored even if the callback's rows are lost, because {}." + REMEDY;

    private EndedTransaction() {}

    /** Refuses a checkpoint in a transactional method that has joined the ended transaction. */
    static void requireNotJoined(CurrentTransaction ended, Fencing fencing) {
        if (ThreadTransaction.isActive() && (!ended.isRegistered() || isInScopeOfAfterCommit(fencing))) {
            throw refusal();
        }
    }

    /** A scope that joins during {@code afterCompletion} gets new synchronizations. During {@code afterCommit}, it leaves no trace. */
    private static boolean isInScopeOfAfterCommit(Fencing fencing) {
        List<String> callers = StackWalker.getInstance()
                .walk(frames -> frames.map(StackWalker.StackFrame::getClassName)
                        .filter(name -> name.startsWith("org.springframework.transaction."))
                        .toList());
        boolean isInScope =
                callers.stream().takeWhile(name -> !name.equals(CALLBACKS)).anyMatch(SCOPES::contains);
        if (!isInScope && callers.indexOf(CALLBACKS) != 0) {
            fencing.warnOnce(UNCHECKED, "the starter doesn't recognize the Spring classes that run the callback");
        }
        return isInScope;
    }

    /** Stores what the callback has written so far, as auto-commit would have. The checkpoint then follows its rows. */
    static void commitLateRows(CurrentTransaction ended, Fencing fencing) {
        if (ended.isOutcomeUnknown() || (ended.isOrm() && hasUnflushedEntities(ended, fencing))) {
            throw refusal();
        }
        if (ThreadTransaction.HAS_JDBC
                && ended.transaction() instanceof JdbcTransactionObjectSupport jdbc
                && jdbc.hasConnectionHolder()) {
            commit(jdbc.getConnectionHolder().getConnection());
        }
    }

    /** Only Hibernate's session can tell. Neither it nor JPA is a dependency. */
    private static boolean hasUnflushedEntities(CurrentTransaction ended, Fencing fencing) {
        Object entities = call(call(ended.transaction(), "getEntityManagerHolder"), "getEntityManager");
        if (call(entities, "isDirty") instanceof Boolean isDirty) {
            return isDirty;
        }
        fencing.warnOnce(
                UNCHECKED, "the starter can't ask this JPA provider or transaction manager for unsaved entities");
        return false;
    }

    /** Whether Hibernate is known to still have the transaction's connection. */
    static boolean holdsConnection(CurrentTransaction ended) {
        Object entities = call(call(ended.transaction(), "getEntityManagerHolder"), "getEntityManager");
        Object connection = call(call(entities, "getJdbcCoordinator"), "getLogicalConnection");
        return Boolean.TRUE.equals(call(connection, "isPhysicallyConnected"));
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
                    "The checkpoint wasn't written, because the callback's earlier SQL statements can't be committed",
                    e);
        }
    }

    private static IllegalStateException refusal() {
        return new IllegalStateException("A checkpoint can't be part of a transaction that has ended. A"
                + " @TransactionalEventListener or an afterCommit callback runs after that end. The checkpoint wasn't written."
                + REMEDY);
    }
}
