package io.leasehold.internal.sql;

import io.leasehold.internal.Texts;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;

/**
 * Requires that a table's name means a certain table. The condition, the idle limit and the statement are one compound
 * statement, which needs no option of the driver. The server logs only the inner statement for its replicas.
 */
final class MariaDbPrecondition implements Precondition {
    /** The SQL state that a false condition raises. */
    private static final String ELSEWHERE = "45LH1";

    private final MariaDbDialect dialect;
    private final Connection transaction;
    private final String condition;

    /** @param identity the result of {@link MysqlDialect#presumedIdentity} for the expected table */
    MariaDbPrecondition(MariaDbDialect dialect, Connection transaction, String table, String identity) {
        int dot = table.indexOf('.');
        String schema = dot < 0 ? "database()" : "'" + table.substring(0, dot) + "'";
        this.dialect = dialect;
        this.transaction = transaction;
        // A digest needs no escaping, and no collation can make two names equal.
        this.condition = MysqlDialect.sha256Of(MysqlDialect.identityIn(schema)) + " = '"
                + Texts.sha256(identity.getBytes(StandardCharsets.UTF_8)) + "'";
    }

    @Override
    public PreparedStatement prepare(String sql, Duration idleLimit) throws SQLException {
        return transaction.prepareStatement("if " + condition + " then " + dialect.idleLimit(idleLimit) + "; "
                + MariaDbDialect.asInnerStatement(sql) + "; select row_count(); else signal sqlstate '" + ELSEWHERE
                + "'; end if");
    }

    /** The first result has the epoch that a fence has found, or else the number of rows that an update has changed. */
    @Override
    public boolean execute(PreparedStatement statement) throws SQLException {
        try (ResultSet result = MysqlDialect.firstResult(statement, statement.execute())) {
            return result.next() && result.getLong(1) > 0;
        }
    }

    /** A false condition has run no statement, and its error doesn't affect the transaction. */
    @Override
    public boolean undo(SQLException failure) {
        return ELSEWHERE.equals(failure.getSQLState());
    }
}
