package io.leasehold.jdbc;

import io.leasehold.state.ConditionalStateStore;
import io.leasehold.store.ConditionalLeaseStore;
import java.time.Duration;
import java.util.regex.Pattern;
import javax.sql.DataSource;

/**
 * Creates stores for leases and their states in two tables of a database. Connects on first use. Thread-safe.
 *
 * <p>One connection stays borrowed while a lease is open. It is exchanged after twice the timeout, so that the pool can
 * retire it. Up to three more are borrowed while a call hangs, and up to 15 more while partitions read or commit. The
 * pool needs a connect timeout: after four attempts to connect that never return, no lease works until the process
 * restarts.
 *
 * <p>A fenced transaction locks the state's row just before it commits. The lock is exclusive with a checkpoint and on
 * H2, and otherwise shared. If the leader freezes with this lock, the database ends the transaction when the term is
 * over. On H2, the next leader ends it, which needs admin rights. To close a former leader's connections on PostgreSQL,
 * a grantee of {@code pg_signal_backend} must not be {@code NOINHERIT}, and only a superuser can close those of a
 * superuser.
 *
 * <p>A leader ends its term if it notices that the state's table was dropped, as in a restore. Such a restore can still
 * lose or repeat work if an instance starts during it, if it reports a duplicate key in these tables, or if the
 * leader's state equals the backup's, as is usual with partitions. The same applies with {@code pg_restore --jobs},
 * with a restore that only empties the tables, on H2, and on PostgreSQL if the transactions' user depends on a grant.
 * On MySQL and MariaDB, it also applies if the server restarts during the restore, or if the leader writes to a table
 * that was restored before the state.
 */
public final class JdbcStores {
    /**
     * The table names and the statement timeout. Immutable.
     *
     * @param leaseTable the table of leases, as {@code table} or {@code schema.table}. A name consists of letters,
     *     digits and underscores
     * @param stateTable the table of states, in the same form
     * @param timeout the timeout of a statement, from 1 ms to one day. Keep it below the renew interval. With the wait
     *     for a connection and a slow reply, an attempt can take twice as long
     * @param notices whether to notify standbys of a hand-over with PostgreSQL's {@code NOTIFY}. Other databases ignore
     *     it
     */
    public record Options(String leaseTable, String stateTable, Duration timeout, boolean notices) {

        private static final Pattern TABLE = Pattern.compile("([A-Za-z_]\\w{0,62}\\.)?[A-Za-z_]\\w{0,62}");

        /** The tables {@code lease} and {@code lease_state}, a timeout of two seconds, and notifications turned on. */
        public static final Options DEFAULTS = new Options("lease", "lease_state", Duration.ofSeconds(2), true);

        /**
         * Validates the options.
         *
         * @param leaseTable the table of leases
         * @param stateTable the table of states
         * @param timeout how long a statement may take
         * @param notices whether to notify standbys of a hand-over with PostgreSQL's NOTIFY
         * @throws IllegalArgumentException if a table name is invalid, both names are equal, or the timeout is out of
         *     range
         */
        public Options {
            requireTable(leaseTable);
            requireTable(stateTable);
            if (leaseTable.equalsIgnoreCase(stateTable)) {
                throw new IllegalArgumentException(
                        "Leases and states need separate tables, but both are named '" + leaseTable + "'");
            }
            if (timeout.compareTo(Duration.ofMillis(1)) < 0 || timeout.compareTo(Duration.ofDays(1)) > 0) {
                throw new IllegalArgumentException(
                        "The statement timeout must be between 1 ms and one day, but is " + timeout);
            }
        }

        private static void requireTable(String name) {
            if (!TABLE.matcher(name).matches()) {
                throw new IllegalArgumentException(
                        "Invalid table name. Use 1 to 63 letters, digits and underscores, not starting with a digit,"
                                + " optionally after a schema name and a dot");
            }
        }

        /** Returns the network timeout. */
        int timeoutMs() {
            return (int) timeout.toMillis();
        }

        /**
         * Returns the query timeout, below the network timeout if possible. It is at least 1, because 0 disables it.
         */
        int timeoutSeconds() {
            return Math.max(1, (timeoutMs() - 1) / 1000);
        }
    }

    private final Options options;
    private final Notifications notifications = new Notifications();
    private final SessionExecutor sessions;
    private final TableCheck tableCheck;
    private final StateTable states;

    /**
     * Creates the stores without I/O.
     *
     * @param dataSource the source of connections. All leases and states of this object share one connection, and
     *     borrow more while one isn't enough
     * @param options the table names and the statement timeout
     */
    public JdbcStores(DataSource dataSource, Options options) {
        this.options = options;
        this.sessions = new SessionExecutor(dataSource, options, notifications);
        this.tableCheck = new TableCheck(sessions);
        this.states = new StateTable(dataSource, sessions, tableCheck, options);
    }

    /**
     * Creates the store of a lease. One connection stays borrowed until all leases of this object are closed.
     *
     * @param name the lease's name
     * @return its store
     */
    public ConditionalLeaseStore lease(String name) {
        return new JdbcLeaseStore(sessions, tableCheck, notifications, name, options);
    }

    /**
     * Creates the store of a lease's state.
     *
     * @param name the lease's name
     * @return the store of its state
     */
    public ConditionalStateStore state(String name) {
        return new JdbcStateStore(states, name, false);
    }

    /**
     * Returns all connections to the pool, for example before a snapshot of the process. Close the leases first. Until
     * {@link #resume()}, calls still work, but are slower and keep no connection.
     */
    public void suspend() {
        sessions.suspend();
    }

    /** Ends a {@link #suspend() suspension}, so that connections are kept again. */
    public void resume() {
        sessions.resume();
    }
}
