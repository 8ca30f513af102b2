package io.leasehold.spring.internal;

import io.leasehold.internal.DatabaseProduct;
import io.leasehold.state.StateStoreException;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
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

    private static final int NO_SUCH_SAVEPOINT = 1305;

    private final Connection connection;
    private final long rollbacksBefore;

    private EarlyRollback(Connection connection) throws SQLException {
        this.connection = connection;
        try (Statement statement = connection.createStatement()) {
            rollbacksBefore = rollbacks(statement);
            statement.execute("savepoint leasehold");
        }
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
                if (!(connection instanceof ConnectionProxy) && DatabaseProduct.MYSQL.matchesDriverOf(connection)) {
                    TransactionSynchronizationManager.registerSynchronization(new EarlyRollback(connection));
                }
            } catch (SQLException e) {
                throw unknown(e);
            }
        }
    }

    /** A rollback removes the savepoint. So does the implicit commit of a DDL statement, which loses nothing. */
    @Override
    public void beforeCommit(boolean readOnly) {
        try (Statement statement = connection.createStatement()) {
            if (!releaseSavepoint(statement) && rollbacks(statement) != rollbacksBefore) {
                throw new IllegalStateException(
                        "The database has rolled this transaction back, as it does after a deadlock,"
                                + " and the work has caught that exception. Nothing is committed. Let such an exception propagate");
            }
        } catch (SQLException e) {
            throw unknown(e);
        }
    }

    private static boolean releaseSavepoint(Statement statement) throws SQLException {
        try {
            statement.execute("release savepoint leasehold");
            return true;
        } catch (SQLException e) {
            if (e.getErrorCode() == NO_SUCH_SAVEPOINT) {
                return false;
            }
            throw e;
        }
    }

    private static long rollbacks(Statement statement) throws SQLException {
        try (ResultSet result = statement.executeQuery("show session status like 'Handler_rollback'")) {
            return result.next() ? result.getLong(2) : 0;
        }
    }

    /** No {@code TransactionException}: after one of those, Spring doesn't roll back. */
    private static StateStoreException unknown(SQLException cause) {
        return new StateStoreException("Can't tell whether the database has rolled the transaction back", cause);
    }
}
