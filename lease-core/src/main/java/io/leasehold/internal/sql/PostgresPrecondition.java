package io.leasehold.internal.sql;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;

/**
 * Requires that a table's name means a certain table. PostgreSQL fails a statement on a missing table whatever its
 * {@code where} clause says, and only an error skips the rest of a round trip. So the condition raises an error, behind
 * a savepoint. The savepoint is released before the statement, which would otherwise use a second transaction id.
 */
final class PostgresPrecondition implements Precondition {
    private static final String SAVEPOINT = "savepoint leasehold_check";

    private final Connection transaction;
    private final List<String> preceding;

    /** @param identity the result of {@link PostgresDialect#presumedIdentity} for the expected table */
    PostgresPrecondition(Connection transaction, String table, String identity) {
        String found = PostgresDialect.identityOf("to_regclass('" + table + "')::oid");
        String expected = "E'" + identity.replace("\\", "\\\\").replace("'", "''") + "'";
        // The failed cast puts the text into the server's log.
        String condition = "select (case when " + found + " = " + expected
                + " then '1' else 'Leasehold will check this connection separately' end)::int";
        this.transaction = transaction;
        this.preceding = List.of(SAVEPOINT, condition, "release " + SAVEPOINT);
    }

    /** The statement itself sets the idle limit. */
    @Override
    public PreparedStatement prepare(String sql, Duration idleLimit) throws SQLException {
        return transaction.prepareStatement(String.join("; ", preceding) + "; " + sql);
    }

    @Override
    public boolean execute(PreparedStatement statement) throws SQLException {
        boolean isQuery = statement.execute();
        for (int skipped = 0; skipped < preceding.size(); skipped++) {
            isQuery = statement.getMoreResults();
        }
        if (!isQuery) {
            return statement.getUpdateCount() == 1;
        }
        try (ResultSet result = statement.getResultSet()) {
            return result.next();
        }
    }

    /** The savepoint exists only if the condition has failed, which it can also do for lack of a privilege. */
    @Override
    public boolean undo(SQLException failure) throws SQLException {
        if (SqlFailure.isOperational(failure) || SqlFailure.of(failure) == SqlFailure.ABORTED) {
            return false;
        }
        if (!succeeds("rollback to " + SAVEPOINT)) {
            // With autosave=always, the driver has already undone the whole round trip.
            return succeeds("select 1");
        }
        // Otherwise a later failure would roll back to it, and undo the write of another state.
        Dialect.execute(transaction, "release " + SAVEPOINT);
        return true;
    }

    private boolean succeeds(String sql) {
        try {
            Dialect.execute(transaction, sql);
            return true;
        } catch (SQLException e) {
            return false;
        }
    }
}
