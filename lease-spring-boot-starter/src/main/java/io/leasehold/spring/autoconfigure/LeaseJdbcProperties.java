package io.leasehold.spring.autoconfigure;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.sql.init.DatabaseInitializationMode;

/**
 * The properties of the JDBC store.
 *
 * @param dataSource Bean name of the DataSource that holds the tables. Defaults to the only one, or the primary one.
 * @param table Name of the lease table, optionally qualified with a schema.
 * @param stateTable Name of the state table, optionally qualified with a schema.
 * @param notices Whether to announce a released lease with NOTIFY. Only used with PostgreSQL.
 * @param initializeSchema When to create or migrate the tables at startup.
 * @param abortStaleTransactions Whether the next leader may abort the transactions that this instance leaves open. Adds
 *     a statement to the start of each transaction of the leader.
 */
@ConfigurationProperties("lease.jdbc")
record LeaseJdbcProperties(
        @Nullable String dataSource,
        @DefaultValue("lease") String table,
        @DefaultValue("lease_state") String stateTable,
        @DefaultValue("true") boolean notices,
        @DefaultValue("never") DatabaseInitializationMode initializeSchema,
        @DefaultValue("true") boolean abortStaleTransactions) {}
