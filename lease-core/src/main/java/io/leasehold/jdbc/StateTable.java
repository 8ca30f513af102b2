package io.leasehold.jdbc;

import io.leasehold.internal.sql.Dialect;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** The resources that all states of one {@link JdbcStores} share, so that a partition's state is cheap. Thread-safe. */
final class StateTable {
    private static final long SIZE_LIMIT = 16L * 1024 * 1024;

    final DataSource dataSource;
    final SessionExecutor sessions;
    final TableCheck check;
    final JdbcStores.Options options;
    final TableIdentity identity;

    /** As last read. A partition that takes over an existing row saves the query. */
    private volatile @Nullable TableFacts facts;

    private volatile @Nullable Dialect adapted;

    StateTable(DataSource dataSource, SessionExecutor sessions, TableCheck check, JdbcStores.Options options) {
        this.dataSource = dataSource;
        this.sessions = sessions;
        this.check = check;
        this.options = options;
        this.identity = new TableIdentity(sessions, options.stateTable());
    }

    /**
     * Adapts the dialect for a term that is about to open.
     *
     * @param mayReuse whether the result for an earlier term may be reused
     */
    Dialect adapt(Session session, Dialect dialect, boolean mayReuse) throws SQLException {
        Dialect known = adapted;
        if (known == null || !mayReuse) {
            identity.lookUp(session, dialect);
            known = dialect.adaptTo(session, options.stateTable());
            adapted = known;
        }
        return known;
    }

    /** Returns the facts, if the table's key lets a term open. */
    TableFacts facts(Session session, Dialect dialect, boolean inserts, boolean mayReuse) throws SQLException {
        TableFacts known = facts;
        if (known == null || inserts || !mayReuse) {
            facts = null;
            known = check.requireKey(session, dialect, options.stateTable(), inserts);
            facts = known;
        }
        return known;
    }

    long sizeLimit() {
        Dialect known = adapted;
        return known == null ? SIZE_LIMIT : Math.min(SIZE_LIMIT, known.maxTextBytes());
    }
}
