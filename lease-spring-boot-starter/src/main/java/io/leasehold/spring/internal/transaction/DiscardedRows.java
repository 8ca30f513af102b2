package io.leasehold.spring.internal.transaction;

import java.sql.SQLTransactionRollbackException;

/** The cause of a failed checkpoint whose rows the database is known to have discarded. A repeat of the work can succeed. */
public final class DiscardedRows extends SQLTransactionRollbackException {
    private static final long serialVersionUID = 1L;

    public DiscardedRows() {
        super("The database has rolled the transaction back");
    }
}
