package io.leasehold.spring.internal.job;

import com.mongodb.MongoException;
import io.leasehold.Lease;
import io.leasehold.internal.Causes;
import io.leasehold.internal.transaction.TransactionFailure;
import io.leasehold.spring.internal.transaction.ExpectedFence;
import io.leasehold.spring.internal.transaction.ThreadTransaction;
import io.leasehold.state.StateStoreException;
import io.leasehold.state.Transactions;
import java.sql.SQLException;
import java.sql.SQLNonTransientConnectionException;
import java.sql.SQLRecoverableException;
import java.sql.SQLTransientConnectionException;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.transaction.CannotCreateTransactionException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/**
 * Collects the evidence that the store has failed one attempt. The type of an exception is no evidence, because the job
 * may use other databases. Whether the attempt has committed is a question for the record. Used by one thread.
 */
final class StoreFailures {
    private static final boolean HAS_MONGO =
            ClassUtils.isPresent("com.mongodb.client.ClientSession", StoreFailures.class.getClassLoader());

    private final Lease term;
    private boolean beforeMethod;
    private boolean inTransaction;
    private BooleanSupplier isFenced = () -> false;
    private boolean committing;
    private boolean outcomeLost;
    private boolean rolledBack;

    /** @param seesMethod whether {@link #methodBegins()} will be called before the method runs */
    StoreFailures(Lease term, boolean seesMethod) {
        this.term = term;
        this.beforeMethod = seesMethod;
    }

    void methodBegins() {
        beforeMethod = false;
    }

    /**
     * To be called in the job's transaction, after the method. A routing data source has chosen its database by then.
     *
     * @param hasReturned whether the method has returned, so that the commit is going to check the connection
     */
    void watchTransaction(boolean hasReturned) {
        inTransaction = true;
        try {
            BooleanSupplier expected = hasReturned && term.state() instanceof Transactions.TermState state
                    ? ExpectedFence.of(state)
                    : null;
            if (expected == null) {
                term.state().fence();
            }
            isFenced = expected == null ? () -> true : expected;
            new Completion().register();
        } catch (StateStoreException noConnection) {
            // A JTA transaction begins without a connection, so an outage shows only within the method.
            new Completion().register();
        } catch (IllegalStateException notFenced) {
            isFenced = () -> false;
        }
    }

    /** @param unrecorded whether the store has also failed to record the attempt */
    boolean include(Throwable failure, boolean unrecorded) {
        boolean fenced = isFenced.getAsBoolean();
        if (inTransaction && !fenced && !rolledBack) {
            // The record of a transaction on another database doesn't show whether that has committed.
            return false;
        }
        if (has(failure, StoreFailures::isFailedCheckpoint) || (fenced && hasLostTransaction(failure))) {
            return true;
        }
        // Before the method has begun, a retry repeats nothing.
        return (unrecorded || beforeMethod) && (fenced || isStateInSql()) && has(failure, StoreFailures::isOutage);
    }

    private boolean hasLostTransaction(Throwable failure) {
        return (outcomeLost && !has(failure, StoreFailures::isRejectedData))
                || (committing && has(failure, StoreFailures::isConnectionLost))
                || (HAS_MONGO
                        && !isStateInSql()
                        && has(failure, StoreFailures::isOutage)
                        && has(failure, Mongo::hasEndedTransaction));
    }

    private boolean isStateInSql() {
        return term.state() instanceof Transactions.TermState state && state.database() != null;
    }

    /** Excludes a commit that was refused, as for its size, and a transaction that the job's own statement has aborted. */
    private static boolean isFailedCheckpoint(Throwable cause) {
        return cause instanceof TransactionFailure failure
                ? failure.isConflict()
                : cause instanceof StateStoreException && cause.getCause() != null;
    }

    private static boolean isOutage(Throwable cause) {
        return isConnectionLost(cause) || (ThreadTransaction.IS_AVAILABLE && Spring.isOutage(cause));
    }

    /** 08 is the standard class for connections, and 57P is a shutdown of PostgreSQL. */
    private static boolean isConnectionLost(Throwable cause) {
        return hasState(cause, "08", "57P")
                || cause instanceof SQLRecoverableException
                || cause instanceof SQLTransientConnectionException
                || cause instanceof SQLNonTransientConnectionException;
    }

    /** A deferred constraint or trigger fails the commit, which Spring may report as an unknown outcome. */
    private static boolean isRejectedData(Throwable cause) {
        return hasState(cause, "22", "23", "P0");
    }

    private static boolean hasState(Throwable cause, String... prefixes) {
        return cause instanceof SQLException sql
                && Stream.of(prefixes).anyMatch(String.valueOf(sql.getSQLState())::startsWith);
    }

    private static boolean has(Throwable failure, Predicate<Throwable> cause) {
        return Causes.of(failure).stream().anyMatch(cause);
    }

    /** Follows the job's own callbacks, so a later failure comes from the transaction's connection. Needs spring-tx. */
    private final class Completion implements TransactionSynchronization {
        void register() {
            TransactionSynchronizationManager.registerSynchronization(this);
        }

        @Override
        public void beforeCommit(boolean readOnly) {
            committing = true;
        }

        /** On a broken connection the rollback fails too, and its exception replaces the one that shows the cause. */
        @Override
        public void afterCompletion(int status) {
            outcomeLost = status == STATUS_UNKNOWN;
            // Spring can also report a rollback after a commit whose answer was lost.
            rolledBack = status == STATUS_ROLLED_BACK && !committing;
        }
    }

    /** Needs spring-tx, which is optional. */
    private static final class Spring {
        static boolean isOutage(Throwable cause) {
            return cause instanceof CannotCreateTransactionException
                    || cause instanceof DataAccessResourceFailureException;
        }
    }

    /** Needs MongoDB's driver. It hides a failed rollback, but labels the failures within a transaction. */
    private static final class Mongo {
        static boolean hasEndedTransaction(Throwable cause) {
            return cause instanceof MongoException mongo
                    && mongo.hasErrorLabel(MongoException.TRANSIENT_TRANSACTION_ERROR_LABEL);
        }
    }
}
