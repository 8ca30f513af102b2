package io.leasehold.jdbc;

import io.leasehold.internal.DatabaseProduct;
import io.leasehold.internal.Workers;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a process that is frozen or cut off from holding a lock for ever: the database ends a transaction in which nothing
 * happens. PostgreSQL, MariaDB and MySQL can. On H2, the successor ends it.
 */
enum TransactionLimit {
    /**
     * The limit counts for the rest of the transaction, and is set by the statement that takes the lock. Transactions that share
     * the lock of a row can keep a writer waiting for ever. So all take an advisory lock first, for which they queue in order.
     */
    POSTGRESQL(
            " and set_config('idle_in_transaction_session_timeout', ?, true) is not null",
            " and pg_advisory_xact_lock_shared(hashtextextended(name, tableoid::bigint)) is not null for share",
            " and pg_advisory_xact_lock(hashtextextended(name, tableoid::bigint)) is not null") {
        @Override
        void bind(PreparedStatement statement, int parameter, Duration limit) throws SQLException {
            statement.setString(parameter, Long.toString(Math.min(Integer.MAX_VALUE, Math.max(1, limit.toMillis()))));
        }
    },
    /** Counts whole seconds, and for the connection. */
    MARIADB("", " lock in share mode", ""),
    MYSQL("", " lock in share mode", ""),
    OTHER("", " for update", "");

    private static final Logger LOG = LoggerFactory.getLogger(TransactionLimit.class);

    /** How long the old leader gets to commit before H2 aborts it. H2 ends a wait for a lock after a second or two. */
    private static final int ABORT_AFTER_MS = 200;

    /** A statement that takes a lock. */
    interface Statement<T> {
        T run(TransactionLimit vendor, String condition) throws SQLException;
    }

    private final String condition;
    private final String sharedLock;
    private final String exclusiveLock;

    TransactionLimit(String condition, String sharedLock, String exclusiveLock) {
        this.condition = condition;
        this.sharedLock = sharedLock;
        this.exclusiveLock = exclusiveLock;
    }

    /**
     * Runs a statement that takes a lock. {@link #clear} has to follow when the transaction has ended.
     */
    <T> T run(Connection transaction, Duration limit, Statement<T> statement) throws SQLException {
        long seconds = Math.max(1, limit.toSeconds());
        setIdle(transaction, name -> kept(name) + " = " + before(name) + ", " + name + " = " + seconds);
        return statement.run(this, condition);
    }

    /** Sets back what would outlive the transaction. */
    void clear(Connection connection) throws SQLException {
        setIdle(connection, name -> name + " = " + before(name) + ", " + kept(name) + " = null");
    }

    /**
     * Runs the statement by which a successor replaces the state. If it has to wait for a lock, and nothing happens in
     * the transaction that has it, another connection makes H2 end that one. Only its administrators may do so.
     */
    static <T> T asSuccessor(Session successor, SessionExecutor others, SessionExecutor.Work<T> work)
            throws SQLException {
        AtomicBoolean waits = new AtomicBoolean(successor.product().equals("H2"));
        if (waits.get()) {
            String sql = "select abort_session(blocker.session_id) from information_schema.sessions successor"
                    + " join information_schema.sessions blocker on blocker.session_id = successor.blocker_id"
                    + " where blocker.session_state = 'SLEEP' and successor.session_id = "
                    + successor.value("select session_id()");
            CompletableFuture.delayedExecutor(ABORT_AFTER_MS, TimeUnit.MILLISECONDS, Workers.SHARED)
                    .execute(() -> {
                        try {
                            boolean unused = waits.get() && others.call(session -> session.execute(sql));
                        } catch (SQLException e) {
                            LOG.warn(
                                    "Can't end the previous leader's transaction, which locks the state until its connection closes",
                                    e);
                        }
                    });
        }
        try {
            return work.run(successor);
        } finally {
            waits.set(false);
        }
    }

    /** What a select ends with that lets others have such a lock, too. */
    String sharedLock() {
        return sharedLock;
    }

    /** The clause that ends the condition of each statement that writes the state or locks it for a write. */
    String exclusiveLock() {
        return exclusiveLock;
    }

    /** Sets the parameter of the condition, if it has one. */
    void bind(PreparedStatement statement, int parameter, Duration limit) throws SQLException {}

    private void setIdle(Connection connection, UnaryOperator<String> change) throws SQLException {
        List<String> variables = switch (this) {
            // Together they cover all transactions, and take precedence over idle_transaction_timeout.
            case MARIADB -> List.of("idle_write_transaction_timeout", "idle_readonly_transaction_timeout");
            case MYSQL -> List.of("wait_timeout");
            case POSTGRESQL, OTHER -> List.of();
        };
        if (!variables.isEmpty() && !connection.isClosed()) {
            execute(connection, "set " + variables.stream().map(change).collect(Collectors.joining(", ")));
        }
    }

    /** What a variable was before the first lock of the transaction. One that is not set is a text. */
    private static String before(String name) {
        return "cast(coalesce(" + kept(name) + ", @@" + name + ") as signed)";
    }

    private static String kept(String name) {
        return "@lease_" + name;
    }

    private static void execute(Connection connection, String sql) throws SQLException {
        try (java.sql.Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    static TransactionLimit of(DatabaseProduct product) {
        return switch (product) {
            case POSTGRESQL -> POSTGRESQL;
            case MARIADB -> MARIADB;
            case MYSQL -> MYSQL;
            case H2, OTHER -> OTHER;
        };
    }
}
