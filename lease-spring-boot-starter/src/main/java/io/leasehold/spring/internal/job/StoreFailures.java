package io.leasehold.spring.internal.job;

import io.leasehold.Lease;
import io.leasehold.spring.internal.Causes;
import io.leasehold.spring.internal.ThreadTransaction;
import io.leasehold.state.StateStoreException;
import io.leasehold.state.Transactions;
import java.sql.SQLException;
import java.sql.SQLNonTransientConnectionException;
import java.sql.SQLRecoverableException;
import java.sql.SQLTransientConnectionException;
import java.util.Objects;
import java.util.stream.Stream;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.transaction.CannotCreateTransactionException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Tells whether the store has failed one attempt, or the job's own code. Whether the attempt has committed is a question for the
 * record. Used by one thread.
 */
final class StoreFailures {
    private static final int MAX_CAUSES = 100;

    private final Lease term;
    private boolean inTransaction;
    private boolean fenced;
    private boolean outcomeLost;

    StoreFailures(Lease term) {
        this.term = term;
    }

    /** To be called in the job's transaction, after the method. A routing data source has chosen its database by then. */
    void watchTransaction() {
        inTransaction = true;
        try {
            term.state().fence();
            fenced = true;
            Spring.onLostOutcome(() -> outcomeLost = true);
        } catch (IllegalStateException | StateStoreException notKnownToBeFenced) {
            fenced = false;
        }
    }

    boolean include(Throwable failure) {
        if (inTransaction) {
            // The record of a transaction on another database doesn't show whether that has committed.
            return fenced && (outcomeLost || Causes.include(failure, StateStoreException.class) || isOutage(failure));
        }
        boolean isInDatabase = term.state() instanceof Transactions.TermState state && state.database() != null;
        // Without a cause, the commit was refused, for example for its size. A retry would only repeat the work before
        // it.
        return causes(failure).anyMatch(cause -> cause instanceof StateStoreException && cause.getCause() != null)
                || (isInDatabase && isOutage(failure));
    }

    private static boolean isOutage(Throwable failure) {
        return causes(failure)
                .anyMatch(cause -> (cause instanceof SQLException sql && isConnectionLost(sql))
                        || (ThreadTransaction.IS_AVAILABLE && Spring.isOutage(cause)));
    }

    /** 08 is the standard class for connections, and 57P is a shutdown of PostgreSQL. */
    private static boolean isConnectionLost(SQLException failure) {
        String state = String.valueOf(failure.getSQLState());
        return state.startsWith("08")
                || state.startsWith("57P")
                || failure instanceof SQLRecoverableException
                || failure instanceof SQLTransientConnectionException
                || failure instanceof SQLNonTransientConnectionException;
    }

    private static Stream<Throwable> causes(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause).limit(MAX_CAUSES);
    }

    /** Needs spring-tx, which is optional. */
    private static final class Spring {
        static boolean isOutage(Throwable cause) {
            return cause instanceof CannotCreateTransactionException
                    || cause instanceof DataAccessResourceFailureException;
        }

        /** On a broken connection the rollback fails too, and its exception replaces the one that shows the cause. */
        static void onLostOutcome(Runnable action) {
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void afterCompletion(int status) {
                    if (status == STATUS_UNKNOWN) {
                        action.run();
                    }
                }
            });
        }
    }
}
