package io.leasehold.jdbc;

import java.time.Duration;

/**
 * Options of {@link JdbcLeaseStore} and {@link JdbcStateStore}.
 *
 * @param leaseTable the table of the leases
 * @param stateTable the table of the states
 * @param timeout the timeout of a statement
 * @param notices whether to use PostgreSQL's {@code NOTIFY}
 * @deprecated Use {@link JdbcStores.Options}.
 */
@Deprecated
public record JdbcStoreOptions(String leaseTable, String stateTable, Duration timeout, boolean notices) {
    /** The default options. */
    public static final JdbcStoreOptions DEFAULTS =
            new JdbcStoreOptions("lease", "lease_state", Duration.ofSeconds(2), true);

    /**
     * Validates the options.
     *
     * @param leaseTable the table of the leases
     * @param stateTable the table of the states
     * @param timeout the timeout of a statement
     * @param notices whether to use PostgreSQL's {@code NOTIFY}
     * @throws IllegalArgumentException if {@link JdbcStores.Options} refuses a value
     */
    public JdbcStoreOptions {
        JdbcStores.Options unused = new JdbcStores.Options(leaseTable, stateTable, timeout, notices);
    }

    JdbcStores.Options toOptions() {
        return new JdbcStores.Options(leaseTable, stateTable, timeout, notices);
    }
}
