package io.leasehold.internal.sql;

import java.sql.Connection;
import java.sql.SQLException;
import org.postgresql.PGConnection;
import org.postgresql.core.BaseConnection;
import org.postgresql.core.TransactionState;
import org.postgresql.jdbc.AutoSave;

/**
 * The driver's {@code autosave}, for one transaction. The driver releases no savepoint, and each one before a write holds a
 * lock. A server with default settings runs out of locks near 13,000 writes. Needs PostgreSQL's driver.
 */
final class PostgresAutosave implements Dialect.StatementSavepoints {
    /** Up to the documented size of the server's lock table, the transaction can't have filled it. */
    private static final String HAS_MANY_LOCKS = "select (count(*) > current_setting('max_locks_per_transaction')::int"
            + " * current_setting('max_connections')::int)::int from pg_locks where not fastpath";

    private final Connection transaction;
    private final PGConnection driver;
    private final AutoSave original;

    private PostgresAutosave(Connection transaction) throws SQLException {
        this.transaction = transaction;
        this.driver = transaction.unwrap(PGConnection.class);
        this.original = driver.getAutosave();
    }

    static Dialect.StatementSavepoints begin(Connection transaction) throws SQLException {
        PostgresAutosave autosave = new PostgresAutosave(transaction);
        autosave.driver.setAutosave(AutoSave.ALWAYS);
        return autosave;
    }

    /** The server reports the transaction's status with each answer. */
    static boolean isAborted(Connection transaction) throws SQLException {
        return transaction.isWrapperFor(BaseConnection.class)
                && transaction.unwrap(BaseConnection.class).getTransactionState() == TransactionState.FAILED;
    }

    @Override
    public boolean areTooMany() {
        try {
            return Dialect.value(transaction, HAS_MANY_LOCKS).equals("1");
        } catch (SQLException e) {
            // The query needs locks too.
            return true;
        }
    }

    @Override
    public void end() {
        driver.setAutosave(original);
    }
}
