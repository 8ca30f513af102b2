package io.leasehold.bench;

import io.leasehold.internal.state.TransactionalState;
import io.leasehold.state.Transactions;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** JDBC transactions that send the same statements as the starter's: the tag first, the check and the checkpoint last. */
final class PlainTransactions implements Transactions {
    interface Work {
        void run(Connection connection) throws SQLException;
    }

    /** One transaction, which includes at most one commit of a state. */
    private static final class Open {
        final Connection connection;

        @Nullable
        TermState state;

        Map<String, String> entries = Map.of();
        Set<String> removals = Set.of();

        Open(Connection connection) {
            this.connection = connection;
        }
    }

    private static final ThreadLocal<@Nullable Open> CURRENT = new ThreadLocal<>();

    private final DataSource pool;

    PlainTransactions(DataSource pool) {
        this.pool = pool;
    }

    /** @param isolation null for the pool's default */
    void run(@Nullable Integer isolation, Work work) throws SQLException {
        // The pool rolls back what isn't committed, and restores the settings.
        try (Connection connection = pool.getConnection()) {
            if (isolation != null) {
                connection.setTransactionIsolation(isolation);
            }
            connection.setAutoCommit(false);
            Open open = new Open(connection);
            CURRENT.set(open);
            work.run(connection);
            commit(open);
        } finally {
            CURRENT.remove();
        }
    }

    private static void commit(Open open) throws SQLException {
        Ending ending = open.state instanceof TransactionalState state
                ? Objects.requireNonNull(state.checkAndJoin(open.connection, open.entries, open.removals))
                : done -> {};
        boolean committed = false;
        try {
            open.connection.commit();
            committed = true;
        } finally {
            ending.ended(committed);
        }
    }

    @Override
    public boolean join(TermState state, Map<String, String> entries, Set<String> removals) {
        Open open = CURRENT.get();
        if (open == null) {
            return false;
        }
        if (open.state != null) {
            throw new IllegalStateException("The transaction already has a commit");
        }
        state.tag(open.connection);
        open.state = state;
        open.entries = new HashMap<>(entries);
        open.removals = removals;
        return true;
    }

    @Override
    public Map<String, String> entries(TermState state) {
        return state.acknowledged();
    }
}
