package io.leasehold.internal.state;

import io.leasehold.LeaseObserver.Observed;
import io.leasehold.LeaseObserver.Operation;
import io.leasehold.LeaseObserver.Outcome;
import io.leasehold.LeaseObserver.Scope;
import io.leasehold.NotHolderException;
import io.leasehold.internal.telemetry.Failures;
import io.leasehold.internal.telemetry.Observers;
import io.leasehold.internal.term.StateOwner;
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
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the commits of one term that aren't part of a transaction. Concurrent commits share one write (group commit).
 *
 * <p>The write runs on a worker. So a hung store blocks the caller only until one renew interval after the term, and an
 * interrupt of the caller can't close a file that is being written. The same worker runs verifications. Thread-safe.
 */
final class GroupCommitter {
    private record Commit(StateChange change, CompletableFuture<Void> done) {}

    private static final Logger LOG = LoggerFactory.getLogger(GroupCommitter.class);

    private final StateOwner term;
    private final StateSession session;
    private final StateSizeLimit sizeLimit;
    private final CommitOutcomes outcomes;
    private final Observers observers;
    private final Executor workers;
    private final Deque<Commit> queue = new ArrayDeque<>();
    private volatile boolean replaced;
    private boolean writing;
    private long verificationsRequested;
    private long verificationsDone;

    GroupCommitter(
            StateOwner term,
            StateSession session,
            StateSizeLimit sizeLimit,
            CommitOutcomes outcomes,
            Observers observers,
            Executor workers) {
        this.term = term;
        this.session = session;
        this.sizeLimit = sizeLimit;
        this.outcomes = outcomes;
        this.observers = observers;
        this.workers = workers;
    }

    /** Queues the change, and blocks until it is durable. */
    void commit(StateChange change) {
        commit(change, false);
    }

    /** @param last whether to refuse all later commits of the term */
    void commit(StateChange change, boolean last) {
        Commit commit = new Commit(change, new CompletableFuture<>());
        requireHeld("commit");
        synchronized (queue) {
            requireNotReplaced();
            replaced = last;
            queue.add(commit);
        }
        await(commit);
    }

    /** Queues a {@link StateSession#verify()}, and returns a ticket for {@link #verificationFinished}. Never blocks. */
    long requestVerification() {
        long ticket;
        synchronized (queue) {
            ticket = ++verificationsRequested;
        }
        startWorker();
        return ticket;
    }

    /** Whether the verification has finished, successfully or not. */
    boolean verificationFinished(long ticket) {
        synchronized (queue) {
            return verificationsDone >= ticket;
        }
    }

    boolean isBusy() {
        synchronized (queue) {
            return writing;
        }
    }

    /** Does nothing if the worker is running. If no thread is available, the waiting callers call this again. */
    private void startWorker() {
        synchronized (queue) {
            if (writing || (queue.isEmpty() && verificationsDone == verificationsRequested)) {
                return;
            }
            writing = true;
        }
        try {
            workers.execute(this::writeAll);
        } catch (Throwable e) {
            stopWriting();
            Failures.log(LOG, "Can't start a thread to write a lease's state; retrying", e);
        }
    }

    private void stopWriting() {
        synchronized (queue) {
            writing = false;
        }
    }

