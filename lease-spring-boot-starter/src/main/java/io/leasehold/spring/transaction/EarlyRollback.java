package io.leasehold.spring.transaction;

import io.leasehold.internal.sql.Dialect;
import io.leasehold.internal.sql.Dialects;
import io.leasehold.internal.sql.PendingWatch;
import io.leasehold.spring.internal.transaction.ThreadTransaction;
import io.leasehold.state.StateStoreException;
import java.sql.Connection;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.JdbcTransactionObjectSupport;
import org.springframework.transaction.support.DefaultTransactionStatus;

/**
 * Detects that the database has discarded the rows of one transaction, although its commit would succeed. That happens if the
 * work catches an exception: PostgreSQL aborts a transaction after any failed statement, and MySQL and MariaDB go on with a new
 * one after a deadlock. Used by the transaction's thread.
 *
 * <p>On PostgreSQL, it misses an unfenced transaction that uses JTA or a driver other than pgJDBC.
 * On MySQL and MariaDB, it misses a deadlock that precedes the watch, as on the
 * application's own thread or on a connection that a lazy proxy opens for the first statement. An implicit commit makes
 * a deadlock look like any other caught failure. The transaction then commits, unless it has a checkpoint.
 */
final class EarlyRollback {
    private final Object transaction;
    private boolean mayWatch = true;
    private Dialect.@Nullable RollbackWatch watch;
    private Dialect.Rollback found = Dialect.Rollback.NONE;

    private EarlyRollback(Object transaction) {
        this.transaction = transaction;
    }

    /** To be called while the transaction begins. Null if it only reads, or its manager exposes no JDBC connection. */
    static @Nullable EarlyRollback of(DefaultTransactionStatus status) {
        if (!ThreadTransaction.HAS_JDBC
                || status.isReadOnly()
                || !(status.getTransaction() instanceof JdbcTransactionObjectSupport jdbc)
                || !jdbc.hasConnectionHolder()) {
            return null;
        }
        return new EarlyRollback(jdbc);
    }

    /**
     * Starts to watch for a deadlock's rollback, unless that has been tried. Doesn't throw.
     *
     * @param tagging runs first, because it opens a lazy connection. The watch may begin in the round trip of its tag
     */
    void watch(Runnable tagging, Fencing fencing) {
        if (!mayWatch) {
            tagging.run();
            return;
        }
        try {
            watch = PendingWatch.during(this::connection, tagging);
            mayWatch = watch == null;
            Connection connection = mayWatch ? openConnection() : null;
            if (connection != null) {
                mayWatch = false;
                watch = Dialects.ofDriver(connection).watchForRollback(connection);
            }
        } catch (SQLException | RuntimeException e) {
            fencing.warnUnlessOutage("A transaction can't be watched for a rollback after a caught deadlock: {}", e);
        }
    }

    /** The end of a savepoint also removes all later ones. A watch would mistake that for a rollback. */
    void savepointWasSet() {
        mayWatch = false;
    }

    /** Ends the watch. To be called after the work's last statement. */
    Dialect.Rollback check() {
        Dialect.RollbackWatch ended = watch;
        watch = null;
        try {
            if (ended != null) {
                found = ended.check();
            }
            return found;
        } catch (SQLException e) {
            // No TransactionException: after one of those, Spring doesn't roll back.
            throw new StateStoreException("Can't tell whether the database has rolled the transaction back", e);
        }
    }

    /** Whether PostgreSQL has aborted the transaction. */
    boolean hasLostRows() {
        try {
            Connection connection = openConnection();
            return connection != null && Dialects.ofDriver(connection).isAborted(connection);
        } catch (SQLException broken) {
            // The commit reports it.
            return false;
        }
    }

    /** Null for a broken connection, and for a lazy one without a statement, whose database the work may still have to select. */
    private @Nullable Connection openConnection() throws SQLException {
        Connection connection = connection();
        return connection.toString().contains("Lazy Connection proxy") || connection.isClosed() ? null : connection;
    }

    private Connection connection() {
        return ((JdbcTransactionObjectSupport) transaction)
                .getConnectionHolder()
                .getConnection();
    }
}
