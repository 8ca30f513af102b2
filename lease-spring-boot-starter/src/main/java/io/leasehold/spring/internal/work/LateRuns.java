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
 * would begin them together, so each time has a turn that lasts until its runs have returned. Thread-safe.
 */
public final class LateRuns {
    /** Without a limit, a long run or a busy scheduler would hold up jobs that have threads of their own. */
    private static final Duration LONGEST_TURN = Duration.ofSeconds(5);

    private static final Duration BEFORE_RETRY = Duration.ofSeconds(1);

    /** The owner of late runs. */
    public interface Job {
        /** Has the job's scheduler make the call. */
        void submit(Runnable call, Duration delay);

        /** Whether a run goes on after its call has returned. Its turn then lasts as long as it may. */
        boolean isAsync();

        boolean isCancelled();

        LeaseRuntime runtime();
    }

    private static final class Run {
        final Job job;
        final Instant time;
        final boolean isRetry;
        final Runnable action;
        final CompletableFuture<Void> end = new CompletableFuture<>();
        boolean submitted;

        Run(Job job, Instant time, boolean isRetry, Runnable action) {
            this.job = job;
            this.time = time;
            this.isRetry = isRetry;
            this.action = action;
        }
    }

    /** The runs that haven't begun. */
    private final List<Run> waiting = new ArrayList<>();

    private boolean inTurn;

    LateRuns() {}

    /** The run waits for {@link #start()}, so that other jobs can still add earlier ones. */
    public synchronized void add(Job job, Instant time, Runnable action) {
        waiting.add(new Run(job, time, false, action));
    }

    /** Adds a run that couldn't begin. No later run begins before its retry. */
    public void retry(Job job, Instant time, Runnable action) {
        synchronized (this) {
            waiting.add(new Run(job, time, true, action));
        }
        start();
    }

    /** Whether a call for this time has to be added, because an earlier run hasn't begun. */
    public synchronized boolean hasEarlier(Instant time) {
        return waiting.stream().anyMatch(run -> run.time.isBefore(time));
    }

    /** Whether a run of the job waits for a thread of its scheduler. */
    public synchronized boolean isSubmitted(Job job) {
        return waiting.stream().anyMatch(run -> run.submitted && !run.isRetry && run.job.equals(job));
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
            run.job.submit(() -> call(run), run.isRetry ? BEFORE_RETRY : Duration.ZERO);
        } catch (RejectedExecutionException shuttingDown) {
            synchronized (this) {
                waiting.remove(run);
            }
            run.end.complete(null);
        }
    }

    private void call(Run run) {
        boolean begins = begin(run);
        try {
            if (begins) {
                run.action.run();
            } else {
                retry(run.job, run.time, run.action);
            }
        } finally {
            if (!begins || !run.job.isAsync()) {
                run.end.complete(null);
            }
        }
    }

    /** An earlier run may have come back while this one was in the scheduler. */
    private synchronized boolean begin(Run run) {
        waiting.remove(run);
        return waiting.stream()
                .noneMatch(other -> other.time.isBefore(run.time) && (other.isRetry || !other.submitted));
    }
}
