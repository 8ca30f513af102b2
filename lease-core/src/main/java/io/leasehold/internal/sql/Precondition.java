package io.leasehold.internal.sql;

import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;

/** A condition that precedes a statement of one transaction, in the same round trip. */
public interface Precondition {
    /** Prepares the condition, the work of {@link Dialect#setIdleLimit} and the statement. The parameters keep their numbers. */
    PreparedStatement prepare(String sql, Duration idleLimit) throws SQLException;

    /** Returns whether the statement has found or changed a row. Throws if the condition is false. */
    boolean execute(PreparedStatement statement) throws SQLException;

    /**
     * Tries to continue the transaction after {@link #execute} has failed.
     *
     * @return true if the transaction is as it was before; false if the failure is the statement's own
     */
    boolean undo(SQLException failure) throws SQLException;
}
