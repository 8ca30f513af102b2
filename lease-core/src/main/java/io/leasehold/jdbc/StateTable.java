package io.leasehold.jdbc;

import java.sql.SQLException;
import javax.sql.DataSource;

/** What all states of one {@link JdbcStores} share, so that the state of a partition costs little. Thread-safe. */
final class StateTable {
    private static final long SIZE_LIMIT = 16L * 1024 * 1024;
    /** The part of a MySQL packet that is reserved for the rest of the statement. */
    private static final long STATEMENT_BYTES = 16L * 1024;

    final DataSource dataSource;
    final SessionExecutor sessions;
    final TableCheck check;
    final JdbcStores.Options options;
    final TableIdentity identity;

    /** MySQL's {@code max_allowed_packet}; 0 if it wasn't read. */
    private volatile long packetBytes;

    StateTable(DataSource dataSource, SessionExecutor sessions, TableCheck check, JdbcStores.Options options) {
        this.dataSource = dataSource;
        this.sessions = sessions;
        this.check = check;
        this.options = options;
        this.identity = new TableIdentity(sessions, options.stateTable());
    }

    boolean knowsPacketSize() {
        return packetBytes > 0;
    }

    void readPacketSize(Session session) throws SQLException {
        packetBytes = Long.parseLong(session.value("select @@max_allowed_packet"));
    }

    long sizeLimit() {
        // Escaping can double the size of a text.
        return knowsPacketSize() ? Math.min(SIZE_LIMIT, (packetBytes - STATEMENT_BYTES) / 2) : SIZE_LIMIT;
    }
}
