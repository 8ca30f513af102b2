package io.leasehold.jdbc;

import com.zaxxer.hikari.HikariDataSource;
import io.leasehold.NetworkFaultsContract;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import java.time.Duration;

/** A database behind a network that loses and delays. */
abstract class DatabaseNetworkFaults extends NetworkFaultsContract {
    private final TestDatabase database;
    private final String name = TestDatabase.newName();

    DatabaseNetworkFaults(TestDatabase database) {
        this.database = database;
    }

    @Override
    protected String name() {
        return name;
    }

    @Override
    protected int serverPort() {
        database.pool();
        return database == TestDatabase.POSTGRESQL ? PostgresServer.port() : MariaServer.port();
    }

    /** PostgreSQL's notices come on the lease's own connection. */
    @Override
    protected boolean tellsOfHandOvers() {
        return false;
    }

    private String url(int port) {
        return database == TestDatabase.POSTGRESQL ? PostgresServer.url(port) : MariaServer.url(port);
    }

    @Override
    protected Handle newHandle(int port, Duration timeout) {
        HikariDataSource pool = database.newPool(config -> {
            config.setJdbcUrl(url(port));
            config.setInitializationFailTimeout(-1);
            config.setMaximumPoolSize(4);
        });
        JdbcStores.Options options = new JdbcStores.Options("lease", "lease_state", timeout, true);
        JdbcStores stores = new JdbcStores(pool, options);
        LeaseStore leases = stores.lease(name);
        StateStore states = stores.state(name);
        return new Handle(leases, states, () -> {
            leases.close();
            pool.close();
        });
    }
}
