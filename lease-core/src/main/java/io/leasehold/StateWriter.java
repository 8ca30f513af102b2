package io.leasehold;

import io.leasehold.LeaseClock.Moment;
import io.leasehold.LeaseCounts.CommitOutcome;
import io.leasehold.LeaseObserver.Observed;
import io.leasehold.LeaseObserver.Operation;
import io.leasehold.LeaseObserver.Outcome;
import io.leasehold.LeaseObserver.Scope;
import io.leasehold.state.StateFenceException;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStoreException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the state of one term. Commits that wait at the same time share one write, on a worker: a caller never hangs in the
 * store for longer than its term lasts and a moment more, and an interrupt never hits a file that is being written. The same
 * worker verifies, when it is asked to, that the state is still there.
 */
final class StateWriter {
    private record Commit(StateChange change, CompletableFuture<Void> done) {}

    private static final Logger LOG = LoggerFactory.getLogger(StateWriter.class);

    private final Lease lease;
    private final StateSession session;
    private final LeaseCounters counters;
    private final Observers observers;
    private final Executor workers;
    private final Consumer<StateFenceException> onFenced;
    private final Runnable onVerified;
    private final Deque<Commit> waiting = new ArrayDeque<>();
    private volatile boolean replaced;
    private boolean writing;
    private long verificationsAsked;
    private long verificationsDone;
    private volatile @Nullable String commitFailure;
    private volatile @Nullable Moment failingSince;

    StateWriter(
            Lease lease,
            StateSession session,
            LeaseCounters counters,
            Observers observers,
            Executor workers,
            Consumer<StateFenceException> onFenced,
            Runnable onVerified) {
        this.lease = lease;
        this.session = session;
        this.counters = counters;
        this.observers = observers;
        this.workers = workers;
        this.onFenced = onFenced;
        this.onVerified = onVerified;
    }

    void commit(StateChange change) {
        Commit commit = new Commit(change, new CompletableFuture<>());
        requireHeld("commit");
        synchronized (waiting) {
            requireNotReplaced();
            replaced = change.replacesAll();
            waiting.add(commit);
        }
        await(commit);
    }

    /**
     * Asks for a look whether the state still is what this term wrote last, and for a write where it is gone. Returns at once.
     *
     * @return the number to ask {@link #isVerified} for
     */
    long verify() {
        long number;
        synchronized (waiting) {
            number = ++verificationsAsked;
        }
        work();
        return number;
    }

    /** Whether a verification has ended, with whatever result. */
    boolean isVerified(long number) {
        synchronized (waiting) {
            return verificationsDone >= number;
        }
    }

    /** Whether a worker is at it, so that a commit would have to wait. */
    boolean isBusy() {
        synchronized (waiting) {
            return writing;
        }
    }

    /** Hands what is waiting to a worker, unless one is at it. Where there is none to be had, whoever waits asks again. */
    private void work() {
        synchronized (waiting) {
            if (writing || (waiting.isEmpty() && verificationsDone == verificationsAsked)) {
                return;
            }
            writing = true;
        }
        try {
            workers.execute(this::writeAll);
        } catch (Throwable e) {
            stopWriting();
            LeaseThreads.report("No thread is left to write a lease's state; trying again", e);
        }
    }

    private void stopWriting() {
        synchronized (waiting) {
            writing = false;
        }
    }

    private void await(Commit commit) {
        try {
            do {
                work();
                if (!lease.isHeld()) {
                    withdraw(commit);
                    awaitOutcome(commit);
                    return;
                }
            } while (!hasReturned(commit, Math.max(1, Math.min(lease.untilDeadlineNs(), lease.graceNs()))));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StateStoreException(lease + ": interrupted while committing; the outcome is unknown", e);
        } catch (ExecutionException e) {
            throw failure(Objects.requireNonNull(e.getCause()));
        }
    }

    private static boolean hasReturned(Commit commit, long waitNs) throws InterruptedException, ExecutionException {
        try {
            commit.done.get(waitNs, TimeUnit.NANOSECONDS);
            return true;
        } catch (TimeoutException e) {
            return false;
        }
    }

    /** A commit that nobody has begun to write when the term ends is withdrawn. */
    private void withdraw(Commit commit) {
        synchronized (waiting) {
            if (waiting.remove(commit)) {
                throw notHeld("commit");
            }
        }
    }

    /** A process that was frozen in the middle of a write, and wakes up after its term, is about to meet the fence. */
    private void awaitOutcome(Commit commit) throws InterruptedException, ExecutionException {
        if (!hasReturned(commit, lease.graceNs())) {
            throw new StateStoreException(
                    lease + ": the term ended while a commit was being written; the outcome is unknown");
        }
    }

