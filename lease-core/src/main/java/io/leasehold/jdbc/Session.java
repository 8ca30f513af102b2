package io.leasehold.jdbc;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.sql.SQLTransientException;
import java.sql.SQLWarning;
import java.sql.Statement;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGConnection;
import org.postgresql.util.PSQLWarning;
import org.postgresql.util.ServerErrorMessage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A borrowed connection with auto-commit and timeouts. Closing it restores its settings and returns it to the pool. */
final class Session implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Session.class);

    /** The SQL state of a statement that may have completed. */
    private static final String OUTCOME_UNKNOWN = "40003";

    private interface Step {
        void run() throws SQLException;
    }

    private final Connection connection;
    private final JdbcStores.Options options;
    /** Restores the settings of the connection, in reverse order. */
    private final Deque<Step> undo = new ArrayDeque<>();

    private boolean listens;
    private volatile boolean aborted;

    Session(Connection connection, JdbcStores.Options options) throws SQLException {
        this(connection, options, null);
    }

    /**
     * May take a round trip to the database. Returns the connection to the pool if it fails.
     *
     * @param channel a channel of PostgreSQL to {@link #listen} to within that round trip; null for none
     */
    Session(Connection connection, JdbcStores.Options options, @Nullable String channel) throws SQLException {
        this.connection = connection;
        this.options = options;
        try {
            setNetworkTimeout();
            rememberQueryTimeout();
            if (!connection.getAutoCommit()) {
                undo.push(() -> connection.setAutoCommit(false));
                connection.setAutoCommit(true);
            }
            if (product().equals("PostgreSQL")) {
                overrideUnsafeSettings(channel);
            }
        } catch (SQLException | RuntimeException | Error e) {
            close();
            throw e;
        }
    }

    private void setNetworkTimeout() throws SQLException {
        try {
            int beforeMs = connection.getNetworkTimeout();
            connection.setNetworkTimeout(Runnable::run, options.timeoutMs());
            undo.push(() -> connection.setNetworkTimeout(Runnable::run, beforeMs));
        } catch (SQLFeatureNotSupportedException e) {
            LOG.debug("The driver has no network timeout; only the query timeout applies", e);
        }
    }

    /** In some databases, H2 among them, the query timeout applies to the whole connection. */
    private void rememberQueryTimeout() throws SQLException {
        try (Statement first = connection.createStatement()) {
            int beforeSeconds = first.getQueryTimeout();
            undo.push(() -> {
                try (Statement last = connection.createStatement()) {
                    last.setQueryTimeout(beforeSeconds);
                }
            });
        }
    }

    /** Overrides settings that lose acknowledged commits in a crash, or that hide the warning about unreplicated ones. */
    private void overrideUnsafeSettings(@Nullable String channel) throws SQLException {
        String sql = "select name, before, set_config(name, wanted, false) from (values"
                + " ('synchronous_commit', 'off', 'on'), ('client_min_messages', 'error', 'warning'))"
                + " as settings (name, before, wanted) where current_setting(name, true) = before";
        try (PreparedStatement statement = prepare(channel == null ? sql : sql + "; " + beginListening(channel))) {
            statement.execute();
            try (ResultSet changed = statement.getResultSet()) {
                while (changed.next()) {
                    String reset = "set " + changed.getString(1) + " = " + changed.getString(2);
                    undo.push(() -> execute(reset));
                }
            }
        }
    }

    /** The product name, which drivers know without a round trip. */
    String product() throws SQLException {
        return String.valueOf(connection.getMetaData().getDatabaseProductName());
    }

    boolean usesPostgresDriver() throws SQLException {
        try {
            return connection.isWrapperFor(PGConnection.class);
        } catch (NoClassDefFoundError e) {
            return false;
        }
    }

    /** Subscribes to a channel of PostgreSQL until this session is closed. */
    void listen(String channel) throws SQLException {
        execute(beginListening(channel));
    }

    /** Returns the statement that subscribes. If it fails, the session has to be closed. */
    private String beginListening(String channel) {
        undo.push(() -> execute("unlisten " + channel));
        listens = true;
        return "listen " + channel;
    }

    boolean listens() {
        return listens;
    }

    boolean execute(String sql) throws SQLException {
        try (PreparedStatement statement = prepare(sql)) {
            return statement.execute();
        }
    }

    /** The first column of a query's first row; empty if there is none. */
    String value(String sql) throws SQLException {
        try (PreparedStatement statement = prepare(sql);
                ResultSet result = statement.executeQuery()) {
            return result.next() ? String.valueOf(result.getString(1)) : "";
        }
    }

    Connection connection() {
        return connection;
    }

    PreparedStatement prepare(String sql) throws SQLException {
        PreparedStatement statement = connection.prepareStatement(sql);
        try {
            statement.setQueryTimeout(options.timeoutSeconds());
            return statement;
        } catch (SQLException | RuntimeException e) {
            statement.close();
            throw e;
        }
    }

    /** Returns whether the statement wrote exactly one row. */
    static boolean write(PreparedStatement statement) throws SQLException {
        int rows = statement.executeUpdate();
        requireReplicated(statement.getWarnings());
        return rows == 1;
    }

    /**
     * Refuses a write that PostgreSQL's synchronous standby may not have. If a timeout ends the wait for the standby, the write
     * succeeds with a warning, and a failover would lose it.
     */
    static void requireReplicated(@Nullable SQLWarning warnings) throws SQLException {
        for (SQLWarning warning = warnings; warning != null; warning = warning.getNextWarning()) {
            if (isCancelledReplicationWait(warning)) {
                throw new SQLTransientException(
                        "PostgreSQL's synchronous standby hasn't confirmed the write", OUTCOME_UNKNOWN, warning);
            }
        }
    }

    /** Checks the routine, because the text of the warning depends on the server's language. */
    private static boolean isCancelledReplicationWait(SQLWarning warning) {
        try {
            ServerErrorMessage message =
                    warning instanceof PSQLWarning ofServer ? ofServer.getServerErrorMessage() : null;
            return message != null && "SyncRepWaitForLSN".equals(message.getRoutine());
        } catch (NoClassDefFoundError e) {
            return false;
        }
    }

    /** Terminates the connection, which unblocks a thread that waits for an answer on it. */
    void abort() {
        aborted = true;
        try {
            connection.abort(Runnable::run);
        } catch (SQLException | RuntimeException e) {
            LOG.debug("A connection could not be aborted", e);
        }
    }

    /** Returns the connection even if it is broken and its settings can't be restored. */
    @Override
    public void close() {
        try {
            if (aborted) {
                // A pool discards a connection only after it has seen a statement fail on it.
                execute("select 1");
            }
            while (!undo.isEmpty() && !connection.isClosed()) {
                undo.pop().run();
            }
        } catch (SQLException | RuntimeException e) {
            LOG.debug("The settings of a connection could not be restored", e);
        }
        try {
            connection.close();
        } catch (SQLException | RuntimeException e) {
            LOG.debug("A connection could not be closed", e);
        }
    }
}
