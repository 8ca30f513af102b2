package io.leasehold.spring.simulation;

import io.leasehold.spring.simulation.History.Attempt;
import io.leasehold.spring.simulation.Platform.Guarantee;
import java.util.BitSet;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The promises of the manual. All times are in seconds. */
final class Checker {
    /** How long due work may wait while a healthy instance leads. It covers the longest pause before a reconnect. */
    static final int MAX_IDLE = 20;

    /** How long no instance may lead after a fault has ended and the old leader's work has stopped: a ttl and three intervals. */
    static final int MAX_VACANCY = 45;

    /** The same after an offer, which is the delay that failing work may cause other work. */
    static final int MAX_OFFER = 15;

    /** How long an instance may keep a feed whose source it alone has lost: a ttl to notice that, and a ttl for other work. */
    static final int MAX_WITHOUT_SOURCE = 70;

    private final World world;
    private final Scenario scenario;
    private final History history;
    private final Guarantee guarantee;
    private final Outcomes outcomes;

    Checker(World world) {
        this.world = world;
        this.scenario = world.scenario;
        this.history = world.history;
        this.guarantee = scenario.platform().guarantee();
        this.outcomes = new Outcomes(world);
    }

    void check() {
        for (Work work : scenario.works()) {
            List<Attempt> attempts = history.of(work).toList();
            for (int i = 0; i < attempts.size(); i++) {
                Attempt attempt = attempts.get(i);
                List<Attempt> later = attempts.subList(i + 1, attempts.size());
                checkAttempt(attempt);
                later.forEach(other -> checkPair(attempt, other));
                if (outcomes.isComplete(attempt) && later.stream().noneMatch(other -> other.unit == attempt.unit)) {
                    checkCalls(attempt);
                }
            }
            checkVacancies(work);
            if (work.isJob()) {
                checkJob(work, attempts);
            } else {
                checkFeed(work, attempts);
                checkLostSource(work);
            }
        }
        checkOffers();
        if (scenario.has(Choice.BYSTANDERS)) {
            history.violations.addAll(
                    world.bystanders.violations(new BystanderLimits(history, outcomes, world.operator)));
        }
        require(
                !history.isReported("hasn't finished", 0, history.now)
                        || history.during(Set.of(Choice.HANG, Choice.FREEZE), 0, history.now),
                "Honesty: healthy work is reported as hanging");
        boolean warned = history.isReported("not fenced", 0, history.now);
        require(warned == (guarantee == Guarantee.UNFENCED), "Honesty: a warning of unfenced transactions: %s", warned);
    }

    private void checkAttempt(Attempt attempt) {
        require(
                !world.operator.breaksPause(attempt) || outcomes.mayOutliveItsTerm(attempt.begun, attempt.ended),
                "Safety: %s has run during a pause",
                attempt);
        boolean partial = outcomes.has(attempt, "begin") && !outcomes.isComplete(attempt);
        require(
                guarantee == Guarantee.NONE || !partial || (attempt.threwChecked && !attempt.cutOff),
                "Safety: a part of %s has committed",
                attempt);
        require(
                outcomes.isComplete(attempt) || attempt.ended >= history.now - 1 || outcomes.mayFail(attempt),
                "Progress: %s has failed without a cause",
                attempt);
    }

    /** The last complete attempt of a unit is the one that counts as done. */
    private void checkCalls(Attempt attempt) {
        for (Choice call : List.of(Choice.REQUIRES_NEW, Choice.NESTED, Choice.NESTED_ON_ANOTHER_THREAD, Choice.ASYNC)) {
            require(
                    !scenario.has(call)
                            || outcomes.has(attempt, call.name())
                            || (call == Choice.ASYNC && outcomes.mayLoseQueuedCall(attempt)),
                    "Safety: %s is complete without its call %s",
                    attempt,
                    call);
        }
    }

    private void checkPair(Attempt attempt, Attempt later) {
        require(
                later.instance.equals(attempt.instance)
                        || later.begun >= attempt.ended
                        || outcomes.mayOverlap(attempt, later),
                "Safety: %s has begun while %s was running",
                later,
                attempt);
        require(
                later.unit != attempt.unit
                        || !outcomes.isComplete(attempt)
                        || !outcomes.isComplete(later)
                        || outcomes.mayBeRepeated(attempt),
                "Safety: %s is stored again by %s",
                attempt,
                later);
    }

