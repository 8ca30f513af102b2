package io.leasehold.spring.transaction;

import io.leasehold.internal.sql.Dialect;
import io.leasehold.state.StateStoreException;
import io.leasehold.state.Transactions;
import java.sql.SQLException;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The part that one state plays in one Spring transaction. The numbered methods run in that order, on the transaction's thread.
 *
 * <p>If the transaction is on the state's database, the changes are its last statement, and the transaction is fenced.
 * Otherwise they are written after it has committed. If another transaction encloses it, the changes pass to that one.
 */
final class JoinedCommit {

    private static final Logger LOG = LoggerFactory.getLogger(JoinedCommit.class);

    private final Transactions.TermState state;
    private final Fencing fencing;
    private final CurrentTransaction transaction;
    private final PendingChanges changes = new PendingChanges();

    private Transactions.@Nullable Enlistment enlistment;
    private boolean lookedUp;
    private boolean confirmed;
    private boolean ledElsewhere;

    /** Set once the transaction has locked the state. */
    private Transactions.@Nullable Ending locked;

    /** Whether all changes are written in the transaction. A flush during the commit can still add some. */
    private boolean included;

    JoinedCommit(Transactions.TermState state, Fencing fencing, CurrentTransaction transaction) {
        this.state = state;
        this.fencing = fencing;
        this.transaction = transaction;
    }

    /**
     * 1. Tags the transaction, so that a successor can abort it. Doesn't throw, because Spring would not clean up a transaction
     * that has just begun. Step 3 repeats a failed lookup.
     */
    void begin() {
        try {
            Transactions.Enlistment found = fencing.mayTag(transaction.transaction(), state) ? enlistment() : null;
            if (found != null) {
                found.tag();
            }
        } catch (RuntimeException e) {
            if (state.database() == null) {
                // MongoDB's tag is a write like those that have opened the term, so its failure is an outage.
                LOG.debug("{}: a transaction can't be tagged", state, e);
            } else {
                fencing.warnUnlessOutage(Fencing.MISSING_TAG, e);
            }
        }
    }

    /** 2. Buffers a commit of the application. */
    void add(Map<String, String> entries, Set<String> removals) {
        changes.add(entries, removals);
        included = false;
    }

    /** 3. Locks and writes the state just before the transaction commits. An exception rolls the transaction back. */
    void write() {
        requireNoRollback();

        boolean isEnclosed = transaction.enclosing() != null;
        if (isEnclosed && transaction.transaction() == null) {
            // This scope has probably joined the enclosing transaction, which is checked by itself.
            return;
        }
        boolean waitsForEnclosing = isEnclosed && !changes.isEmpty();
        if (!waitsForEnclosing && !confirmed && enlistment() instanceof JdbcEnlistment jdbc) {
            locked = jdbc.checkAndJoin(changes.entries(), changes.removals());
            if (locked != null) {
                included = true;
                return;
            }
        }
        Transactions.Enlistment found = confirmedEnlistment();
        if (found == null) {
            fencing.warn(reason());
            checkUnfencedRows();
            state.checkCommit(changes.entries(), changes.removals());
        } else if (waitsForEnclosing) {
            fencing.warn(NotFenced.ENCLOSED);
            state.checkCommit(changes.entries(), changes.removals());
            locked = found.join(Map.of(), Set.of());
        } else {
            locked = found.join(changes.entries(), changes.removals());
            included = true;
        }
    }

    /** Only a transaction that is neither fenced nor changes the state may commit what follows a caught deadlock. */
    private void requireNoRollback() {
        EarlyRollback early = transaction.earlyRollback();
        Dialect.Rollback found = early == null ? Dialect.Rollback.NONE : early.check();
        if (found == Dialect.Rollback.CERTAIN && (!changes.isEmpty() || confirmedEnlistment() != null)) {
            throw new IllegalStateException(
                    "The database has rolled this transaction back, as it does after a deadlock,"
                            + " and the work has caught that exception. Nothing is committed. Let such an exception propagate");
        }
        if (found == Dialect.Rollback.POSSIBLE && changes.hasCheckpoint()) {
            throw new IllegalStateException(
                    "The database may have rolled this transaction back, as it does after a deadlock, so its checkpoint"
                            + " can't commit. The work has caught an SQL exception, and an implicit commit hides"
                            + " whether it caused a rollback. Use delete instead of truncate, and run other DDL outside"
                            + " the transaction");
        }
    }

