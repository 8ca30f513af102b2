package io.leasehold.internal.sql;

import java.sql.Connection;
import java.sql.SQLException;
import org.postgresql.core.BaseConnection;
import org.postgresql.core.TransactionState;

/** The status of a transaction, which the server reports with each answer. Needs PostgreSQL's driver. */
final class PostgresTransactionState {
    private PostgresTransactionState() {}

    static boolean isAborted(Connection transaction) throws SQLException {
        return transaction.isWrapperFor(BaseConnection.class)
                && transaction.unwrap(BaseConnection.class).getTransactionState() == TransactionState.FAILED;
    }
}
