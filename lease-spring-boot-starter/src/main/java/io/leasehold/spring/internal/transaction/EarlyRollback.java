package io.leasehold.spring.internal.transaction;

import io.leasehold.internal.sql.Dialect;
import io.leasehold.internal.sql.Dialects;
import io.leasehold.state.StateStoreException;
import java.sql.Connection;
import java.sql.SQLException;
import org.springframework.jdbc.datasource.ConnectionProxy;
import org.springframework.jdbc.datasource.JdbcTransactionObjectSupport;
import org.springframework.transaction.NoTransactionException;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Fails the commit of a transaction that the database has already rolled back. After a deadlock, MySQL and MariaDB go on with a
 * new transaction. If the work catches that exception, its checkpoint would commit without the earlier rows. Needs spring-tx.
 */
public final class EarlyRollback implements TransactionSynchronization {

    private final Dialect.RollbackWatch watch;
    private Dialect.Rollback found = Dialect.Rollback.NONE;

    private EarlyRollback(Dialect.RollbackWatch watch) {
        this.watch = watch;
    }

    /** To be called at the start of a {@code @Transactional} method. */
    public static void detectInMethod() {
        try {
            detectIn(TransactionAspectSupport.currentTransactionStatus());
        } catch (NoTransactionException begunByOtherAdvice) {
            // Spring exposes the connection only for its own advice.
        }
    }

    /** Does nothing on other databases. Leaves a proxy alone, which may select its database only with the first statement. */
    public static void detectIn(TransactionStatus transaction) {
        if (ThreadTransaction.HAS_JDBC
                && ThreadTransaction.isWriting()
                && transaction instanceof DefaultTransactionStatus status
                && status.isNewTransaction()
                && status.getTransaction() instanceof JdbcTransactionObjectSupport jdbc
                && jdbc.hasConnectionHolder()) {
            Connection connection = jdbc.getConnectionHolder().getConnection();
            try {
                Dialect.RollbackWatch watch = connection instanceof ConnectionProxy
                        ? null
                        : Dialects.ofDriver(connection).watchForRollback(connection);
                if (watch != null) {
                    TransactionSynchronizationManager.registerSynchronization(new EarlyRollback(watch));
                }
            } catch (SQLException e) {
                throw unknown(e);
            }
        }
    }

    @Override
    public void beforeCommit(boolean readOnly) {
        try {
            found = watch.check();
            if (found == Dialect.Rollback.CERTAIN) {
                throw new IllegalStateException(
                        "The database has rolled this transaction back, as it does after a deadlock,"
                                + " and the work has caught that exception. Nothing is committed. Let such an exception propagate");
            }
        } catch (SQLException e) {
            throw unknown(e);
        }
    }

    /** A checkpoint needs proof that no rows are lost. To be called after the transaction's {@code beforeCommit} callbacks. */
    public static void requireNone() {
        if (TransactionSynchronizationManager.getSynchronizations().stream()
                .anyMatch(each -> each instanceof EarlyRollback early && early.found != Dialect.Rollback.NONE)) {
            throw new IllegalStateException(
                    "The database may have rolled this transaction back, as it does after a deadlock, so its checkpoint"
                            + " can't commit. The work has caught an SQL exception, and an implicit commit hides"
                            + " whether it caused a rollback. Use delete instead of truncate, and run other DDL outside"
                            + " the transaction");
        }
    }

    /** No {@code TransactionException}: after one of those, Spring doesn't roll back. */
    private static StateStoreException unknown(SQLException cause) {
        return new StateStoreException("Can't tell whether the database has rolled the transaction back", cause);
    }
}
