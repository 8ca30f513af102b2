package io.leasehold.spring.transaction;

import io.leasehold.internal.sql.Dialects;
import io.leasehold.internal.state.TransactionalState;
import io.leasehold.spring.transaction.TransactionConnection.Handle;
import io.leasehold.state.Transactions;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A state in a transaction that has a connection to its database. Used by the transaction's thread. */
final class JdbcEnlistment implements Transactions.Enlistment {

    private final Transactions.TermState state;
    private final TransactionConnection connection;
    private final boolean jta;
    private boolean tagged;

    /** The end of a write that {@link #join} could not return, because it failed afterwards. */
    private Transactions.@Nullable Ending unreported;

    /** The connection of the write, if it has to be reset after the transaction. */
    private @Nullable Connection toReset;

    /** @param jta whether the connection returns to its pool during the completion, so that it has to be restored before */
    JdbcEnlistment(Transactions.TermState state, TransactionConnection connection, boolean jta) {
        this.state = state;
        this.connection = connection;
        this.jta = jta;
    }

    /**
     * Asked as late as possible, because the application can select a schema within its transaction. Without JTA, the lookup has
     * already asked the connection of another data source.
     */
    boolean leadsElsewhere() {
        return needsCheck() && connection.test(state::leadsElsewhere);
    }

    private boolean needsCheck() {
        return jta || connection.belongsTo(state.database());
    }

    @Override
    public void tag() {
        try (Handle handle = connection.open()) {
            state.tag(handle.connection());
            tagged = true;
        }
    }

    @Override
    public Transactions.Ending join(Map<String, String> entries, Set<String> removals) {
        Transactions.Ending written;
        try (Handle handle = connection.open()) {
            written = state.join(handle.connection(), entries, removals);
            joined(written, handle);
        }
        unreported = null;
        return written;
    }

    /** Saves the round trip of {@link #leadsElsewhere}. Returns null if that and {@link #join} have to be called instead. */
    Transactions.@Nullable Ending checkAndJoin(Map<String, String> entries, Set<String> removals) {
        if (!needsCheck() || !(state instanceof TransactionalState own)) {
            return null;
        }
        Transactions.Ending written;
        try (Handle handle = connection.open()) {
            written = own.checkAndJoin(handle.connection(), entries, removals);
            if (written != null) {
                joined(written, handle);
            }
        }
        unreported = null;
        return written;
    }

    private void joined(Transactions.Ending written, Handle handle) {
        unreported = written;
        // From here on, the end of the write removes the tag.
        tagged = false;
        if (jta) {
            state.restore(handle.connection());
        } else if (needsReset(handle.connection())) {
            toReset = handle.connection();
        }
    }

    private static boolean needsReset(Connection used) {
        try {
            return Dialects.ofDriver(used).needsReset();
        } catch (SQLException broken) {
            return false;
        }
    }

    boolean isClosedBeforeReset() throws SQLException {
        return toReset != null && toReset.isClosed();
    }

    void beforeCompletion() {
        if (jta) {
            removeTag();
        }
    }

    @Override
    public void close() {
        if (unreported != null) {
            unreported.ended(false);
        }
        removeTag();
    }

    private void removeTag() {
        if (tagged) {
            tagged = false;
            try (Handle handle = connection.open()) {
                state.restore(handle.connection());
            }
        }
    }
}
