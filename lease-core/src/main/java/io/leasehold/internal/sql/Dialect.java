package io.leasehold.internal.sql;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Everything that Leasehold knows about one database product. The defaults use common SQL, and leave out what has no common
 * form. To add a database, extend this class, and list it in {@link Dialects}. Immutable.
 */
public abstract class Dialect {
    static final Logger LOG = LoggerFactory.getLogger(Dialect.class);

    // Recognizing the database.

    /** Its part in the names of the scripts, such as {@code schema-<name>.sql}; null if it has none. */
    public abstract @Nullable String scriptName();

    /** @param product the name that a driver reports, for every server that speaks its protocol */
    abstract boolean matchesDriver(String product);

    /** Whether the connection's driver could be connected to this database. Sends no statement. */
    public final boolean matchesDriverOf(Connection connection) throws SQLException {
        return matchesDriver(productOf(connection));
    }

    /** The server's own description of itself. */
    public String describeServer(Connection connection) throws SQLException {
        return productOf(connection);
    }

    boolean matchesServer(String description) {
        return true;
    }

    /** Null unless the failure has a code of this database. */
    @Nullable
    SqlFailure classify(SQLException failure) {
        return null;
    }

    /** Logs the settings that weaken a guarantee. */
    public abstract void logWarnings(SqlSession session) throws SQLException;

    /** This dialect, adapted to the server's settings and to the state table. Asked before each term. */
    public Dialect adaptTo(SqlSession session, String stateTable) throws SQLException {
        return this;
    }

    /** Adds what the state table of an earlier release lacks. Leasehold also works without it. */
    public void upgradeStateTable(Connection connection, String stateTable) throws SQLException {}

    /** Leaves the connection usable after the migration script has failed. */
    public void cleanUpMigration(Connection connection) throws SQLException {}

    // Leasehold's own sessions.

    /**
     * Overrides the settings of a connection that are unsafe for a lease, until its session is closed.
     *
     * @param next a statement of {@link #notices} to send in the same round trip; null for none
     */
    public void prepareSession(SqlSession session, @Nullable String next) throws SQLException {}

    /** Throws if the warning says that a failover can lose a write that has succeeded. */
    public void requireDurable(SQLWarning warning) throws SQLException {}

    /** Null if the database or the driver has none. */
    public @Nullable Notices notices(Connection connection) throws SQLException {
        return null;
    }

    /** An expression for a short digest of the columns; null if the database computes none. */
    public @Nullable String digestOf(String columns) {
        return null;
    }

    /** An expression for the SHA-256 of the column {@code entries}, in hex digits; null if the database computes none. */
    public @Nullable String entriesDigest() {
        return null;
    }

    /** Whether a write names the entries that it replaces by their digest, and not by their text. */
    public boolean comparesEntriesByDigest() {
        return false;
    }

    /** The size of the largest text that a statement can carry, in bytes. */
    public long maxTextBytes() {
        return Long.MAX_VALUE;
    }

    // The locks on the state's row. Each method receives a statement that ends with its condition.

    /** An update that commits by itself. */
    public String updateAlone(String update) {
        return update;
    }

    /** An update in a transaction. Like the next two, it gets its last parameter from {@link #bindIdleLimit}. */
    public String updateInTransaction(String update) {
        return update;
    }

    /** A query that locks the latest version of the row for an update. */
    public String lock(String select) {
        return select + " for update";
    }

    /**
     * Queries that fail or find nothing if a successor has updated the row, and make a later one wait. They run in turn until
     * one finds the row.
     */
    public List<String> fences(String select) {
        return List.of(select + " for update");
    }

    /**
     * Why a statement on the state's row has lost against another transaction, and the remedy; null if only a deadlock can
     * cause that.
     */
    public @Nullable String explainConflict(String stateTable, boolean isOnlyFence) {
        return "At repeatable read and serializable, this happens if another commit of the lease has changed the state since the"
                + " transaction began. Checkpoints and the records of jobs are such commits. Repeat the transaction, run it at"
                + " read committed, or give its work a lease of its own.";
    }

