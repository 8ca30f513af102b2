package io.leasehold.simulation;

import io.leasehold.LeaseSettings;
import io.leasehold.simulation.SimulatedTasks.Task;
import io.leasehold.simulation.SimulationChecks.Rule;
import io.leasehold.store.LeaseRecord;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * What has to happen once all trouble has ended. Two things are checked.
 *
 * <p>Somebody leads soon, and goes on to lead: within the longest ttl, one renew interval and one retry delay, by true time.
 * A standby may find an epoch one renew interval late, has to see it unchanged for the ttl that it names, and may try once
 * more. A process that rests after it stepped down, or backs off from a state that could not be opened, does so at the same
 * time, for a ttl at most, and not on top of it. A term that was draining when the trouble ended, or drains from its
 * beginning because it was claimed long before or its lease was closed meanwhile, does not count as led: where its work does
 * not stop it is renewed for the step-down timeout, and then runs out. Then the bound is that much longer.
 *
 * <p>Then the leader dies, and the others, which have been watching it, take over: within its ttl and a twentieth after the
 * beginning of its last confirmed write where they were told of that write, and a renew interval later where they had to
 * look for it. A standby whose own claim of a higher epoch was written but not confirmed is not a hot one: that claim may
 * still be there one day, so it doubts what it sees, and waits for the longest ttl that it knows.
 */
final class SimulationLiveness {
    /** The clocks of this simulation are at most 0.05 % slow. */
    private static final double DRIFT = 1.001;

    private static final double TAKEOVER = 1.05;
    private static final long LONGEST_OPERATION_NS = 500_000;

    private final Simulation simulation;
    private @Nullable LeaseRecord lastConfirmed;
    private long lastConfirmedNs;
    private long untilNs;
    private long lastWithoutLeaderNs;
    private BooleanSupplier isEnough = () -> false;
    private boolean operationsTakeTime;
    private boolean mayRestart;

    SimulationLiveness(Simulation simulation) {
        this.simulation = simulation;
    }

    /** A write of the lease was confirmed; it had begun at some time. */
    void confirmed(LeaseRecord record, long begunNs) {
        lastConfirmed = record;
        lastConfirmedNs = begunNs;
    }

    /** No term is renewed in another directory, so only a later claim counts as leading. */
    void directoryReplaced() {
        lastConfirmed = null;
        mayRestart = true;
    }

    /** Called before each operation on a file. */
    void operationTakesTime() {
        if (operationsTakeTime) {
            simulation.time().pass(simulation.random().nextLong(LONGEST_OPERATION_NS));
        }
    }

    void check() {
        simulation.becomeCalm();
        if (somebodyLeadsSoon() && simulation.checks().violation() == null) {
            hotStandbyTakesOver();
        }
        simulation.checks().lookBack();
    }

    private boolean somebodyLeadsSoon() {
        long calmNs = simulation.time().nowNs();
        long sealed = simulation.highestSealed();
        long ttlNs = simulation.time().longestTtlNs();
        long renewNs = longest(LeaseSettings::renewInterval);
        long drainNs = simulation.processes().stream().anyMatch(SimulatedProcess::mayDrain)
                ? longest(LeaseSettings::stepDownTimeout)
                : 0;
        long boundNs = (long) (DRIFT * (ttlNs + renewNs + longest(LeaseSettings::retryDelay) + drainNs));
        lastWithoutLeaderNs = calmNs;
        passUntil(boundNs + 2 * renewNs, () -> simulation.time().nowNs() - lastWithoutLeaderNs > 2 * renewNs);
        long gapNs = lastWithoutLeaderNs - calmNs;
        if (gapNs > boundNs && simulation.processes().stream().anyMatch(SimulatedProcess::findsATornFile)) {
            simulation.figures().tornForGood++;
            return false;
        }
        if (gapNs > boundNs && stateWentBack()) {
            return false;
        }
        if (gapNs > boundNs && restartAfterALateWrite()) {
            return somebodyLeadsSoon();
        }
        // A leader opens the state, too. That is no excuse for its delay.
        long opened = simulation.highestSealed() - sealed - (leader() == null ? 0 : 1);
        if (gapNs > boundNs && simulation.scenario().kind.failsOver() && opened > 0) {
            // A claim that the store has lost opened the state late. Whoever sees that waits for its ttl, too.
            return somebodyLeadsSoon();
        }
        if (gapNs > boundNs) {
            simulation
                    .checks()
                    .violated(Rule.SOMEBODY_LEADS, "nobody leads " + ms(gapNs) + " ms after all trouble ended");
        }
        SimulationFigures figures = simulation.figures();
        figures.longestGapPercent = Math.max(figures.longestGapPercent, 100.0 * gapNs / (ttlNs + renewNs + drainNs));
        return true;
    }

