package io.leasehold.state;

import io.leasehold.internal.RestoreMark;
import io.leasehold.internal.sql.CombinedCheck;
import io.leasehold.internal.sql.StateQueries;
import io.leasehold.state.ConditionalStateStore.Storage;
import io.leasehold.store.StateVersion;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The open state of one epoch in a {@link ConditionalStateStore}. This session and the application's transactions both
 * write it. Each write names the version that it replaces, and a refused write is reapplied to the current version, so
 * none is lost.
 */
final class ConditionalSession implements StateSession, StateQueries, CombinedCheck {
    private static final Logger LOG = LoggerFactory.getLogger(ConditionalSession.class);
    private static final int MAX_TRIES = 4;

    /** Must exceed the number of concurrent transactions. */
    private static final int MAX_REMEMBERED = 256;

    /** If one of the later writes turns out to be stored, it counts as an external change, and the term ends. */
    private static final int MAX_UNANSWERED = 4096;

    /** The sequence of a write, and that of the state which it replaced. */
    private record Attempt(long own, long replaced) {}

    private final ConditionalStateStore store;
    private final StateRecord opened;
    /** Writes since the last acknowledgement that may be in the store: their sequences, and the hashes of their entries. */
    private final Map<Long, Integer> unanswered = new HashMap<>();

    /** Recent writes, newest first, used to find out whether a transaction committed. Empty until a transaction writes. */
    private final Deque<Attempt> attempts = new ArrayDeque<>();

    private volatile StateRecord last;
    private volatile boolean setBack;
    private volatile boolean restoring;
    private long sequence;

    ConditionalSession(ConditionalStateStore store, StateRecord opened) {
        this.store = store;
        this.opened = opened;
        this.last = opened;
        this.sequence = opened.sequence();
    }

    @Override
    public Map<String, String> entries() {
        return last.entries();
    }

    /** None after the database has lost writes, so that the next term accepts the older state. See also {@link RestoreMark}. */
    @Override
    public StateVersion version() {
        if (restoring) {
            return new StateVersion(opened.epoch(), RestoreMark.SEQUENCE);
        }
        return setBack ? StateVersion.NONE : last.version();
    }

    @Override
    public void write(UnaryOperator<Map<String, String>> change) {
        write(last, change);
    }

    @Override
    public void verify() {
        StateRecord known = last;
        StateRecord found = store.read();
        if (!isOwn(found, known)) {
            prepareRewrite(found, known);
            write(found, UnaryOperator.identity());
        }
    }

    private void write(@Nullable StateRecord expected, UnaryOperator<Map<String, String>> change) {
        StateRecord basis = expected;
        Map<String, String> before = last.entries();
        for (int tries = 0; tries < MAX_TRIES; tries++) {
            StateRecord next = next(basis, change.apply(before));
            sent(next);
            if (store.write(basis, next)) {
                acknowledged(next, basis);
                return;
            }
            ConditionalStateStore.Database database = store.database();
            if (database != null && hasTransactions()) {
                // The application's transactions could win every retry, so take the row lock.
                committed(database.inTransaction((own, limit) -> write(database, own, limit, change)));
                return;
            }
            StateRecord known = last;
            basis = store.read();
            if (basis != null && isOwn(basis, known)) {
                before = basis.entries();
            } else {
                prepareRewrite(basis, known);
                before = last.entries();
            }
        }
        // The entries parse as ours, but their text never matches. Treat that as an external edit.
        throw new StateFenceException(store.location(), opened.epoch());
    }

    private synchronized StateRecord next(@Nullable StateRecord basis, Map<String, String> entries) {
        sequence = Math.max(sequence, basis == null ? 0 : basis.sequence()) + 1;
        return new StateRecord(opened.leaseId(), opened.holder(), opened.epoch(), sequence, entries);
    }

    private synchronized void sent(StateRecord next) {
        if (unanswered.size() < MAX_UNANSWERED) {
            unanswered.put(next.sequence(), next.entries().hashCode());
        }
    }

    private synchronized void acknowledged(StateRecord next, @Nullable StateRecord basis) {
        unanswered.clear();
        if (basis != null && hasTransactions()) {
            remember(next, basis);
        }
        committed(next);
    }

    private synchronized void committed(StateRecord next) {
        if (next.sequence() > last.sequence()) {
            last = next;
        }
    }

    private synchronized boolean hasTransactions() {
        return !attempts.isEmpty();
    }

    private synchronized void remember(StateRecord next, StateRecord basis) {
        attempts.addFirst(new Attempt(next.sequence(), basis.sequence()));
        if (attempts.size() > MAX_REMEMBERED) {
            attempts.removeLast();
        }
    }

    /**
     * Returns false if the state was deleted or restored, and has to be written again. Throws if the term has to end: after a
     * higher epoch, an external change, or an older state in a database.
     *
     * @param known what was acknowledged last before the state was read
     */
    private boolean isOwn(@Nullable StateRecord found, StateRecord known) {
        if (found != null) {
            requireTerm(found);
            if (isKnown(found, known)) {
                return true;
            }
            boolean older = found.version().compareTo(known.version()) < 0;
            if (older && store.isTransactional() && !setBack) {
                restoring = store.storage() == Storage.RESTORING;
                setBack = true;
                LOG.warn(
                        "The state at {} is back at {}, although epoch {} had written {}. The database has lost its"
                                + " last writes, so this term ends, and the next one resumes from the older state",
                        store.location(),
                        found.version(),
                        opened.epoch(),
                        known.version());
            }
            if (!older || setBack) {
                throw new StateFenceException(store.location(), opened.epoch());
            }
        }
        return false;
    }