    /** In a fenced transaction, the fence itself fails if PostgreSQL has aborted it. */
    private void checkUnfencedRows() {
        EarlyRollback early = transaction.earlyRollback();
        if (early != null && changes.hasCheckpoint() && early.hasLostRows()) {
            throw new StateStoreException("The checkpoint wasn't written, because an earlier statement failed and its"
                    + " exception was caught. The database has discarded the transaction's rows. To skip duplicates, use"
                    + " 'insert ... on conflict do nothing', or run the statement in a savepoint (Propagation.NESTED)");
        }
    }

    void beforeCompletion() {
        if (enlistment instanceof JdbcEnlistment jdbc) {
            jdbc.beforeCompletion();
        }
    }

    /** To be called after a successful commit. Doesn't throw, because step 4 has to follow. */
    void warnOfEarlyRelease() {
        try {
            if (enlistment instanceof JdbcEnlistment jdbc
                    && jdbc.isClosedBeforeReset()
                    && !EndedTransaction.holdsConnection(transaction)) {
                fencing.warnOnce(
                        "{}: JPA has released a connection before the starter could reset it. On MySQL and MariaDB, a pooled"
                                + " connection then keeps the leader's tag and idle timeout, so a failover or that timeout"
                                + " can abort unrelated work. With Hibernate, set"
                                + " spring.jpa.properties.hibernate.connection.handling_mode=DELAYED_ACQUISITION_AND_HOLD",
                        stateName());
            }
        } catch (SQLException | RuntimeException | Error e) {
            LOG.debug("Can't tell whether JPA has released the transaction's connection", e);
        }
    }

    /**
     * 4. Reports the outcome to the state, and passes on the changes that the transaction didn't include. Doesn't throw, because
     * the outcome is final, and other states wait for it. After a failure, the state ends its term.
     */
    void complete(boolean committed) {
        try {
            try {
                if (locked != null) {
                    locked.ended(committed);
                }
                if (!included && !changes.isEmpty()) {
                    writeAfterTransaction(committed);
                }
            } finally {
                if (enlistment != null) {
                    enlistment.close();
                }
            }
        } catch (RuntimeException | Error e) {
            LOG.error("{}: the checkpoint of a transaction that has ended couldn't be written or confirmed", state, e);
        }
    }

    private void writeAfterTransaction(boolean committed) {
        CurrentTransaction enclosing = transaction.enclosing();
        if (committed && enclosing != null) {
            enclosing.join(state, fencing).add(changes.entries(), changes.removals());
        } else if (committed) {
            state.commitAfterTransaction(changes.entries(), changes.removals());
        } else if (transaction.isOutcomeUnknown()) {
            LOG.warn(
                    "{}: a checkpoint isn't written, because it is unknown whether its transaction has committed",
                    state);
        }
    }

    PendingChanges changes() {
        return changes;
    }

    String stateName() {
        return state.toString();
    }

    boolean isOnlyFence() {
        return changes.isEmpty();
    }

    void requireFence() {
        if (confirmedEnlistment() == null) {
            throw new IllegalStateException("The transaction can't be fenced: " + reason().reason() + ".");
        }
    }

    @Nullable
    BooleanSupplier expectFence() {
        return enlistment() instanceof JdbcEnlistment ? () -> !ledElsewhere : null;
    }

    private NotFenced reason() {
        return enlistment == null
                ? Fencing.reason(transaction.transaction(), state.database())
                : NotFenced.OTHER_DATABASE;
    }

    /** Also asks where the connection leads. Once the application has been told that it is fenced, that stands. */
    private Transactions.@Nullable Enlistment confirmedEnlistment() {
        Transactions.Enlistment found = enlistment();
        confirmed = confirmed || !(found instanceof JdbcEnlistment jdbc && jdbc.leadsElsewhere());
        ledElsewhere = !confirmed;
        return confirmed ? found : null;
    }

    /** Null if the transaction can't include the state. */
    private Transactions.@Nullable Enlistment enlistment() {
        if (!lookedUp) {
            enlistment = fencing.enlist(transaction.transaction(), state);
            lookedUp = true;
        }
        return enlistment;
    }
}
