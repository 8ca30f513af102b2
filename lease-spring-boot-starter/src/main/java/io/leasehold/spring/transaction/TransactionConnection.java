package io.leasehold.spring.transaction;

import io.leasehold.state.StateStoreException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.function.Consumer;
import java.util.function.Function;
import javax.sql.DataSource;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** The connection of the thread's transaction to one data source. */
record TransactionConnection(DataSource dataSource) {
    /** Leaves no handle open that wasn't open before, because JTA pools expect all to be closed before the commit. */
    <T> T apply(Function<Connection, T> work) {
        if (TransactionSynchronizationManager.hasResource(dataSource)) {
            Connection connection = DataSourceUtils.getConnection(dataSource);
            try {
                return work.apply(connection);
            } finally {
                DataSourceUtils.releaseConnection(connection, dataSource);
            }
        }
        try (Connection connection = dataSource.getConnection()) {
            return work.apply(connection);
        } catch (SQLException e) {
            throw new StateStoreException("Can't get the connection of the JTA transaction", e);
        }
    }

    void accept(Consumer<Connection> work) {
        boolean unused = apply(connection -> {
            work.accept(connection);
            return true;
        });
    }
}