    private RuntimeException failure(Throwable cause) {
        if (cause instanceof StateFenceException fence) {
            return fence;
        }
        if (cause instanceof NotHolderException notHolder) {
            return notHolder;
        }
        return new StateStoreException(
                lease + ": a commit failed; its outcome is unknown. " + cause.getMessage(), cause);
    }

    /** Whatever ends this early, the next commit or verification, or one that waits, begins it again. */
    private void writeAll() {
        boolean more = true;
        try {
            while (more) {
                more = writeSome();
            }
        } finally {
            if (more) {
                stopWriting();
            }
        }
    }

    /** Returns false where nothing was left to do, and then this worker is no longer at it. */
    private boolean writeSome() {
        List<Commit> batch;
        long verification;
        synchronized (waiting) {
            verification = verificationsAsked;
            if (waiting.isEmpty() && verificationsDone == verification) {
                writing = false;
                return false;
            }
            batch = new ArrayList<>(waiting);
            waiting.clear();
        }
        if (batch.isEmpty()) {
            verifyNow(verification);
            return true;
        }
        try {
            write(batch);
            batch.forEach(commit -> commit.done.complete(null));
        } catch (RuntimeException | Error e) {
            batch.forEach(commit -> commit.done.completeExceptionally(e));
        }
        return true;
    }

    private void verifyNow(long number) {
        try {
            session.verify();
            told(commitFailure);
        } catch (StateFenceException e) {
            onFenced.accept(e);
        } catch (RuntimeException e) {
            LOG.debug("{}: the state could not be verified; it is looked at again with the next renew", lease, e);
            told("The state could not be verified: " + StateOpening.describe(e));
        } finally {
            synchronized (waiting) {
                verificationsDone = number;
            }
            onVerified.run();
        }
    }

    private void write(List<Commit> batch) {
        requireHeld("commit");
        try {
            observe(before -> {
                Map<String, String> next = new HashMap<>(before);
                batch.forEach(commit -> commit.change.applyTo(next));
                return next;
            });
        } catch (StateFenceException e) {
            fenced(e, batch.size());
            throw e;
        } catch (RuntimeException | Error e) {
            counters.committed(CommitOutcome.UNKNOWN, batch.size());
            commitFailure = describe(e);
            told(commitFailure);
            stepDownIfStillFailing();
            throw e;
        }
        acknowledged(batch.size());
    }

    /** A leader that can renew but not commit would repeat its work forever, and another instance may be able to commit. */
    private void stepDownIfStillFailing() {
        Moment since = failingSince;
        if (since == null) {
            failingSince = lease.lastConfirmed();
        } else if (lease.wasRenewedForTtlSince(since)) {
            lease.drain(SurrenderReason.STATE_UNAVAILABLE);
        }
    }

    void acknowledged(int commits) {
        counters.committed(CommitOutcome.ACKNOWLEDGED, commits);
        commitFailure = null;
        failingSince = null;
        told(null);
    }

    void fenced(StateFenceException fence, int commits) {
        counters.committed(CommitOutcome.FENCED, commits);
        onFenced.accept(fence);
    }

    /** The transaction is rolled back, and may only have lost against another. So this is told until the next verification. */
    void failedInTransaction(Throwable cause) {
        told(describe(cause));
    }

    private static String describe(Throwable cause) {
        return "The last commit failed: " + StateOpening.describe(cause);
    }

    /** A write can outlive its term, and says nothing about the next one. */
    private void told(@Nullable String failure) {
        if (lease.isHeld()) {
            counters.stateFailure(failure);
        }
    }

    private void observe(UnaryOperator<Map<String, String>> change) {
        Observed observation = observers.begin(Operation.COMMIT, lease);
        Scope scope = observation.enter();
        Outcome outcome = Outcome.FAILED;
        Throwable failure = null;
        try {
            session.write(change);
            outcome = Outcome.ACKNOWLEDGED;
        } catch (RuntimeException | Error e) {
            outcome = e instanceof StateFenceException ? Outcome.FENCED : Outcome.FAILED;
            failure = e;
            throw e;
        } finally {
            scope.close();
            observation.end(outcome, failure);
        }
    }

    void requireHeld(String what) {
        if (!lease.isHeld()) {
            throw notHeld(what);
        }
    }

    /** Threads that no listener stops could otherwise overwrite a replacement before the term ends. */
    void requireNotReplaced() {
        if (replaced) {
            throw new NotHolderException(lease + ": cannot commit, because the state was replaced; the term ends");
        }
    }

    private NotHolderException notHeld(String what) {
        return new NotHolderException(lease + ": cannot " + what + ", its term is over");
    }
}
