package io.leasehold.spring.transaction;

import io.leasehold.internal.BoundedCall;
import io.leasehold.state.StateStoreException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.jdbc.datasource.JdbcTransactionObjectSupport;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.transaction.jta.JtaTransactionObject;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Finds the connection on which the thread's transaction can include the state. Needs spring-jdbc. Thread-safe.
 *
 * <p>A data source may lead to another database or schema for each tenant, so each transaction is checked. A connection
 * that leads elsewhere isn't fenced. If it looks for the state table in the lease's schema and the table is missing,
 * the transaction fails. Missing privileges fail a transaction of the lease's own data source, and leave one of another
 * data source unfenced. The check needs a known database and access to its catalog. Without it, every transaction on
 * the lease's data source has to reach the table.
 */
final class ConnectionLookup {
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(30);

    private record Pools(DataSource transaction, DataSource state) {}

    private final ObjectProvider<DataSource> dataSources;
    private final Map<Pools, Boolean> enlistable = new ConcurrentHashMap<>();

    ConnectionLookup(ObjectProvider<DataSource> dataSources) {
        this.dataSources = dataSources;
    }

    /**
     * Returns the connection, or null if there is none. For the state's own data source, {@link
     * JdbcEnlistment#leadsElsewhere} has the last word.
     *
     * @param transaction the manager's transaction object
     * @param database the state's own data source
     * @param reachesState tests a connection of another data source
     */
    @Nullable
    TransactionConnection find(Object transaction, DataSource database, Predicate<Connection> reachesState) {
        DataSource own = target(database);
        if (transaction instanceof JtaTransactionObject) {
            return enlist(own, reachesState);
        }
        DataSource used = dataSourceOf(transaction);
        if (used == null) {
            return null;
        }
        TransactionConnection connection = new TransactionConnection(used);
        return used.equals(own) || connection.test(reachesState) ? connection : null;
    }

    /** Why {@link #find} has returned null. */
    static NotFenced reason(Object transaction) {
        if (transaction instanceof JtaTransactionObject) {
            return NotFenced.NOT_ENLISTED;
        }
        return dataSourceOf(transaction) == null ? NotFenced.NO_CONNECTION : NotFenced.OTHER_DATABASE;
    }

    /** Whether the first statement selects the database, so that the application may not have chosen it yet. */
    static boolean isRoutedLazily(Object transaction) {
        DataSource used = dataSourceOf(transaction);
        try {
            return used != null
                    && used.isWrapperFor(AbstractRoutingDataSource.class)
                    && used.isWrapperFor(LazyConnectionDataSourceProxy.class);
        } catch (SQLException e) {
            return false;
        }
    }

    /** The connections of outer transactions may be bound, too. */
    @SuppressWarnings("ReferenceEquality")
    private static @Nullable DataSource dataSourceOf(Object transaction) {
        if (transaction instanceof JdbcTransactionObjectSupport jdbc && jdbc.hasConnectionHolder()) {
            for (Map.Entry<Object, Object> bound :
                    TransactionSynchronizationManager.getResourceMap().entrySet()) {
                if (bound.getValue() == jdbc.getConnectionHolder() && bound.getKey() instanceof DataSource used) {
                    return used;
                }
            }
        }
        return null;
    }

    static DataSource target(DataSource dataSource) {
        DataSource target =
                dataSource instanceof TransactionAwareDataSourceProxy proxy ? proxy.getTargetDataSource() : null;
        return target == null ? dataSource : target;
    }

    /** JTA doesn't list its resources. A connection is enlisted if the transaction has turned its auto-commit mode off. */
    private @Nullable TransactionConnection enlist(DataSource own, Predicate<Connection> reachesState) {
        DataSource primary = target(dataSources.getIfUnique(() -> own));
        for (DataSource candidate : new LinkedHashSet<>(List.of(primary, own))) {
            TransactionConnection connection = new TransactionConnection(candidate);
            if (enlistable.computeIfAbsent(new Pools(candidate, own), pools -> probe(pools, reachesState))
                    && connection.test(ConnectionLookup::isEnlisted)) {
                return connection;
            }
        }
        return null;
    }

    /** Uses another thread, which is outside the transaction. */
    private static boolean probe(Pools pools, Predicate<Connection> reachesState) {
        Callable<Boolean> probe = () -> {
            try (Connection connection = pools.transaction().getConnection()) {
                return connection.getAutoCommit()
                        && (pools.transaction().equals(pools.state()) || reachesState.test(connection));
            }
        };
        try {
            return BoundedCall.run(probe, PROBE_TIMEOUT, call -> {});
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw unknown(e);
        } catch (ExecutionException | TimeoutException e) {
            throw unknown(e);
        }
    }

    private static boolean isEnlisted(Connection connection) {
        try {
            // Some pools enlist a connection only for its first statement.
            connection.createStatement().close();
            return !connection.getAutoCommit();
        } catch (SQLException e) {
            throw unknown(e);
        }
    }

    private static StateStoreException unknown(Exception cause) {
        return new StateStoreException("Can't tell whether the JTA transaction can include the state", cause);
    }
}
