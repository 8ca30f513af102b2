package io.leasehold.spring.transaction;

import io.leasehold.state.StateStoreException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.function.Predicate;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** The connection of the thread's transaction to one data source. */
record TransactionConnection(DataSource dataSource) {

    /** Close the handle after each use, because JTA pools expect all handles to be closed before the commit. */
    Handle open() {
        if (TransactionSynchronizationManager.hasResource(dataSource)) {
            return new Handle(DataSourceUtils.getConnection(dataSource), dataSource, true);
        }
        try {
            return new Handle(dataSource.getConnection(), dataSource, false);
        } catch (SQLException e) {
            throw new StateStoreException("Can't get the connection of the JTA transaction", e);
        }
    }

    boolean belongsTo(@Nullable DataSource source) {
        return source != null && dataSource.equals(ConnectionLookup.target(source));
    }

    boolean test(Predicate<Connection> condition) {
        try (Handle handle = open()) {
            return condition.test(handle.connection());
        }
    }

    /** Closing it doesn't end the transaction. */
    record Handle(Connection connection, DataSource source, boolean boundBySpring) implements AutoCloseable {
        @Override
        public void close() {
            if (boundBySpring) {
                DataSourceUtils.releaseConnection(connection, source);
                return;
            }
            try {
                connection.close();
            } catch (SQLException e) {
                throw new StateStoreException("Can't return the connection of the JTA transaction", e);
            }
        }
    }
}
