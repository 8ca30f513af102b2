package io.leasehold.spring.simulation;

import io.leasehold.spring.JobRun;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.internal.container.ManagedLease;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/** The person on call. Sends each command to the leader once a second until it has succeeded, whatever else happens. */
final class Operator {

    static final int PAUSE = 70;

    /** Marks the time of an extra run. No schedule has such a fraction. */
    static final int EXTRA_NANOS = 500_000;

    private static final int NEVER = Integer.MAX_VALUE;

    private static final class Command {
        final Work target;
        final Predicate<LeaderLifecycle> send;
        volatile boolean sending;
        volatile boolean done;

        Command(Work target, Predicate<LeaderLifecycle> send) {
            this.target = target;
            this.send = send;
        }
    }

    private final History history;
    private final List<Command> commands = new ArrayList<>();
    private final Set<String> requestedRuns = ConcurrentHashMap.newKeySet();
    private Predicate<Work> paused = work -> false;
    private int pausedFrom = NEVER;
    private volatile int quietFrom = NEVER;
    private volatile int resumedAt = NEVER;

    Operator(History history) {
        this.history = history;
    }

    void pause(Work target, boolean all) {
        String name = all ? LeaderLifecycle.ALL_WORK : nameOf(target);
        paused = work -> all ? work.lease().equals(target.lease()) : work.equals(target);
        pausedFrom = history.now;
        commands.add(new Command(target, leader -> {
            if (quietFrom == NEVER) {
                // The public method would wait in real time.
                if (ManagedLease.ACCESSOR.get(leader).operations().pause(name, Duration.ZERO)) {
                    quietFrom = history.now;
                }
            } else if (history.now >= quietFrom + PAUSE && leader.resume(name)) {
                resumedAt = history.now;
            }
            return resumedAt != NEVER;
        }));
    }

    void run(Work job) {
        int from = history.now;
        Instant time = Instance.START.plusSeconds(from).plusNanos(EXTRA_NANOS);
        commands.add(new Command(job, leader -> {
            JobRun run = leader.runJob(nameOf(job), time);
            if (run.outcome() == JobRun.Outcome.STARTED) {
                requestedRuns.add(History.Attempt.prefix(job, unitOf(run.time())));
            }
            // A job can fail for good, as at repeatable read on H2.
            return run.outcome() == JobRun.Outcome.ALREADY_COMPLETED || history.now > from + 2 * Work.JOB_PERIOD;
        }));
    }

    /** Negative for an extra run. */
    static int unitOf(Instant time) {
        int seconds = (int) Duration.between(Instance.START, time).toSeconds();
        return time.equals(Instance.START.plusSeconds(seconds).plusNanos(EXTRA_NANOS)) ? -seconds : seconds;
    }

    private static String nameOf(Work work) {
        return work + (work.isJob() ? ".run" : "");
    }

    /** Returns whether it has sent a command. */
    boolean act(List<Instance> live) {
        boolean sent = false;
        for (Command command : commands) {
            for (Instance instance : live) {
                if (!command.done && !command.sending && instance.isAwake() && instance.epochFor(command.target) > 0) {
                    command.sending = true;
                    sent = true;
                    instance.workers().execute(() -> send(command, instance));
                }
            }
        }
        return sent;
    }

    private void send(Command command, Instance leader) {
        try {
            if (command.send.test(leader.lifecycle(command.target.lease()))) {
                command.done = true;
            }
        } catch (RuntimeException e) {
            history.note(leader + " refuses the operator: " + e);
        } finally {
            command.sending = false;
        }
    }

    boolean isDone() {
        return commands.stream().allMatch(command -> command.done);
    }

    boolean mayBePaused(Work work, int from, int to) {
        return paused.test(work) && to >= pausedFrom && from <= resumedAt;
    }

    boolean hasRequested(History.Attempt run) {
        return requestedRuns.contains(History.Attempt.prefix(run.work, run.unit));
    }

    /** Whether it ran after the leader had confirmed the pause, and before the first request to resume. */
    boolean breaksPause(History.Attempt attempt) {
        return paused.test(attempt.work)
                && !hasRequested(attempt)
                && attempt.ended > quietFrom
                && attempt.begun < quietFrom + PAUSE;
    }
}
