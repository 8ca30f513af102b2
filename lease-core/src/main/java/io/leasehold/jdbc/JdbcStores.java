package io.leasehold.jdbc;

import io.leasehold.state.ConditionalStateStore;
import io.leasehold.store.ConditionalLeaseStore;
import java.time.Duration;
import java.util.regex.Pattern;
import javax.sql.DataSource;

/** Leases and their states in two tables of a database. Connects to nothing before it has to. Safe for use by several threads. */
public final class JdbcStores {
    /**
     * Which tables hold leases and states, and how long a statement may take. Immutable.
     *
     * @param leaseTable the table of leases: letters, digits and underscores, after a schema and a dot where one is needed
     * @param stateTable the table of states, likewise
     * @param timeout how long a statement may take, at least a millisecond; shorter than the renew interval. An answer that
     *     comes in pieces may take twice as long, with the time to get a connection
     * @param notices whether to notify standbys of a hand-over with PostgreSQL's NOTIFY; without effect elsewhere
     */
    public record Options(String leaseTable, String stateTable, Duration timeout, boolean notices) {

        private static final Pattern TABLE = Pattern.compile("([A-Za-z_]\\w{0,62}\\.)?[A-Za-z_]\\w{0,62}");

        /** The tables {@code lease} and {@code lease_state}, two seconds a statement, and notices. */
        public static final Options DEFAULTS = new Options("lease", "lease_state", Duration.ofSeconds(2), true);

        /**
         * Checks every value.
         *
         * @param leaseTable the table of leases
         * @param stateTable the table of states
         * @param timeout how long a statement may take
         * @param notices whether to notify standbys of a hand-over with PostgreSQL's NOTIFY
         * @throws IllegalArgumentException when a table's name is no plain name, both are one, or the time-out is no positive
         *     number of milliseconds
         */
        public Options {
            requireTable(leaseTable);
            requireTable(stateTable);
            if (leaseTable.equalsIgnoreCase(stateTable)) {
                throw new IllegalArgumentException(
                        "Leases and states need two tables, and both are named '" + leaseTable + "'");
            }
            if (timeout.compareTo(Duration.ofMillis(1)) < 0 || timeout.compareTo(Duration.ofDays(1)) > 0) {
                throw new IllegalArgumentException(
                        "A statement's time-out has to be between 1 ms and a day, and is " + timeout);
            }
        }

        private static void requireTable(String name) {
            if (!TABLE.matcher(name).matches()) {
                throw new IllegalArgumentException(
                        "A table's name has letters, digits and underscores, at most 63, after a"
                                + " schema and a dot where one is needed; this one has other characters or is too long or empty");
            }
        }

        /** What counts for sockets. */
        int timeoutMs() {
            return (int) timeout.toMillis();
        }

        /** Whole seconds that pass before the time-out of the socket where there are any; 0 would mean for ever. */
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
     * Names a database.
     *
     * @param dataSource gives the connections. All leases and states of this object share one of them, and borrow a few more
     *     while it is not enough
     * @param options the tables, and how long a statement may take
     */
    public JdbcStores(DataSource dataSource, Options options) {
        this.options = options;
        this.sessions = new SessionExecutor(dataSource, options, notifications);
        this.tableCheck = new TableCheck(sessions);
        this.states = new StateTable(dataSource, sessions, tableCheck, options);
    }

    /**
     * A lease. One connection is kept until all leases of this object are closed.
     *
     * @param name the lease's name
     * @return its store
     */
    public ConditionalLeaseStore lease(String name) {
        return new JdbcLeaseStore(sessions, tableCheck, notifications, name, options);
    }

    /**
     * The state of a lease.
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