    private void checkFeed(Work work, List<Attempt> attempts) {
        int newest = world.newestItem(history.now);
        int[] done = new int[newest + 1];
        for (int item = 1; item <= newest; item++) {
            int unit = item;
            boolean discarded = work.choice() == Choice.LISTENER && world.deadLetters.contains(item);
            OptionalInt completed = attempts.stream()
                    .filter(attempt -> attempt.unit == unit && outcomes.isComplete(attempt))
                    .mapToInt(attempt -> attempt.ended)
                    .min();
            done[item] = discarded ? 0 : completed.orElse(Integer.MAX_VALUE);
            require(
                    discarded || completed.isPresent(),
                    world.isAcknowledged(work, item)
                            ? "Safety: %s %d is acknowledged, but missing"
                            : "Progress: %s %d is never done",
                    work,
                    item);
        }
        BitSet pauses = outcomes.pauses(attempts);
        checkIdle(
                work,
                attempts,
                time -> !pauses.get(time)
                        && !history.during(Set.of(Choice.SOURCE_DOWN), time, time)
                        && !withoutSource(work).get(time)
                        && !(work.choice() == Choice.FOR_EACH && history.during(Set.of(Choice.HANG), time, time))
                        && IntStream.rangeClosed(1, world.newestItem(time)).anyMatch(item -> done[item] > time));
    }

    /** The loss is always reported. The work moves, unless other faults or long jobs have delayed or used up the offers. */
    private void checkLostSource(Work work) {
        BitSet lost = withoutSource(work);
        for (int from = lost.nextSetBit(0); from >= 0; from = lost.nextSetBit(lost.nextClearBit(from))) {
            int to = lost.nextClearBit(from);
            if (to - from > MAX_WITHOUT_SOURCE && !world.operator.mayBePaused(work, from, to)) {
                require(
                        history.isReported(work.choice().name(), from, to)
                                || history.during(Set.of(Choice.HANG), from, to),
                        "Honesty: nothing reports that %s has had no source since %d",
                        work,
                        from);
                require(
                        outcomes.mayDelayOffer(from, to),
                        "Progress: %s has stayed without a source since %d",
                        work,
                        from);
            }
        }
    }

    private BitSet withoutSource(Work work) {
        return history.withoutSource.getOrDefault(work, new BitSet());
    }

    private void checkJob(Work work, List<Attempt> attempts) {
        if (work.isCron() && !work.catchesUp()) {
            for (int time = Work.JOB_PERIOD; time < history.now; time += Work.JOB_PERIOD) {
                boolean led = history.isLed(work, time - 1) && history.isLed(work, time);
                require(
                        !led
                                || world.operator.mayBePaused(work, time, time)
                                || isRunning(attempts, time)
                                || hasWaited(work, attempts, time),
                        "Progress: %s hasn't run at %d",
                        work,
                        time);
            }
        } else {
            List<Attempt> runs = attempts.stream()
                    .filter(attempt -> attempt.unit >= 0 && !outcomes.mustBeRetried(attempt))
                    .toList();
            checkIdle(
                    work,
                    attempts,
                    time -> nextRun(work, runs, time) <= time
                            && !outcomes.hasFailedToBegin(work, time)
                            && (work.catchesUp() || !world.operator.mayBePaused(work, time - Work.JOB_PERIOD, time)));
        }
        List<Attempt> complete = attempts.stream()
                .filter(run -> run.unit >= 0 && outcomes.isComplete(run))
                .toList();
        for (int i = 0; i < complete.size(); i++) {
            checkNoneSkipped(i == 0 ? 0 : complete.get(i - 1).unit, complete.get(i), attempts);
            if (i > 0) {
                checkNoneAdded(complete.get(i - 1), complete.get(i));
            }
        }
    }

    private static int nextRun(Work work, List<Attempt> runs, int time) {
        return runs.stream()
                .filter(run -> run.begun <= time)
                .mapToInt(run -> (work.catchesUp() ? run.unit : Math.min(run.ended, time)) + Work.JOB_PERIOD)
                .max()
                .orElse(work.isCron() ? Work.JOB_PERIOD : Work.INITIAL_DELAY);
    }