    private void await(Commit commit) {
        try {
            do {
                startWorker();
                if (!term.isHeld()) {
                    withdraw(commit);
                    awaitOutcome(commit);
                    return;
                }
            } while (!hasReturned(commit, Math.max(1, Math.min(term.untilDeadlineNs(), graceNs()))));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StateStoreException(term + ": interrupted while committing; the outcome is unknown", e);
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

    /** Removes a commit that is still queued when the term ends. */
    private void withdraw(Commit commit) {
        synchronized (queue) {
            if (queue.remove(commit)) {
                throw notHeld("commit");
            }
        }
    }

    /** Waits briefly for a running write. If the process was frozen during it, the store's definite answer is about to arrive. */
    private void awaitOutcome(Commit commit) throws InterruptedException, ExecutionException {
        if (!hasReturned(commit, graceNs())) {
            throw new StateStoreException(
                    term + ": the term ended while a commit was being written; the outcome is unknown");
        }
    }

    private long graceNs() {
        return term.settings().renewInterval().toNanos();
    }

    private RuntimeException failure(Throwable cause) {
        if (cause instanceof StateFenceException fence) {
            return fence;
        }
        if (cause instanceof NotHolderException notHolder) {
            return notHolder;
        }
        return new StateStoreException(
                term + ": a commit failed; its outcome is unknown. " + cause.getMessage(), cause);
    }

    /** The worker's loop. If an error ends it, the next commit or verification, or a waiting caller, starts it again. */
    private void writeAll() {
        boolean more = true;
        try {
            while (more) {
                more = writeBatch();
            }
        } finally {
            if (more) {
                stopWriting();
            }
        }
    }

    /**
     * Writes the queued commits, and then verifies if that was requested before. So new commits can't postpone a verification.
     * Returns false if nothing was left to do. The worker then has to exit.
     */
    private boolean writeBatch() {
        List<Commit> batch;
        long verification;
        boolean verificationDue;
        synchronized (queue) {
            verification = verificationsRequested;
            verificationDue = verificationsDone != verification;
            if (queue.isEmpty() && !verificationDue) {
                writing = false;
                return false;
            }
            batch = new ArrayList<>(queue);
            queue.clear();
        }
        if (!batch.isEmpty()) {
            writeAndAnswer(batch);
        }
        if (verificationDue) {
            verifyNow(verification);
        }
        return true;
    }

    private void writeAndAnswer(List<Commit> batch) {
        try {
            write(batch);
            batch.forEach(commit -> commit.done.complete(null));
        } catch (Throwable e) {
            batch.forEach(commit -> commit.done.completeExceptionally(e));
        }
    }

    private void verifyNow(long ticket) {
        try {
            session.verify();
            outcomes.verified();
        } catch (StateFenceException e) {
            outcomes.fenced(e, 0);
        } catch (Exception e) {
            LOG.debug("{}: the state could not be verified; retrying with the next renewal", term, e);
            outcomes.verificationFailed(e);
        } finally {
            synchronized (queue) {
                verificationsDone = ticket;
            }
            outcomes.verificationEnded();
        }
    }

    private void write(List<Commit> batch) {
        requireHeld("commit");
        try {
            writeObserved(before -> {
                Map<String, String> next = new HashMap<>(before);
                batch.forEach(commit -> commit.change.applyTo(next));
                sizeLimit.applyCommonLimit(
                        before,
                        next,
                        batch.stream().allMatch(commit -> commit.change.kind() == StateChange.Kind.COMMIT));
                return next;
            });
        } catch (StateFenceException e) {
            outcomes.fenced(e, batch.size());
            throw e;
        } catch (Throwable e) {
            outcomes.failed(e, batch.size());
            throw e;
        }
        outcomes.acknowledged(batch.size());
    }

    private void writeObserved(UnaryOperator<Map<String, String>> change) {
        Observed observation = observers.begin(Operation.COMMIT, term.settings().name(), term.holder(), term.epoch());
        Scope scope = observation.enter();
        Outcome outcome = Outcome.FAILED;
        Throwable failure = null;
        try {
            session.write(change);
            outcome = Outcome.ACKNOWLEDGED;
        } catch (Throwable e) {
            outcome = e instanceof StateFenceException ? Outcome.FENCED : Outcome.FAILED;
            failure = e;
            throw e;
        } finally {
            scope.close();
            observation.end(outcome, failure);
        }
    }

    void requireHeld(String action) {
        if (!term.isHeld()) {
            throw notHeld(action);
        }
    }

    /** Threads that no listener stops could otherwise overwrite a replacement before the term ends. */
    void requireNotReplaced() {
        if (replaced) {
            throw new NotHolderException(term + ": cannot commit, because the state was replaced; the term ends");
        }
    }

    private NotHolderException notHeld(String action) {
        return new NotHolderException(term + ": cannot " + action + ", its term is over");
    }
}