    /** Rolls back to a savepoint. */
    public interface Undo {
        Outcome run() throws SQLException;
    }

    /** Tells another connection how a transaction has ended. */
    public interface Outcome {
        /** Throws unless the transaction has ended. */
        boolean isCommit(Connection other) throws SQLException;
    }

    /** Null if a conflict ends the whole transaction, or if the fence would have the same conflict. */
    public @Nullable Undo savepoint(Connection transaction) throws SQLException {
        return null;
    }

    /** Makes the database end the transaction if it is idle for so long, so that a frozen leader loses its locks. */
    public void setIdleLimit(Connection transaction, Duration limit) throws SQLException {}

    /** For a database on which the statement that takes the lock sets that limit. */
    public void bindIdleLimit(PreparedStatement statement, int parameter, Duration limit) throws SQLException {}

    /** Removes a limit that would outlive its transaction. */
    public void clearIdleLimit(Connection connection) throws SQLException {}

    /** Returns whether it has changed a row. */
    public interface Update {
        boolean run() throws SQLException;
    }

    /** Runs the update that opens an epoch. A database without an idle limit has to get rid of a frozen leader's lock here. */
    public boolean asSuccessor(SqlSession session, SqlSession.Others others, Update update) throws SQLException {
        return update.run();
    }

    // The application's transactions.

    /**
     * A query with the parameters table and schema, which may be empty. It returns a text that only this table on this server
     * has, or no row if the user can't select and update the table. It must not fail then. Null if there is no such query.
     */
    public @Nullable String tableIdentity() {
        return null;
    }

    /** Like {@link #tableIdentity}, but ignores the privileges. It may also take the table for granted, to be faster. */
    public @Nullable String presumedIdentity() {
        return tableIdentity();
    }

    /** Marks a transaction with a named lock that no session waits for. */
    public void tag(Connection transaction, long key) throws SQLException {}

    /** Removes a tag that would outlive its transaction. */
    public void untag(Connection connection, long key) throws SQLException {}

    /** Closes the connections that have the tag, and returns their number. */
    public int abortTagged(SqlSession session, long key) throws SQLException {
        return 0;
    }

    /** Finds out whether a transaction is still the one that has begun. */
    public interface RollbackWatch {
        boolean hasRolledBack() throws SQLException;
    }

    /** To be called at the start of a transaction. Null unless the database goes on with a new transaction after a rollback. */
    public @Nullable RollbackWatch watchForRollback(Connection transaction) throws SQLException {
        return null;
    }

    // For subclasses.

    static String productOf(Connection connection) throws SQLException {
        return String.valueOf(connection.getMetaData().getDatabaseProductName());
    }

    static String value(Connection connection, String query) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet result = statement.executeQuery(query)) {
            return result.next() ? String.valueOf(result.getString(1)) : "";
        }
    }

    static void execute(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    static void execute(Connection connection, String sql, long parameter) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            statement.setLong(1, parameter);
            statement.execute();
        }
    }

    static List<Long> numbers(SqlSession session, String query, long parameter) throws SQLException {
        List<Long> numbers = new ArrayList<>();
        try (PreparedStatement statement = session.prepare(query)) {
            statement.setLong(1, parameter);
            try (ResultSet result = statement.executeQuery()) {
                while (result.next()) {
                    numbers.add(result.getLong(1));
                }
            }
        }
        return numbers;
    }

    static void warnOfLoss(SqlSession session, String setting, String query, Set<String> lossy, String safe) {
        try {
            String value = session.value(query);
            if (lossy.contains(value)) {
                LOG.warn(
                        "The database can lose the last acknowledged commits in a crash, and with them a lease or its state:"
                                + " {} is {}. Set it to {}",
                        setting,
                        value,
                        safe);
            }
        } catch (SQLException e) {
            LOG.debug("The database does not tell whether it keeps acknowledged commits in a crash", e);
        }
    }
}
