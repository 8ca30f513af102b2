package io.leasehold.spring.simulation;

import io.leasehold.spring.simulation.History.Attempt;
import io.leasehold.spring.simulation.Platform.Guarantee;
import io.leasehold.spring.support.Bystanders;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** What has become of each attempt, and what the manual allows to go wrong with it. */
final class Outcomes {
    /** How long it takes to write a record again after a short outage. */
    private static final int REWRITE = 3;

    /** After these, a term can end without a release, and its work can be cut off. */
    private static final Set<Choice> SEVERE =
            Set.of(Choice.CRASH, Choice.FREEZE, Choice.HASTY_DEPLOY, Choice.LONG_OUTAGE, Choice.DRAINING_OUTAGE);

    /** Only these let work go on after its term. */
    private static final Set<Choice> OUTLIVED = Set.of(Choice.FREEZE, Choice.LONG_OUTAGE);

    private static final Set<Choice> MILD = Set.of(Choice.SHORT_OUTAGE, Choice.LOST_ANSWER);
    private static final Set<Choice> PLANNED = Set.of(Choice.DEPLOY, Choice.STEP_DOWN, Choice.RESTART);

    private static final Set<Choice> FAILING =
            Set.of(Choice.SOURCE_DOWN, Choice.THROW_CHECKED, Choice.THROW_UNCHECKED, Choice.THROW_ERROR);

    private final Scenario scenario;
    private final History history;
    private final Bystanders bystanders;
    private final Guarantee guarantee;
    private final Set<String> rows;

    Outcomes(World world) {
        this.scenario = world.scenario;
        this.history = world.history;
        this.bystanders = world.bystanders;
        this.guarantee = scenario.platform().guarantee();
        this.rows = Set.copyOf(world.database.committed(""));
    }

    boolean isComplete(Attempt attempt) {
        return (attempt.returned || guarantee == Guarantee.NONE) && has(attempt, "begin") && has(attempt, "end");
    }

    boolean has(Attempt attempt, String part) {
        return rows.contains(attempt.row(part));
    }

    boolean mayFail(Attempt attempt) {
        return failsByItself(attempt) || isDisturbed(attempt);
    }

    /** Work that isn't fenced is repeated if its checkpoint is lost. A job's record is written again if the term goes on. */
    boolean mayBeRepeated(Attempt attempt) {
        if (guarantee == Guarantee.FENCED) {
            return false;
        }
        int rewritten = attempt.ended + REWRITE;
        if (attempt.threwAsTold || !attempt.work.isJob() || history.during(PLANNED, attempt.begun, rewritten)) {
            return attempt.threwAsTold || isDisturbed(attempt);
        }
        return isSevere(attempt.begun, rewritten)
                || history.during(Set.of(Choice.LOST_ANSWER), attempt.begun, attempt.ended);
    }

    /** A term that ends doesn't wait for a chain of calls that another lease's work has begun. The chain is told. */
    boolean mayLoseQueuedCall(Attempt attempt) {
        int due = Math.min(attempt.ended, history.now) + Worker.ASYNC_DELAY;
        return due >= history.now
                || isSevere(attempt.begun, due)
                || history.during(MILD, attempt.begun, due)
                || (!attempt.work.lease().equals(Work.MAIN)
                        && history.isReported("NotHolderException", attempt.begun, due));
    }

    /** With catchUp, a run that the store has failed is retried. The record can't tell that for a transaction elsewhere. */
    boolean mustBeRetried(Attempt run) {
        boolean failedElsewhere = guarantee == Guarantee.UNFENCED && !run.cutOff && run.ended <= history.now;
        return run.work.catchesUp() && !isComplete(run) && !failsByItself(run) && !failedElsewhere;
    }

    /** Without catchUp, a run whose transaction can't begin in an outage is counted as failed, and the job waits for its next time. */
    boolean hasFailedToBegin(Work job, int time) {
        return !job.catchesUp()
                && history.faults.stream()
                        .filter(fault ->
                                fault.event() == Choice.SHORT_OUTAGE || fault.event() == Choice.DRAINING_OUTAGE)
                        .anyMatch(fault -> fault.from() <= time
                                && time <= fault.to() + Work.JOB_PERIOD
                                && history.isReported("METER the job " + job + ".run", fault.from(), fault.to()));
    }

