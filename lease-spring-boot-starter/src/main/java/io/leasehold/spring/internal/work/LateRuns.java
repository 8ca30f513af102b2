package io.leasehold.spring.internal.work;

import io.leasehold.spring.internal.runtime.LeaseRuntime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;

/**
 * Gives the late cron runs of one lease to their schedulers in the order of their times. A scheduler with several threads
 * would begin them together, so each time has a turn that lasts until its runs have ended. Thread-safe.
 */
public final class LateRuns {
    /** Without a limit, a long run or a busy scheduler would hold up jobs that have threads of their own. */
    private static final Duration LONGEST_TURN = Duration.ofSeconds(5);

    private static final Duration BEFORE_RETRY = Duration.ofSeconds(1);

    /** The owner of late runs. */
    public interface Job {
        /** Has the job's scheduler make the call. */
        void submit(Runnable call, Duration delay);

        boolean isCancelled();

        LeaseRuntime runtime();
    }

    /** Begins a run, or finds that there is none. */
    public interface Call {
        /** Returns the end of the run, which may be on another thread. */
        CompletableFuture<?> make();
    }

    /** Why a run waits. */
    public enum Reason {
        /** Its time has passed before the term began. */
        LATE,

        /** It couldn't begin. No later run begins before its retry. */
        RETRY,

        /** It is on time, but follows an earlier run. Its turn ends when it begins, or such runs would never catch up. */
        FOLLOWS
    }

    private static final class Run {
        final Job job;
        final Instant time;
        final Reason reason;
        final Call call;
        final CompletableFuture<Void> end = new CompletableFuture<>();
        boolean submitted;

        Run(Job job, Instant time, Reason reason, Call call) {
            this.job = job;
            this.time = time;
            this.reason = reason;
            this.call = call;
        }
    }

    /** The runs that haven't begun. */
    private final List<Run> waiting = new ArrayList<>();

    private boolean inTurn;

    LateRuns() {}

    /** Unless it is a retry, the run waits for {@link #start()}, so that other jobs can still add earlier ones. */
    public void add(Job job, Instant time, Reason reason, Call call) {
        synchronized (this) {
            waiting.add(new Run(job, time, reason, call));
        }
        if (reason == Reason.RETRY) {
            start();
        }
    }

    /** Whether a call for this time has to be added, because an earlier run hasn't begun. */
    public synchronized boolean hasEarlier(Instant time) {
        return waiting.stream().anyMatch(run -> run.time.isBefore(time));
    }

    /** Whether a run of the job waits for a thread of its scheduler. */
    public synchronized boolean isSubmitted(Job job) {
        return waiting.stream().anyMatch(run -> run.submitted && run.reason != Reason.RETRY && run.job.equals(job));
    }

    /** Begins the next turn, unless one is in progress. */
    void start() {
        List<Run> turn = beginTurn();
        if (turn.isEmpty()) {
            return;
        }
        CompletableFuture<Void> ends =
                CompletableFuture.allOf(turn.stream().map(run -> run.end).toArray(CompletableFuture<?>[]::new));
        CompletableFuture<Void> unused =
                turn.getFirst().job.runtime().either(ends, ends, LONGEST_TURN).thenRun(this::endTurn);
        turn.forEach(this::submit);
    }

    private synchronized List<Run> beginTurn() {
        waiting.removeIf(run -> run.job.isCancelled());
        if (inTurn) {
            return List.of();
        }
        List<Run> open = waiting.stream()
                .filter(run -> !run.submitted)
                .sorted(Comparator.comparing(run -> run.time))
                .toList();
        List<Run> turn = open.stream()
                .takeWhile(run -> run.time.equals(open.getFirst().time))
                .toList();
        turn.forEach(run -> run.submitted = true);
        inTurn = !turn.isEmpty();
        return turn;
    }

    private void endTurn() {
        synchronized (this) {
            inTurn = false;
        }
        start();
    }

    private void submit(Run run) {
        try {
            run.job.submit(() -> call(run), run.reason == Reason.RETRY ? BEFORE_RETRY : Duration.ZERO);
        } catch (RejectedExecutionException shuttingDown) {
            synchronized (this) {
                waiting.remove(run);
            }
            run.end.complete(null);
        }
    }

    private void call(Run run) {
        CompletableFuture<?> end = CompletableFuture.completedFuture(null);
        try {
            if (!begin(run)) {
                add(run.job, run.time, Reason.RETRY, run.call);
                return;
            }
            if (run.reason == Reason.FOLLOWS) {
                run.end.complete(null);
            }
            end = run.call.make();
        } finally {
            CompletableFuture<Void> unused = end.thenRun(() -> run.end.complete(null));
        }
    }

    /** An earlier run may have come back while this one was in the scheduler. */
    private synchronized boolean begin(Run run) {
        waiting.remove(run);
        return waiting.stream()
                .noneMatch(
                        other -> other.time.isBefore(run.time) && (other.reason == Reason.RETRY || !other.submitted));
    }
}
