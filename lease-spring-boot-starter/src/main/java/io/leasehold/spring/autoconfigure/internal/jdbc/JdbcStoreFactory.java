package io.leasehold.spring.autoconfigure.internal.jdbc;

import io.leasehold.LeaseSettings;
import io.leasehold.jdbc.JdbcStores;
import io.leasehold.spring.autoconfigure.internal.ServerStoreFactory;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import javax.sql.DataSource;

/** Creates stores in tables of the application's database. */
public final class JdbcStoreFactory extends ServerStoreFactory {
    private final TableNames tables;
    private final boolean notices;
    private final DataSource dataSource;
    private final LeakDetectionWarning leakDetection;
    private final Map<JdbcStores.Options, JdbcStores> stores = new ConcurrentHashMap<>();

    public JdbcStoreFactory(DataSource dataSource, TableNames tables, boolean notices) {
        this.tables = tables;
        this.notices = notices;
        this.dataSource = dataSource;
        this.leakDetection = new LeakDetectionWarning(dataSource);
    }

    @Override
    public String name() {
        return "jdbc";
    }

    @Override
    protected LeaseStore newLeaseStore(LeaseSettings settings) {
        // JdbcStores replaces its connection after twice the timeout.
        leakDetection.check(timeout(settings).multipliedBy(2));
        return stores(settings).lease(settings.name());
    }

    @Override
    protected StateStore newStateStore(LeaseSettings settings) {
        return stores(settings).state(settings.name());
    }

    @Override
    protected void checkPlace(LeaseSettings settings, boolean ofState) throws LeaseStoreException {
        PoolSchemas.requireNotHidden(dataSource, ofState ? tables.states() : tables.leases(), settings.name());
    }

    @Override
    protected void suspend() {
        stores.values().forEach(JdbcStores::suspend);
    }

    @Override
    protected void resume() {
        stores.values().forEach(JdbcStores::resume);
    }

    private JdbcStores stores(LeaseSettings settings) {
        return stores.computeIfAbsent(
                new JdbcStores.Options(
                        tables.leases(), tables.states(), timeout(settings).plusMillis(1), notices),
                options -> new JdbcStores(dataSource, options));
    }
}