    /** A late renewal that lands in a new directory makes it a copy. The manual's remedy is to restart one instance. */
    private boolean restartAfterALateWrite() {
        if (!mayRestart || !simulation.processes().stream().allMatch(SimulatedProcess::refusesACopy)) {
            return false;
        }
        mayRestart = false;
        SimulatedProcess first = simulation.processes().get(0);
        simulation.crash(first);
        simulation.boot(0, first.host());
        return true;
    }

    /** With the writes that a replica has not heard of; who takes over waits for a person then. */
    private boolean stateWentBack() {
        return simulation.scenario().kind == SimulationKind.STORES_FAIL_OVER
                && simulation.processes().stream().anyMatch(SimulatedProcess::missesItsState);
    }

    private void hotStandbyTakesOver() {
        operationsTakeTime = true;
        passUntil(simulation.random().nextLong(longest(LeaseSettings::renewInterval)), () -> false);
        SimulatedProcess leader = leader();
        LeaseRecord record = lastConfirmed;
        if (leader == null || record == null) {
            simulation.checks().violated(Rule.SOMEBODY_LEADS, "nobody leads any more, without any trouble");
            return;
        }
        simulation.trace("%s dies", leader);
        leader.crash(Duration.ofDays(1).toNanos());
        boolean told = simulation.scenario().changesAreTold;
        long ttlNs = simulation.processes().stream().anyMatch(p -> p.isHot(record.epoch()))
                ? record.ttl().toNanos()
                : simulation.time().longestTtlNs();
        long lookNs = told ? 0 : longest(LeaseSettings::renewInterval);
        long diedNs = lastConfirmedNs;
        long boundNs = (long) (TAKEOVER * (ttlNs + lookNs));
        passUntil(diedNs + boundNs - simulation.time().nowNs(), () -> true);
        long tookNs = simulation.time().nowNs() - diedNs;
        if (leader() == null && !stateWentBack()) {
            simulation
                    .checks()
                    .violated(
                            Rule.A_HOT_STANDBY_TAKES_OVER,
                            "nobody has taken over " + ms(tookNs) + " ms after the last renew, ttl " + record.ttl());
        }
        simulation.figures().tookOver(told, 100.0 * tookNs / (ttlNs + lookNs));
    }

    private @Nullable SimulatedProcess leader() {
        return simulation.processes().stream()
                .filter(process -> lastConfirmed != null && process.isLeading())
                .findFirst()
                .orElse(null);
    }

    private void passUntil(long ns, BooleanSupplier enough) {
        untilNs = simulation.time().nowNs() + ns;
        isEnough = enough;
        simulation.tasks().runAll(this::next);
    }

    /** The next task to go on while all is calm. */
    private @Nullable Task next() {
        simulation.afterTask();
        SimulationTime time = simulation.time();
        while (time.nowNs() < untilNs && simulation.checks().violation() == null) {
            simulation.look();
            boolean led = leader() != null;
            if (!led) {
                lastWithoutLeaderNs = time.nowNs();
            }
            if (led && isEnough.getAsBoolean()) {
                return null;
            }
            simulation.processes().stream().filter(p -> !p.isDead()).forEach(SimulatedProcess::beginSteps);
            List<Task> ready = simulation.ready();
            if (!ready.isEmpty()) {
                return simulation.resuming(ready.get(simulation.random().nextInt(ready.size())), Integer.MAX_VALUE);
            }
            time.pass(Math.min(Math.max(1, time.nextDueInNs()), untilNs - time.nowNs()));
            if (!led) {
                lastWithoutLeaderNs = time.nowNs();
            }
        }
        return null;
    }

    private long longest(Function<LeaseSettings, Duration> duration) {
        return simulation.scenario().settings.stream()
                .mapToLong(settings -> duration.apply(settings).toNanos())
                .max()
                .orElseThrow();
    }

    private static long ms(long ns) {
        return ns / 1_000_000;
    }
}
