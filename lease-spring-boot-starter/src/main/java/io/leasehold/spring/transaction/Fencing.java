package io.leasehold.spring.transaction;

import io.leasehold.internal.Causes;
import io.leasehold.internal.sql.SqlFailure;
import io.leasehold.spring.internal.transaction.CallerTransactions;
import io.leasehold.spring.internal.transaction.FencingStatus;
import io.leasehold.state.Transactions;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.transaction.jta.JtaTransactionObject;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.function.SingletonSupplier;

/** Decides whether a transaction can be fenced, and reports those that can't. Thread-safe. */
final class Fencing implements FencingStatus, CallerTransactions {
    private static final Logger LOG = LoggerFactory.getLogger(Fencing.class);

    static final String MISSING_TAG =
            "If this instance freezes, the next leader can't abort its open transaction, and may have to wait for its locks: {}";

    /** Lazy, because an application without a state in a database may not have spring-jdbc. */
    private final Supplier<ConnectionLookup> lookup;

    private final boolean tagging;
    private final Verdict verdict = new Verdict();
    private final Set<Object> warned = ConcurrentHashMap.newKeySet();
    private volatile boolean testInMemory;

    /** @param tagging whether transactions are tagged, so that a successor can abort them */
    Fencing(ObjectProvider<DataSource> dataSources, boolean tagging) {
        this.lookup = SingletonSupplier.of(() -> new ConnectionLookup(dataSources));
        this.tagging = tagging;
    }

    /**
     * Null if the transaction can't include the state.
     *
     * @param transaction the manager's transaction object; null if its begin went unnoticed
     */
    Transactions.@Nullable Enlistment enlist(@Nullable Object transaction, Transactions.TermState state) {
        Object session = transaction == null ? null : MongoSessions.sessionOf(transaction);
        if (session != null) {
            Transactions.Enlistment enlistment = state.enlist(session);
            if (MongoSessions.isStandalone(session)) {
                warn(NotFenced.STANDALONE);
            } else {
                record(enlistment == null ? NotFenced.OTHER_CLIENT : null);
            }
            return enlistment;
        }
        TransactionConnection found = connection(transaction, state.database(), state::isReachedBy);
        return found == null ? null : new JdbcEnlistment(state, found, transaction instanceof JtaTransactionObject);
    }

    /** The connection on which a transaction can include the state; null if there is none. */
    @Nullable
    TransactionConnection connection(
            @Nullable Object transaction, @Nullable DataSource database, Predicate<Connection> reachesState) {
        TransactionConnection found =
                transaction == null || database == null ? null : lookup.get().find(transaction, database, reachesState);
        record(found == null ? reason(transaction, database) : null);
        return found;
    }

    /** Why a transaction can't include the state. */
    static NotFenced reason(@Nullable Object transaction, @Nullable DataSource database) {
        if (transaction != null && MongoSessions.sessionOf(transaction) != null) {
            return NotFenced.OTHER_CLIENT;
        }
        if (database == null) {
            return NotFenced.NO_DATABASE;
        }
        return transaction == null ? NotFenced.UNKNOWN_MANAGER : ConnectionLookup.reason(transaction);
    }

    /** Whether the transaction's connection may be used before the application has used it. */
    boolean mayTag(@Nullable Object transaction, Transactions.TermState state) {
        if (transaction == null) {
            return false;
        }
        if (state.database() == null) {
            return MongoSessions.sessionOf(transaction) != null;
        }
        if (tagging && ConnectionLookup.isRoutedLazily(transaction)) {
            warnOnce(MISSING_TAG, "its DataSource selects the database only with the first statement");
            return false;
        }
        return tagging;
    }

    /** An outage says nothing about the set-up, and would hide a later warning that does. */
    void warnUnlessOutage(String format, Exception failure) {
        if (Causes.of(failure).stream()
                .anyMatch(cause -> cause instanceof SQLException sql && SqlFailure.isOperational(sql))) {
            LOG.debug("A transaction's connection has failed while it began", failure);
        } else {
            warnOnce(format, String.valueOf(failure.getMessage()));
        }
    }

    void warnOnce(String format, String cause) {
        if (warned.add(format)) {
            LOG.warn(format, cause);
        }
    }

    void setTestInMemory(boolean testInMemory) {
        this.testInMemory = testInMemory;
    }

    /** Replaces the advice to move the state, if only a test has put it into memory. */
    @Nullable
    NotFenced reported(@Nullable NotFenced reason) {
        boolean isElsewhere = reason == NotFenced.NO_DATABASE || reason == NotFenced.OTHER_CLIENT;
        return testInMemory && isElsewhere ? NotFenced.IN_TEST : reason;
    }

    /** Updates the status; null stands for a fenced transaction. */
    void record(@Nullable NotFenced reason) {
        verdict.record(reported(reason));
    }

    /** Logs each reason once. */
    void warn(NotFenced reason) {
        record(reason);
        if (reported(reason) != NotFenced.IN_TEST && warned.add(reason)) {
            String name = TransactionSynchronizationManager.getCurrentTransactionName();
            LOG.warn(
                    "A transaction of the leader{} is not fenced, so its work can be done twice after a failover: {}",
                    name == null ? "" : " (" + name + ")",
                    reason.reason());
        }
    }

    @Override
    public Optional<String> describe() {
        return verdict.describe();
    }

    @Override
    public boolean haveEnded() {
        return TransactionStack.inUse().anyMatch(CurrentTransaction::hasEnded);
    }

    @Override
    public boolean beganBefore(long timeNs) {
        return !testInMemory && TransactionStack.inUse().anyMatch(transaction -> transaction.beganBefore(timeNs));
    }
}
