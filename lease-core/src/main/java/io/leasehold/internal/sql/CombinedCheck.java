package io.leasehold.internal.sql;

import java.sql.Connection;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Checks where a transaction's connection leads, in the round trip of its first statement on the state. */
public interface CombinedCheck {
    /**
     * Runs a join whose first statement takes effect only if the connection leads to the state's own table.
     *
     * @param join locks or writes the state on that connection, on this thread
     * @return the join's result. Null if the check has failed or can't be combined: the transaction is then unchanged,
     *     and the caller has to check the connection separately
     */
    <T> @Nullable T withCheck(Connection transaction, Supplier<T> join);
}