    /** Ends the term instead if the work behind its checkpoints may be gone too. */
    private void prepareRewrite(@Nullable StateRecord found, StateRecord known) {
        Storage storage = store.storage();
        if (storage != Storage.SAME) {
            restoring = storage == Storage.RESTORING;
            LOG.warn(
                    "The state at {} is gone, and its table or collection seems to have been dropped, as in a restore."
                            + " Epoch {} ends, and the next term waits for the restored state",
                    store.location(),
                    opened.epoch());
            throw new StateFenceException(store.location(), opened.epoch());
        }
        LOG.warn(
                "The state at {} is {}, although epoch {} had written {}; it is written again",
                store.location(),
                found == null ? "gone" : "back at " + found.version(),
                opened.epoch(),
                known.version());
    }

    private void requireTerm(StateRecord found) {
        store.requireOwn(found, opened.epoch(), opened.holder(), opened.leaseId());
    }

    /** Whether this term wrote the record. It may come from a transaction whose completion hasn't been reported yet. */
    private synchronized boolean isKnown(StateRecord found, StateRecord known) {
        return found.equals(known)
                || found.equals(last)
                || (found.sequence() > known.sequence()
                        && (Objects.equals(
                                        unanswered.get(found.sequence()),
                                        found.entries().hashCode())
                                || attempts.stream().anyMatch(attempt -> attempt.own() == found.sequence())));
    }

    @Override
    public @Nullable DataSource database() {
        return store.transactionalDataSource();
    }

    @Override
    public long sizeLimit() {
        return store.sizeLimit();
    }

    @Override
    public boolean isReachedBy(Connection connection) {
        return store.isReachedBy(connection);
    }

    @Override
    public boolean leadsElsewhere(Connection connection) {
        ConditionalStateStore.Database database = store.database();
        return database != null && database.leadsElsewhere(connection);
    }

    @Override
    public <T> @Nullable T withCheck(Connection transaction, Supplier<T> join) {
        return store.database() instanceof CombinedCheck check ? check.withCheck(transaction, join) : null;
    }

    @Override
    public void tag(Connection transaction) {
        ConditionalStateStore.Database database = store.database();
        if (database != null) {
            database.tag(transaction, opened);
        }
    }

    @Override
    public void restore(Connection connection) {
        ConditionalStateStore.Database database = store.database();
        if (database != null) {
            database.restore(connection, opened);
        }
    }

    @Override
    public Joined join(Connection transaction, Duration limit, @Nullable UnaryOperator<Map<String, String>> change) {
        ConditionalStateStore.Database database = store.database();
        if (database == null) {
            throw new UnsupportedOperationException("The state isn't stored in a database");
        }
        StateRecord next;
        try {
            next = change == null ? null : write(database, transaction, limit, change);
            if (next == null && !database.fence(transaction, limit, opened)) {
                throw refused(store.read());
            }
        } catch (Throwable e) {
            restore(transaction);
            throw e;
        }
        return committed -> {
            restore(transaction);
            boolean isThere = committed || (next != null && isIn(database.inTransaction(database::lock), next));
            if (isThere && next != null) {
                committed(next);
                database.committed();
            }
            return isThere;
        };
    }

    @Override
    public boolean whenUnlocked(Predicate<Connection> query) {
        ConditionalStateStore.Database database = Objects.requireNonNull(store.database());
        return database.inTransaction((own, limit) -> {
            StateRecord unused = database.lock(own, limit);
            return query.test(own);
        });
    }

    /** Updates optimistically. On a conflict, locks the row and retries. */
    private StateRecord write(
            ConditionalStateStore.Database database,
            Connection transaction,
            Duration limit,
            UnaryOperator<Map<String, String>> change) {
        StateRecord known = last;
        StateRecord next = next(known, change.apply(known.entries()));
        remember(next, known);
        if (database.write(transaction, limit, known, next)) {
            return next;
        }
        StateRecord found = database.lock(transaction, limit);
        if (found == null || !isOwn(found, known)) {
            throw refused(found);
        }
        next = next(found, change.apply(found.entries()));
        remember(next, found);
        if (!database.write(transaction, limit, found, next)) {
            throw new StateFenceException(store.location(), opened.epoch());
        }
        return next;
    }

    private StateStoreException refused(@Nullable StateRecord found) {
        if (found != null) {
            requireTerm(found);
        }
        return new StateStoreException("The state at " + store.location() + " was deleted or set back. Transactions"
                + " can't include it until the leader checks it at its next renewal. This also happens if the"
                + " transaction began before the term, or its database has only a copy of the state. If a test has"
                + " emptied the tables, use @LeaseTest for it.");
    }

    /** Whether the record is the result of the write, or of later writes that built on it. */
    private synchronized boolean isIn(@Nullable StateRecord found, StateRecord write) {
        if (found == null || found.epoch() != write.epoch()) {
            throw new StateStoreException(
                    "The state at " + store.location() + " was replaced before the outcome of a transaction was known");
        }
        long at = found.sequence();
        for (Attempt attempt : attempts) {
            if (attempt.own() == at && at != write.sequence()) {
                at = attempt.replaced();
            }
        }
        return at == write.sequence();
    }
}