    /** Without catchUp, Spring itself leaves out the times that pass during a run. */
    private void checkNoneSkipped(int from, Attempt next, List<Attempt> attempts) {
        Work work = next.work;
        boolean skips = IntStream.iterate(
                        from + Work.JOB_PERIOD,
                        time -> time <= next.unit - Work.JOB_PERIOD,
                        time -> time + Work.JOB_PERIOD)
                .anyMatch(time -> work.catchesUp()
                        || (work.isCron() && attempts.stream().noneMatch(run -> run.unit < time && run.ended >= time)));
        require(
                !skips || history.isReported(" " + work + ".run", from, next.ended),
                "Honesty: nothing reports the runs that are missing before %s",
                next);
    }

    /** Without catchUp, an instance that starts as the leader begins with a run. So does one that has no record of the last. */
    private void checkNoneAdded(Attempt before, Attempt next) {
        boolean mayBeEarly = !next.work.catchesUp()
                && (next.begun <= next.instance.started + 1
                        || outcomes.mayFail(before)
                        || world.operator.hasRequested(before)
                        || world.operator.hasRequested(next)
                        || outcomes.isSevere(before.unit, next.begun));
        require(
                mayBeEarly || next.unit == before.unit || Math.abs(next.unit - before.unit) >= Work.JOB_PERIOD,
                "Safety: %s follows %s too soon",
                next,
                before);
    }

    private void checkIdle(Work work, List<Attempt> attempts, IntPredicate isDue) {
        int idle = 0;
        for (int time = 0; time < history.now; time++) {
            idle = history.isLed(work, time)
                            && !isRunning(attempts, time)
                            && isDue.test(time)
                            && !world.operator.mayBePaused(work, time, time)
                    ? idle + 1
                    : 0;
            require(
                    idle != MAX_IDLE + 1,
                    "Progress: at %d, %s has been due for %d s under a healthy leader",
                    time,
                    work,
                    idle);
        }
    }

    private void checkVacancies(Work work) {

        int vacant = 0;
        for (int time = 0; time < history.now; time++) {

            vacant = history.isLed(work, time) || outcomes.drains(work.lease(), time) || outcomes.beginsExpiry(time)
                    ? 0
                    : vacant + 1;
            int limit = outcomes.isQuiet(time) ? MAX_OFFER : MAX_VACANCY;
            require(vacant != limit + 1, "Progress: at %d, no instance has led %s for %d s", time, work, vacant);
        }
    }

    /** Each instance may offer the lease once, and the first one gets it back. */
    private void checkOffers() {
        for (String lease : List.of(Work.MAIN, Work.OTHER)) {
            long offers = history.terms.entrySet().stream()
                    .filter(term -> term.getKey().startsWith(lease)
                            && term.getValue() > 20
                            && outcomes.isQuiet(term.getValue()))
                    .count();
            long failures = history.faults.stream()
                    .filter(fault -> fault.to() - fault.from() >= 60)
                    .count();
            require(offers <= 3 * failures, "Progress: failing work has ended %d terms of %s", offers, lease);
        }
    }

    /** A run waits for its record during an outage, and for the late runs of a new leader. */
    private boolean hasWaited(Work work, List<Attempt> attempts, int time) {
        Set<Choice> outages = Set.of(Choice.SHORT_OUTAGE, Choice.LONG_OUTAGE, Choice.DRAINING_OUTAGE);
        int limit = 10;
        if (!IntStream.rangeClosed(time, time + limit).allMatch(second -> history.isLed(work, second))) {
            return history.during(outages, time, time);
        }
        boolean isNewLeader =
                !IntStream.range(Math.max(0, time - limit), time).allMatch(second -> history.isLed(work, second));
        return (isNewLeader || history.during(outages, time, time))
                && attempts.stream().anyMatch(attempt -> attempt.unit == time);
    }

    private static boolean isRunning(List<Attempt> attempts, int time) {
        return attempts.stream().anyMatch(attempt -> attempt.begun <= time && time <= attempt.ended);
    }

    @SuppressWarnings("AnnotateFormatMethod")
    private void require(boolean holds, String violation, @Nullable Object... arguments) {
        if (!holds) {
            history.violations.add(violation.formatted(arguments));
        }
    }
}
