package io.leasehold.internal.sql;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** MariaDB, as far as it differs from MySQL. */
final class MariaDbDialect extends MysqlDialect {
    private static final String SET_STATEMENT = "set statement innodb_snapshot_isolation = 0 for ";

    /**
     * Turns off snapshot isolation for one statement. Otherwise a transaction would fail whenever another one has
     * written the state since it began. The statements check the latest version of the row themselves. The prefix is an
     * executable comment, because MySQL's driver doesn't run a query that begins with {@code set}.
     */
    private static final String WITHOUT_SNAPSHOT = "/*M! " + SET_STATEMENT + "*/ ";

    /** Precedes each statement that locks the state's row in a transaction. */
    private final String onLatestRow;

    /** Whether several statements can share a round trip as a compound statement. */
    private final boolean runsCompounds;

    MariaDbDialect() {
        this(Long.MAX_VALUE, false, false);
    }

    private MariaDbDialect(long packetBytes, boolean hasSnapshotIsolation, boolean runsCompounds) {
        super(packetBytes);
        this.onLatestRow = hasSnapshotIsolation ? WITHOUT_SNAPSHOT : "";
        this.runsCompounds = runsCompounds;
    }

    @Override
    public String scriptName() {
        return "mariadb";
    }

    @Override
    boolean matchesServer(String description) {
        return description.contains("MariaDB");
    }

    @Override
    public Dialect adaptTo(SqlSession session, String stateTable) throws SQLException {
        return new MariaDbDialect(
                packetBytes(session),
                !session.value("show variables like 'innodb_snapshot_isolation'")
                        .isEmpty(),
                runsCompounds(session));
    }

    /** A proxy can refuse them, and so can a server that is asked to prepare them. */
    private static boolean runsCompounds(SqlSession session) throws SQLException {
        try (PreparedStatement statement = session.prepare("if ? = 1 then select 1; select 2; end if")) {
            statement.setInt(1, 1);
            return statement.execute();
        } catch (SQLException e) {
            if (SqlFailure.isOperational(e)) {
                throw e;
            }
            LOG.debug("Compound statements fail, so a fenced transaction needs more round trips", e);
            return false;
        }
    }

    @Override
    public void tag(Connection transaction, long key) throws SQLException {
        PendingWatch pending = runsCompounds && isMariaDb(transaction) ? PendingWatch.take(transaction) : null;
        if (pending == null) {
            super.tag(transaction, key);
        } else {
            String steps = String.join("; ", "do " + takeTag(Long.toString(key)), SAVEPOINT, COUNTERS);
            pending.begunAs(watch(transaction, "if true then " + steps + "; end if"));
        }
    }

    /** A routing data source can lead to MySQL, which has no compound statements. */
    @Override
    public @Nullable Precondition requireIdentity(Connection transaction, String table, String identity)
            throws SQLException {
        return runsCompounds && isMariaDb(transaction)
                ? new MariaDbPrecondition(this, transaction, table, identity)
                : null;
    }

    /**
     * Adapts a statement for use within a compound statement. The server would log it without the start of the executable
     * comment, and its replicas would stop at that syntax error.
     */
    static String asInnerStatement(String sql) {
        return sql.replace(WITHOUT_SNAPSHOT, SET_STATEMENT);
    }

    @Override
    public String updateInTransaction(String update) {
        return onLatestRow + super.updateInTransaction(update);
    }

    @Override
    public String lock(String select) {
        return onLatestRow + super.lock(select);
    }

    @Override
    public List<String> fences(String select) {
        return super.fences(select).stream().map(onLatestRow::concat).toList();
    }

    /** These two timeouts cover all transactions, and take precedence over {@code idle_transaction_timeout}. */
    @Override
    List<String> idleTimeouts() {
        return List.of("idle_write_transaction_timeout", "idle_readonly_transaction_timeout");
    }
}
