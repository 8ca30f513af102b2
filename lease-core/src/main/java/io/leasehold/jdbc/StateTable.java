package io.leasehold.jdbc;

import org.jspecify.annotations.Nullable;
import io.leasehold.internal.sql.Dialect;
import java.sql.SQLException;
import javax.sql.DataSource;

/** What all states of one {@link JdbcStores} share, so that the state of a partition costs little. Thread-safe. */
final class StateTable {
    private static final long SIZE_LIMIT = 16L * 1024 * 1024;

    final DataSource dataSource;
    final SessionExecutor sessions;
    final TableCheck check;
    final JdbcStores.Options options;
    final TableIdentity identity;

    private volatile @Nullable Dialect adapted;

    StateTable(DataSource dataSource, SessionExecutor sessions, TableCheck check, JdbcStores.Options options) {
        this.dataSource = dataSource;
        this.sessions = sessions;
        this.check = check;
        this.options = options;
        this.identity = new TableIdentity(sessions, options.stateTable());
    }

    /** As {@link SessionExecutor#dialect}, until the first term has adapted it. */
    Dialect dialect() throws SQLException {
        Dialect known = adapted;
        return known == null ? sessions.dialect() : known;
    }

    boolean isAdapted() {
        return adapted != null;
    }

    void adapt(Session session, Dialect dialect) throws SQLException {
        adapted = dialect.adaptTo(session, options.stateTable());
    }

    @Nullable
    String explainConflict(boolean isOnlyFence) {
        Dialect known = adapted;
        return known == null ? null : known.explainConflict(options.stateTable(), isOnlyFence);
    }

    long sizeLimit() {
        Dialect known = adapted;
        return known == null ? SIZE_LIMIT : Math.min(SIZE_LIMIT, known.maxTextBytes());
    }
}
