package io.leasehold.internal.state;

import io.leasehold.NotHolderException;
import io.leasehold.SurrenderReason;
import io.leasehold.internal.LeaseClock.Moment;
import io.leasehold.internal.state.StateChange.Kind;
import io.leasehold.internal.telemetry.Telemetry;
import io.leasehold.internal.term.StateOwner;
import io.leasehold.internal.transaction.OutcomeUnanswered;
import io.leasehold.state.StateFenceException;
import io.leasehold.state.StateSession;
import io.leasehold.state.Transactions;
import io.leasehold.store.StateVersion;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The state of one term. The fence is in the store: the {@link StateSession} refuses every write once a higher epoch has opened
 * the state. The checks of the term here only make a commit fail sooner. Thread-safe.
 */
public final class FencedState extends TransactionalState {
    private static final Logger LOG = LoggerFactory.getLogger(FencedState.class);

    /** Limited, because the thread holds its connection while it retries, and some writes never succeed. */
    private static final long RETRY_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(30);

    private final StateOwner term;
    private final Telemetry telemetry;
    private final Executor workers;
    private final CommitOutcomes outcomes;
    private final GroupCommitter committer;
    private final StateReplacement replacement;
    private final StateSizeLimit sizeLimit;

    /** Why the entries may be older than the committed work; null if they aren't. */
    private volatile @Nullable String staleBecause;

    private long finalVerification;

    /**
     * @param onHigherEpoch receives the epoch of a successor that has opened the state
     * @param requestStep wakes the election; must not block
     */
    public FencedState(
            StateOwner term,
            StateSession session,
            Transactions transactions,
            Telemetry telemetry,
            Executor workers,
            LongConsumer onHigherEpoch,
            Runnable requestStep) {
        super(session, transactions);
        this.term = term;
        this.telemetry = telemetry;
        this.workers = workers;
        this.outcomes = new CommitOutcomes(term, telemetry.counters(), onHigherEpoch, requestStep);
        this.sizeLimit = new StateSizeLimit(term.settings().name(), session);
        this.committer = new GroupCommitter(term, session, sizeLimit, outcomes, telemetry.observers(), workers);
        this.replacement = new StateReplacement(term, committer);
    }

    /**
     * The state of a partition that has a record of its own. It can be written as long as this term lasts.
     *
     * @param onSurrender called if the work on the partition has to stop; must not block
     */
    public FencedState ofPartition(
            String name, long epoch, StateSession record, Consumer<SurrenderReason> onSurrender) {
        StateOwner owner = new PartitionTerm(term, name, epoch, onSurrender);
        return new FencedState(owner, record, Transactions.NONE, telemetry, workers, higher -> {}, () -> {});
    }

    // Route 1: outside a transaction.

    @Override
    public void commitAlone(Map<String, String> entries, Set<String> removals) {
        commitAlone(changeOf(entries, removals, Kind.COMMIT));
    }

    @Override
    public void commitCopy(Map<String, String> entries, Set<String> removals) {
        commitAlone(changeOf(entries, removals, Kind.UNLIMITED));
    }

    private void commitAlone(StateChange change) {
        requireNotStale("commit");
        sizeLimit.check(change);
        committer.commit(change);
    }

    // Route 2: in a transaction on the state's database.

    @Override
    public Transactions.Ending joinWith(Write write, Map<String, String> entries, Set<String> removals) {
        requireUsable("commit");
        StateChange change = changeOf(entries, removals, Kind.COMMIT);
        sizeLimit.check(change);
        UnaryOperator<Map<String, String>> update = before -> {
            committer.requireNotReplaced();
            Map<String, String> after = change.appliedTo(before);
            sizeLimit.applyCommonLimit(before, after, true);
            return after;
        };
        try {
            // The time left in the term becomes the transaction's idle timeout, so a frozen leader loses the lock.
            StateSession.Joined joined = write.join(term.remaining(), change.isEmpty() ? null : update);
            return committed -> transactionEnded(joined, committed, change);
        } catch (StateFenceException e) {
            outcomes.fenced(e, 1);
            throw e;
        } catch (Throwable e) {
            outcomes.failedInTransaction(e, !change.isEmpty());
            throw e;
        }
    }

    /** If the outcome can't be determined, the cached entries may be wrong. The term ends, and the next one reads the store. */
    private void transactionEnded(StateSession.Joined write, boolean committed, StateChange change) {
        try {
            if (hasCommitted(write, committed)) {
                outcomes.transactionCommitted(!change.isEmpty());
                change.reportCommit();
            }
        } catch (Throwable e) {
            staleBecause = "the outcome of a transaction is not known";
            outcomes.transactionUnknown();
            throw e;
        }
    }