    /** The back-off doubles, so the pause after a failed item can be as long as the time since the last good one. */
    BitSet pauses(List<Attempt> attempts) {
        BitSet pauses = new BitSet();
        int good = 0;
        for (Attempt attempt : attempts) {
            int ended = Math.min(attempt.ended, history.now);
            if (mayFail(attempt)) {
                pauses.set(ended, ended + Math.max(0, ended - good));
            } else {
                good = ended;
            }
        }
        return pauses;
    }

    /** Whether only the work or its source may have failed recently. */
    boolean isQuiet(int time) {
        // A stop lasts until the long job and a hanging call have ended.
        int since = IntStream.iterate(time - 2 * Checker.MAX_VACANCY, earlier -> earlier - 1)
                .dropWhile(earlier ->
                        bystanders.isLongJobRunning(earlier) || history.during(Set.of(Choice.HANG), earlier, earlier))
                .findFirst()
                .orElseThrow();
        return Stream.of(SEVERE, MILD, PLANNED).noneMatch(events -> history.during(events, since, time));
    }

    /** Earlier failing work may have paused the offers, and running calls delay them. */
    boolean mayDelayOffer(int from, int to) {
        return history.during(FAILING, 0, to)
                || IntStream.rangeClosed(from, to).anyMatch(bystanders::isLongJobRunning)
                || !isQuiet(from)
                || !isQuiet(to)
                || history.during(Set.of(Choice.HANG), from, to)
                || scenario.works().stream().anyMatch(work -> work.duration() > Checker.MAX_IDLE);
    }

    boolean mayOverlap(Attempt attempt, Attempt later) {
        boolean hangs = later.begun - attempt.begun > attempt.work.duration()
                && history.during(Set.of(Choice.HANG), attempt.begun, later.begun);
        return mayOutliveItsTerm(attempt.begun, later.begun)
                || (hangs && history.during(Set.of(Choice.DRAINING_OUTAGE), attempt.begun, later.begun));
    }

    boolean mayOutliveItsTerm(int from, int to) {
        return history.during(OUTLIVED, from, to);
    }

    /** Whether a hand-over may be waiting for the running work of a lease. */
    boolean drains(String lease, int time) {
        boolean runs = (lease.equals(Work.MAIN) && bystanders.isLongJobRunning(time))
                || history.attempts.stream()
                        .anyMatch(attempt -> attempt.begun <= time
                                && time <= attempt.ended
                                && attempt.work.lease().equals(lease));
        return runs && !isQuiet(time);
    }

    /** Whether the standbys may begin to wait for an expiry. One that starts meanwhile has to watch the lease for a whole ttl. */
    boolean beginsExpiry(int time) {
        return isSevere(time, time)
                || (isSevere(time - Checker.MAX_VACANCY, time)
                        && history.during(Set.of(Choice.DEPLOY, Choice.RESTART), time, time));
    }

    /** Whether a term may have ended without a release. */
    boolean isSevere(int from, int to) {
        return history.during(SEVERE, from, to);
    }

    /** At repeatable read, another commit of the state fails any transaction on H2, and one with a checkpoint on PostgreSQL. */
    private boolean mayConflict(Work work) {
        String platform = scenario.platform().name();
        boolean hasCheckpoint = !work.isJob() || work.catchesUp();
        return scenario.has(Choice.REPEATABLE_READ)
                && (platform.equals("H2") || (platform.startsWith("POSTGRESQL") && hasCheckpoint));
    }

    private boolean failsByItself(Attempt attempt) {
        boolean mayBeFenced = attempt.metHandOver
                && scenario.has(Choice.NESTED)
                && !attempt.work.lease().equals(Work.MAIN);
        return attempt.threwAsTold
                || (attempt.returned && !isComplete(attempt) && (mayConflict(attempt.work) || mayBeFenced));
    }

    private boolean isDisturbed(Attempt attempt) {
        return isSevere(attempt.begun, attempt.ended) || history.during(MILD, attempt.begun, attempt.ended);
    }
}
