package io.leasehold.spring.autoconfigure;

import io.leasehold.LeaseSettings;
import io.leasehold.jdbc.JdbcStores;
import io.leasehold.spring.autoconfigure.LeaseProperties.Store;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseConfigurationException;
import io.leasehold.store.LeaseStore;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import javax.sql.DataSource;

/** Tables of the application's database. */
final class JdbcBackEnd extends ServerBackEnd {
    private final LeaseJdbcProperties properties;
    private final DataSource dataSource;
    private final LeakDetectionWarning leakDetection;
    private final Map<JdbcStores.Options, JdbcStores> stores = new ConcurrentHashMap<>();

    JdbcBackEnd(LeaseJdbcProperties properties, DataSource dataSource) {
        this.properties = properties;
        this.dataSource = dataSource;
        this.leakDetection = new LeakDetectionWarning(dataSource);
    }

    @Override
    public Store store() {
        return Store.JDBC;
    }

    @Override
    LeaseStore newLeaseStore(LeaseSettings settings) {
        // JdbcStores exchanges its connection after twice the timeout.
        leakDetection.check(timeout(settings).multipliedBy(2));
        return stores(settings).lease(settings.name());
    }

    @Override
    StateStore newStateStore(LeaseSettings settings) {
        return stores(settings).state(settings.name());
    }

    private JdbcStores stores(LeaseSettings settings) {
        return stores.computeIfAbsent(options(settings), options -> new JdbcStores(dataSource, options));
    }

    private JdbcStores.Options options(LeaseSettings settings) {
        try {
            return new JdbcStores.Options(
                    properties.table(),
                    properties.stateTable(),
                    timeout(settings).plusMillis(1),
                    properties.notices());
        } catch (IllegalArgumentException e) {
            throw new LeaseConfigurationException(
                    "lease.jdbc.table is '" + properties.table() + "' and lease.jdbc.state-table is '"
                            + properties.stateTable() + "': " + e.getMessage() + ".",
                    "Set them to two plain names, such as lease and lease_state.",
                    e);
        }
    }
}