    /** Asks until the deadline, which outlasts an election in the database. Renewals may go on, so a ttl is the limit too. */
    private boolean hasCommitted(StateSession.Joined write, boolean committed) {
        Moment begun = term.clock().now();
        return Retry.run(
                () -> write.ended(committed),
                failure -> failure instanceof OutcomeUnanswered
                        && term.isHeld()
                        && term.clock().elapsedNsSince(begun)
                                < term.settings().ttl().toNanos(),
                "The outcome of a transaction isn't known yet");
    }

    // Route 3: in a transaction that can't include the state.

    @Override
    public void checkCommit(Map<String, String> entries, Set<String> removals) {
        requireUsable("commit");
        committer.requireNotReplaced();
        sizeLimit.check(new StateChange(entries, removals));
    }

    @Override
    public void commitAfterTransaction(Map<String, String> entries, Set<String> removals) {
        try {
            StateChange change = changeOf(entries, removals, Kind.UNLIMITED);
            commitWithRetries(change);
            change.reportCommit();
        } catch (Throwable e) {
            staleBecause = "the checkpoint of a committed transaction was not written";
            term.drain(SurrenderReason.STATE_UNAVAILABLE);
            throw e;
        }
    }

    private void commitWithRetries(StateChange change) {
        long begunNs = term.clock().nanoTime();
        boolean unused = Retry.run(
                () -> {
                    requireNotStale("commit");
                    committer.commit(change);
                    return true;
                },
                failure -> term.clock().nanoTime() - begunNs <= RETRY_TIMEOUT_NS,
                "A transaction has committed, but its checkpoint can't be written yet");
    }

    /** See {@link io.leasehold.LeaderLease#replaceState}. */
    public void replace(Map<String, String> entries) {
        StateChange change = new StateChange(ReservedEntries.hide(entries), Set.of(), Kind.REPLACEMENT, Map.of());
        sizeLimit.check(change);
        Set<String> removed = new HashSet<>(
                ReservedEntries.hide(replacement.run(change, session::entries)).keySet());
        removed.removeAll(entries.keySet());
        LOG.info(
                "Lease {}: the state was replaced, which removed the checkpoints {}",
                term.settings().name(),
                CheckpointEdit.describe(removed));
    }

    /** See {@link io.leasehold.LeaderLease#setCheckpoints}. */
    public Map<String, String> set(CheckpointEdit edit) {
        StateChange change = new StateChange(edit.entries(), Set.of());
        sizeLimit.check(change);
        // An outdated request must not stop the work.
        edit.check(acknowledged());
        Map<String, String> previous = replacement.run(change, () -> edit.check(acknowledged()));
        LOG.info(
                "Lease {}: epoch {} has set the checkpoints {}",
                term.settings().name(),
                term.epoch(),
                CheckpointEdit.describe(edit.entries().keySet()));
        return previous;
    }

    /** Checks in the background that the store still has the last acknowledged write. */
    public void requestVerification() {
        long unused = committer.requestVerification();
    }

    /**
     * Lets a pending replacement write, and then verifies the state once more, which rewrites it if it was deleted. Returns
     * true when both have finished, even if the verification failed. The election calls this after the work has stopped, and is woken when it should call again.
     */
    public boolean prepareRelease() {
        if (replacement.proceedIfPending()) {
            return false;
        }
        if (finalVerification == 0) {
            finalVerification = committer.requestVerification();
        }
        return committer.verificationFinished(finalVerification);
    }

    /** Whether a write or a verification is running. */
    public boolean isBusy() {
        return committer.isBusy();
    }

    /** The version of the last acknowledged write. */
    public StateVersion version() {
        return session.version();
    }

    @Override
    public Map<String, String> acknowledged() {
        requireNotStale("read its state");
        return session.entries();
    }

    @Override
    public long epoch() {
        return term.epoch();
    }

    @Override
    protected void requireUsable(String action) {
        committer.requireHeld(action);
        requireNotStale(action);
    }

    private void requireNotStale(String action) {
        if (staleBecause != null) {
            throw new NotHolderException(term + ": cannot " + action + ", because " + staleBecause + "; the term ends");
        }
    }

    @Override
    public String toString() {
        return term.toString();
    }
}
