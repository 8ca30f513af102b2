package io.leasehold.jdbc;

import io.leasehold.internal.Workers;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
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
 * happens. PostgreSQL and MariaDB can. On H2, the successor ends it. MySQL holds the lock until the connection ends.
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

    /** A transaction that is about to be committed has so long. H2 ends a wait for a lock after a second or two. */
    private static final int PATIENCE_MS = 200;

    /** A statement that takes a lock. */
    interface Statement<T> {
        T run(TransactionLimit vendor, String condition) throws SQLException;
    }

    /** Together they cover all transactions, and come before MariaDB's idle_transaction_timeout. */
    private static final List<String> IDLE =
            List.of("idle_write_transaction_timeout", "idle_readonly_transaction_timeout");

    private final String condition;
    private final String sharedLock;
    private final String turn;

    TransactionLimit(String condition, String sharedLock, String turn) {
        this.condition = condition;
        this.sharedLock = sharedLock;
        this.turn = turn;
    }

    /**
     * Runs a statement that takes a lock. {@link #clear} has to follow when the transaction has ended.
     */
    static <T> T run(Connection transaction, Duration limit, Statement<T> statement) throws SQLException {
        TransactionLimit vendor = of(transaction);
        if (vendor == MARIADB) {
            long seconds = Math.max(1, limit.toSeconds());
            setIdle(transaction, name -> kept(name) + " = " + before(name) + ", " + name + " = " + seconds);
        }
        return statement.run(vendor, vendor.condition);
    }

    /** Sets back what would outlive the transaction. */
    static void clear(Connection connection) throws SQLException {
        if (of(connection) == MARIADB) {
            setIdle(connection, name -> name + " = " + before(name) + ", " + kept(name) + " = null");
        }
    }

    /**
     * Runs the statement by which a successor replaces the state. If it has to wait for a lock, and nothing happens in
     * the transaction that has it, another connection makes H2 end that one. Only its administrators may do so.
     */
    static <T> T asSuccessor(Session successor, Sessions others, Sessions.Work<T> work) throws SQLException {
        AtomicBoolean waits = new AtomicBoolean(successor.product().equals("H2"));
        if (waits.get()) {
            String sql = "select abort_session(blocker.session_id) from information_schema.sessions successor"
                    + " join information_schema.sessions blocker on blocker.session_id = successor.blocker_id"
                    + " where blocker.session_state = 'SLEEP' and successor.session_id = " + id(successor);
            CompletableFuture.delayedExecutor(PATIENCE_MS, TimeUnit.MILLISECONDS, Workers.SHARED)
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

    private static int id(Session session) throws SQLException {
        try (PreparedStatement statement = session.prepare("select session_id()");
                ResultSet result = statement.executeQuery()) {
            result.next();
            return result.getInt(1);
        }
    }

    /** What a select ends with that lets others have such a lock, too. */
    String sharedLock() {
        return sharedLock;
    }

    /** A last condition of each statement that changes the state, or locks it for a change. */
    String turn() {
        return turn;
    }

    /** Sets the parameter of the condition, if it has one. */
    void bind(PreparedStatement statement, int parameter, Duration limit) throws SQLException {}

    private static void setIdle(Connection connection, UnaryOperator<String> change) throws SQLException {
        execute(connection, "set " + IDLE.stream().map(change).collect(Collectors.joining(", ")));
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

    static TransactionLimit of(Connection connection) throws SQLException {
        return switch (String.valueOf(connection.getMetaData().getDatabaseProductName())) {
            case "PostgreSQL" -> POSTGRESQL;
            case "MariaDB" -> MARIADB;
            case "MySQL" -> MYSQL;
            default -> OTHER;
        };
    }
}
