package io.leasehold.jdbc;

import io.leasehold.internal.sql.Precondition;
import io.leasehold.internal.transaction.TransactionFailure;
import io.leasehold.state.StateStoreException;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A check of a transaction's connection that waits for the thread's next statement on the state. It is bound to the
 * thread, because the interfaces between the transaction and that statement are the same for all stores.
 */
final class PendingCheck {
    private static final ThreadLocal<@Nullable PendingCheck> CURRENT = new ThreadLocal<>();

    interface Parameters {
        void bind(PreparedStatement statement) throws SQLException;
    }

    private final Precondition condition;
    private boolean undone;

    PendingCheck(Precondition condition) {
        this.condition = condition;
    }

    /** Returns the thread's check once, and null after that. */
    static @Nullable PendingCheck take() {
        PendingCheck check = CURRENT.get();
        CURRENT.remove();
        return check;
    }

    /** Runs a join that sends this check. Returns null if the check has failed, and the transaction is unchanged. */
    <T> @Nullable T during(Supplier<T> join) {
        CURRENT.set(this);
        try {
            return join.get();
        } catch (TransactionFailure e) {
            if (!undone) {
                throw e;
            }
            return null;
        } finally {
            CURRENT.remove();
        }
    }

    /** Returns whether the statement has found or changed a row. */
    boolean sendWith(String sql, Duration idleLimit, Parameters parameters) throws SQLException {
        try (PreparedStatement statement = condition.prepare(sql, idleLimit)) {
            parameters.bind(statement);
            return condition.execute(statement);
        } catch (SQLException e) {
            undone = condition.undo(e);
            if (undone) {
                throw TransactionFailure.undone(new StateStoreException("The connection needs a separate check"));
            }
            throw e;
        }
    }
}
