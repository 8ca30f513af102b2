package io.leasehold.state;

import io.leasehold.store.StateVersion;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One epoch of a state that is replaced as a whole, by this session and by transactions of the application. Each write names
 * what it replaces, so that none is lost; one that was refused is made again from what is there.
 */
final class ConditionalSession implements StateSession {
    private static final Logger LOG = LoggerFactory.getLogger(ConditionalSession.class);
    private static final int ATTEMPTS = 4;

    /** More than there are transactions at a time. */
    private static final int REMEMBERED = 256;

    /** The sequence of a write, and that of the state which it replaced. */
    private record Step(long own, long replaced) {}

    private final ConditionalStateStore store;
    private final StateRecord opened;
    /** What was sent since the last answer, and may be there: the sequence of each write, and the hash of its entries. */
    private final Map<Long, Integer> unsettled = new HashMap<>();

    /** The newest writes, since there are transactions. */
    private final Deque<Step> steps = new ArrayDeque<>();

    private volatile StateRecord last;
    private volatile boolean setBack;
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

    /** None once the database has gone back: the next term has to accept what is there. */
    @Override
    public StateVersion version() {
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
            tellOfLoss(found, known);
            write(found, UnaryOperator.identity());
        }
    }

    private void write(@Nullable StateRecord expected, UnaryOperator<Map<String, String>> change) {
        StateRecord basis = expected;
        Map<String, String> before = last.entries();
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            StateRecord next = next(basis, change.apply(before));
            sent(next);
            if (store.write(basis, next)) {
                acknowledged(next, basis);
                return;
            }
            ConditionalStateStore.Database database = store.database();
            if (database != null && hasTransactions()) {
                // Each of them could come first: this write waits in line.
                committed(database.inTransaction((own, limit) -> write(database, own, limit, change)));
                return;
            }
            StateRecord known = last;
            basis = store.read();
            if (basis != null && isOwn(basis, known)) {
                before = basis.entries();
            } else {
                tellOfLoss(basis, known);
                before = last.entries();
            }
        }
        // The entries are the same, but somebody has written them in another format.
        throw new StateFenceException(store.location(), opened.epoch());
    }

    private synchronized StateRecord next(@Nullable StateRecord basis, Map<String, String> entries) {
        sequence = Math.max(sequence, basis == null ? 0 : basis.sequence()) + 1;
        return new StateRecord(opened.leaseId(), opened.holder(), opened.epoch(), sequence, entries);
    }

    private synchronized void sent(StateRecord next) {
        unsettled.put(next.sequence(), next.entries().hashCode());
    }

    private synchronized void acknowledged(StateRecord next, @Nullable StateRecord basis) {
        unsettled.clear();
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
        return !steps.isEmpty();
    }

    private synchronized void remember(StateRecord next, StateRecord basis) {
        steps.addFirst(new Step(next.sequence(), basis.sequence()));
        if (steps.size() > REMEMBERED) {
            steps.removeLast();
        }
    }

    /**
     * False where the state is gone or set back, and has to be written again. A database that has gone back keeps the older
     * state, because it has also lost the work that was committed since.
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
            if (older && store.database() != null && !setBack) {
                setBack = true;
                LOG.warn(
                        "The state at {} is back at {}, though epoch {} had written {}. The database has lost its last writes, so"
                                + " this term ends, and the next one begins with what is there",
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

    private void tellOfLoss(@Nullable StateRecord found, StateRecord known) {
        LOG.warn(
                "The state at {} is {}, though epoch {} had written {}; it is written again",
                store.location(),
                found == null ? "gone" : "back at " + found.version(),
                opened.epoch(),
                known.version());
    }

    private void requireTerm(StateRecord found) {
        store.requireOwn(found, opened.epoch(), opened.holder(), opened.leaseId());
    }

    /** Meanwhile transactions may have been committed, also ones whose end nobody here has heard of yet. */
    private synchronized boolean isKnown(StateRecord found, StateRecord known) {
        return found.equals(known)
                || found.equals(last)
                || (found.sequence() > known.sequence()
                        && (Objects.equals(
                                        unsettled.get(found.sequence()),
                                        found.entries().hashCode())
                                || steps.stream().anyMatch(step -> step.own() == found.sequence())));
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
            database.ended(connection);
            database.untag(connection, opened);
        }
    }

    @Override
    public Joined join(Connection transaction, Duration limit, @Nullable UnaryOperator<Map<String, String>> change) {
        ConditionalStateStore.Database database = store.database();
        if (database == null) {
            throw new UnsupportedOperationException("The state is in no database");
        }
        StateRecord next;
        try {
            next = change == null ? null : write(database, transaction, limit, change);
            if (next == null && !database.fence(transaction, limit, opened)) {
                throw refused(store.read());
            }
        } catch (RuntimeException | Error e) {
            restore(transaction);
            throw e;
        }
        return committed -> {
            restore(transaction);
            boolean isThere = committed || (next != null && isIn(database.inTransaction(database::lock), next));
            if (isThere && next != null) {
                committed(next);
            }
            return isThere;
        };
    }

    /** At once where no other transaction has come first since the last one; otherwise behind it. */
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
        return new StateStoreException("The state at " + store.location()
                + " was deleted or set back. Its leader looks at it with the next renewal; until then no transaction can"
                + " include it.");
    }

    /** Whether a state is what a write left, or came from that by further ones. */
    private synchronized boolean isIn(@Nullable StateRecord found, StateRecord write) {
        if (found == null || found.epoch() != write.epoch()) {
            throw new StateStoreException("The state at " + store.location()
                    + " was replaced before the outcome of a transaction could be seen");
        }
        long at = found.sequence();
        for (Step step : steps) {
            if (step.own() == at && at != write.sequence()) {
                at = step.replaced();
            }
        }
        return at == write.sequence();
    }
}
