package io.leasehold.spring.transaction;

import io.leasehold.internal.sql.Dialect;
import io.leasehold.internal.sql.Dialects;
import io.leasehold.internal.sql.PendingWatch;
import io.leasehold.spring.internal.transaction.DiscardedRows;
import io.leasehold.spring.internal.transaction.ThreadTransaction;
import io.leasehold.state.StateStoreException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.datasource.JdbcTransactionObjectSupport;
import org.springframework.transaction.support.DefaultTransactionStatus;

/**
 * Detects that the database has discarded the rows of one transaction, although its commit would succeed. That happens if the
 * work catches an exception: PostgreSQL aborts a transaction after any failed statement, and MySQL and MariaDB go on with a new
 * one after a deadlock. Used by the transaction's thread.
 *
 * <p>On PostgreSQL, it misses an unfenced transaction that uses JTA, a driver other than pgJDBC, or a routing data
 * source behind a lazy proxy. On MySQL and MariaDB, it misses a deadlock that precedes the watch, as on the
 * application's own thread or on a connection that a lazy proxy opens for the first statement. An implicit commit makes
 * a deadlock look like any other caught failure. The transaction then commits, unless it has a checkpoint.
 */
final class EarlyRollback {
    private static final Logger LOG = LoggerFactory.getLogger(EarlyRollback.class);
    private static final String SPRING = "org.springframework.transaction.";

    private final Object transaction;
    private String name;
    private boolean mayWatch = true;
    private Dialect.@Nullable RollbackWatch watch;
    private Dialect.Rollback found = Dialect.Rollback.NONE;
    private Dialect.@Nullable StatementSavepoints savepoints;
    private Runnable forgetMethod = () -> {};

    private EarlyRollback(Object transaction, String name) {
        this.transaction = transaction;
        this.name = name;
    }

    /** To be called while the transaction begins. Null if it only reads, or its manager exposes no JDBC connection. */
    static @Nullable EarlyRollback of(DefaultTransactionStatus status) {
        if (!ThreadTransaction.HAS_JDBC
                || status.isReadOnly()
                || !(status.getTransaction() instanceof JdbcTransactionObjectSupport jdbc)
                || !jdbc.hasConnectionHolder()) {
            return null;
        }
        return new EarlyRollback(jdbc, status.getTransactionName());
    }

    /** The transactions of a {@code TransactionTemplate} usually have no name. */
    private static String caller() {
        return StackWalker.getInstance()
                .walk(frames -> frames.filter(frame -> !frame.getClassName().startsWith("java."))
                        .dropWhile(frame -> !frame.getClassName().startsWith(SPRING))
                        .dropWhile(frame -> frame.getClassName().startsWith(SPRING))
                        .findFirst()
                        .map(frame -> frame.getClassName() + "." + frame.getMethodName())
                        .orElse(""));
    }

    /** The transaction's name, or else the method that calls its manager. To be called while it begins or commits. */
    String method() {
        if (name.isEmpty()) {
            name = caller();
        }
        return name;
    }

    /**
     * Lets the transaction survive failed statements, if its method is among the given ones. A rollback with too many savepoints
     * removes the method, because they would fail its large transactions forever. Doesn't throw.
     */
    void useSavepointsIfAmong(Set<String> methods) {
        if (savepoints != null || methods.isEmpty() || ConnectionLookup.isRoutedLazily(transaction)) {
            return;
        }
        String method = method();
        if (!methods.contains(method)) {
            return;
        }
        try {
            Connection connection = connection();
            savepoints = Dialects.ofDriver(connection).beginStatementSavepoints(connection);
            forgetMethod = () -> methods.remove(method);
        } catch (SQLException | RuntimeException e) {
            LOG.debug("Can't turn on savepoints for a transaction of {}", method, e);
        }
    }

    /** Throws if the savepoints may have used up the server's locks. The work may have caught the failures of healthy rows. */
    void requireFewSavepoints() {
        if (savepoints != null && savepoints.areTooMany()) {
            throw new StateStoreException(
                    "The transaction is too large for a savepoint before each statement. Repeat the work, which then"
                            + " has none. To skip duplicates, use 'insert ... on conflict do nothing'",
                    new DiscardedRows());
        }
    }

    /** To be called before the commit or the rollback, after which the connection may be back in its pool. */
    void endSavepoints(boolean commits) {
        Dialect.StatementSavepoints used = savepoints;
        savepoints = null;
        if (used != null) {
            used.end();
            if (!commits && used.areTooMany()) {
                forgetMethod.run();
            }
        }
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

    /** Whether PostgreSQL has aborted the transaction. False if it can't get savepoints, or a duplicate would fail it forever. */
    boolean hasLostRows() {
        if (ConnectionLookup.isRoutedLazily(transaction)) {
            return false;
        }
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
