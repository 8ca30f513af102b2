package io.leasehold;

import io.leasehold.LeaseCounts.CommitOutcome;
import io.leasehold.state.LeaderState;
import io.leasehold.state.StateFenceException;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStoreException;
import io.leasehold.state.Transactions;
import io.leasehold.store.StateVersion;
import java.sql.Connection;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The state of one term, as the application sees it: a commit is one of its own, or part of the transaction of its thread. */
final class TermState implements LeaderState, Transactions.TermState {
    private static final Logger LOG = LoggerFactory.getLogger(TermState.class);
    /** The thread holds its connection while it retries, and some writes never succeed. */
    private static final long RETRY_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(30);

    private static final long RETRY_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(100);

    private final Lease lease;
    private final StateSession session;
    private final StateWriter writer;
    private final StateReplacement replacement;
    private final Transactions transactions;
    private final LeaseCounters counters;
    private final StateSizeLimit size;
    /** Why the entries may be behind the committed work; null while they are not. */
    private volatile @Nullable String staleBecause;

    /** A state that was opened. */
    TermState(
            Lease lease, StateSession session, StateWriter writer, Transactions transactions, LeaseCounters counters) {
        this.lease = lease;
        this.session = session;
        this.writer = writer;
        this.replacement = new StateReplacement(lease, writer);
        this.transactions = transactions;
        this.counters = counters;
        this.size = new StateSizeLimit(lease.name(), session);
    }

    /** Writes and verifies. */
    StateWriter writer() {
        return writer;
    }

    /** See {@link LeaderLease#replaceState}. */
    void replace(Map<String, String> entries) {
        StateChange change = new StateChange(entries, Set.of(), true);
        size.check(change);
        replacement.run(change);
    }

    StateReplacement replacement() {
        return replacement;
    }

    /** The newest write that was acknowledged. */
    StateVersion version() {
        return session.version();
    }

    @Override
    public Map<String, String> entries() {
        requireKnown("read its state");
        return transactions.entries(this);
    }

    @Override
    public Map<String, String> acknowledged() {
        requireOutcomes("read its state");
        return session.entries();
    }

    @Override
    public long epoch() {
        return lease.epoch();
    }

    @Override
    public @Nullable DataSource database() {
        return session.database();
    }

    @Override
    public boolean isReachedBy(Connection connection) {
        return session.isReachedBy(connection);
    }

    @Override
    public void tag(Connection transaction) {
        session.tag(transaction);
    }

    @Override
    public void restore(Connection connection) {
        session.restore(connection);
    }

    @Override
    public void commit(Map<String, String> entries, Set<String> removals) {
        StateChange change = new StateChange(entries, removals);
        requireKnown("commit");
        boolean nothing = change.entries().isEmpty() && change.removals().isEmpty();
        if (nothing || !transactions.join(this, change.entries(), change.removals())) {
            size.check(change);
            writer.commit(change);
        }
    }

    @Override
    public void commitAlone(Map<String, String> entries, Set<String> removals) {
        requireOutcomes("commit");
        StateChange change = new StateChange(entries, removals);
        size.check(change);
        writer.commit(change);
    }

    @Override
    public void checkCommit(Map<String, String> entries, Set<String> removals) {
        requireKnown("commit");
        writer.requireNotReplaced();
        size.check(new StateChange(entries, removals));
    }

    @Override
    public void commitAfterTransaction(Map<String, String> entries, Set<String> removals) {
        try {
            commitWithRetries(new StateChange(entries, removals));
        } catch (RuntimeException | Error e) {
            staleBecause = "the checkpoint of a committed transaction was not written";
            lease.drain(SurrenderReason.STATE_UNAVAILABLE);
            throw e;
        }
    }

    private void commitWithRetries(StateChange change) {
        long begunNs = lease.clock().nanoTime();
        for (boolean warned = false; ; warned = true) {
            try {
                requireOutcomes("commit");
                writer.commit(change);
                return;
            } catch (StateStoreException e) {
                if (lease.clock().nanoTime() - begunNs > RETRY_TIMEOUT_NS
                        || Thread.currentThread().isInterrupted()) {
                    throw e;
                }
                if (!warned) {
                    LOG.warn(
                            "A transaction has committed, but its checkpoint can't be written yet; retrying. {}",
                            e.getMessage());
                }
            }
            LockSupport.parkNanos(RETRY_INTERVAL_NS);
        }
    }

    @Override
    public void fence() {
        requireKnown("fence a transaction");
        if (!transactions.join(this, Map.of(), Set.of())) {
            throw new IllegalStateException(lease + ": fence() has to be called in a transaction");
        }
    }

    @Override
    public Transactions.Ending join(Connection transaction, Map<String, String> entries, Set<String> removals) {
        requireKnown("commit");
        StateChange change = new StateChange(entries, removals);
        size.check(change);
        boolean onlyFence = entries.isEmpty() && removals.isEmpty();
        StateSession.Joined joined;
        try {
            // Until the deadline nobody else can want to open the state.
            joined = session.join(
                    transaction,
                    lease.remaining(),
                    onlyFence
                            ? null
                            : before -> {
                                writer.requireNotReplaced();
                                Map<String, String> next = new HashMap<>(before);
                                change.applyTo(next);
                                return next;
                            });
        } catch (StateFenceException e) {
            writer.fenced(e, 1);
            throw e;
        } catch (RuntimeException | Error e) {
            writer.failedInTransaction(e);
            throw e;
        }
        return committed -> ended(joined, committed, onlyFence);
    }

    /** Where the outcome stays unknown, reads could show what is no longer there: the term ends, and the next one looks. */
    private void ended(StateSession.Joined joined, boolean committed, boolean onlyFence) {
        try {
            if (joined.ended(committed) && !onlyFence) {
                writer.acknowledged(1);
            }
        } catch (RuntimeException | Error e) {
            staleBecause = "the outcome of a transaction is not known";
            counters.committed(CommitOutcome.UNKNOWN, 1);
            lease.drain(SurrenderReason.COMMIT_UNKNOWN);
            throw e;
        }
    }

    private void requireKnown(String what) {
        writer.requireHeld(what);
        requireOutcomes(what);
    }

    private void requireOutcomes(String what) {
        if (staleBecause != null) {
            throw new NotHolderException(lease + ": cannot " + what + ", because " + staleBecause + "; the term ends");
        }
    }
}
