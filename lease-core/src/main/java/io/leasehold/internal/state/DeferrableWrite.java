package io.leasehold.internal.state;

import io.leasehold.internal.sql.Dialect;
import io.leasehold.internal.sql.Dialects;
import io.leasehold.internal.sql.StateQueries;
import io.leasehold.internal.transaction.TransactionFailure;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStoreException;
import io.leasehold.state.Transactions;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A write of the state in a transaction that may commit without it. If the write loses against another commit, as it does at
 * repeatable read, it is undone. The transaction is then only fenced, and the write follows its commit. Used by the
 * transaction's thread.
 *
 * <p>The record of a job without {@code catchUp} is written in this way on PostgreSQL, behind a savepoint. If the
 * transaction's outcome is unknown, the leader waits for the lock and asks the server for the transaction's status.
 */
final class DeferrableWrite {
    private final TransactionalState state;
    private final StateSession session;
    private final Connection transaction;
    /** Null unless the write was undone. */
    private Dialect.@Nullable Outcome outcome;

    /** Whether the transaction has committed without the write. */
    private boolean committed;

    DeferrableWrite(TransactionalState state, Connection transaction) {
        this.state = state;
        this.session = state.session;
        this.transaction = transaction;
    }

    /** Like {@link TransactionalState#join}. */
    Transactions.Ending join(Map<String, String> entries) {
        try {
            return state.joinWith(this::write, entries, Set.of());
        } catch (StateStoreException e) {
            if (outcome == null) {
                throw e;
            }
            return defer(entries, outcome);
        }
    }

    private Transactions.Ending defer(Map<String, String> entries, Dialect.Outcome ofTransaction) {
        Transactions.Ending fence = state.joinWith((limit, none) -> fence(limit, ofTransaction), Map.of(), Set.of());
        return known -> {
            fence.ended(known);
            if (committed) {
                state.commitAfterTransaction(entries, Set.of());
            }
        };
    }

    private StateSession.Joined write(Duration limit, @Nullable UnaryOperator<Map<String, String>> change) {
        Dialect.Undo undo = savepoint();
        try {
            return session.join(transaction, limit, change);
        } catch (TransactionFailure failure) {
            if (undo == null || !failure.isConflict()) {
                throw failure;
            }
            try {
                outcome = undo.run();
            } catch (SQLException e) {
                failure.addSuppressed(e);
                throw failure;
            }
            throw TransactionFailure.undone(failure);
        }
    }

    private Dialect.@Nullable Undo savepoint() {
        try {
            return session instanceof StateQueries
                    ? Dialects.ofDriver(transaction).savepoint(transaction)
                    : null;
        } catch (SQLException e) {
            // The write fails for the same reason, and reports it.
            return null;
        }
    }

    /** Without the write, the state can't show whether a transaction has committed whose answer was lost. */
    private StateSession.Joined fence(Duration limit, Dialect.Outcome ofTransaction) {
        StateSession.Joined fence = session.join(transaction, limit, null);
        return known -> {
            committed = fence.ended(known) || ((StateQueries) session).whenUnlocked(own -> ask(ofTransaction, own));
            return committed;
        };
    }

    private static boolean ask(Dialect.Outcome ofTransaction, Connection own) {
        try {
            return ofTransaction.isCommit(own);
        } catch (SQLException e) {
            throw new StateStoreException("Can't tell whether a transaction has committed", e);
        }
    }
}
