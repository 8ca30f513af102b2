package io.leasehold.internal.sql;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;

/** A connection of Leasehold's own, in auto-commit mode. Its statements have a timeout. */
public interface SqlSession {
    Connection connection();

    PreparedStatement prepare(String sql) throws SQLException;

    /** Runs the statement before the connection returns to its pool. */
    void executeOnClose(String sql);

    default boolean execute(String sql) throws SQLException {
        try (PreparedStatement statement = prepare(sql)) {
            return statement.execute();
        }
    }

    /** The first column of a query's first row; empty if there is none. */
    default String value(String sql) throws SQLException {
        try (PreparedStatement statement = prepare(sql);
                ResultSet result = statement.executeQuery()) {
            return result.next() ? String.valueOf(result.getString(1)) : "";
        }
    }

    /** Runs a statement on another session. */
    interface Others {
        boolean execute(String sql) throws SQLException;
    }
}
