package io.leasehold.spring.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.spring.simulation.History.Fault;
import io.leasehold.spring.simulation.World.Trap;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Plays the events of one scenario, a second at a time, and then lets the work catch up. */
final class Simulation {
    /** The longest that a deploy, a restart or the work's recovery may take. */
    private static final int PATIENCE = 600;

    private final Scenario scenario;
    private final World world;
    private final History history;
    private final Threads threads;
    private final Random random;
    private final List<Work> works;

    /** Includes those that have exited, until their threads have unwound. */
    private final List<Instance> instances = new ArrayList<>();

    private final Map<Integer, List<Runnable>> agenda = new TreeMap<>();
    private int started;
    private int outages;

    private Simulation(World world, Threads threads) {
        this.scenario = world.scenario;
        this.world = world;
        this.history = world.history;
        this.threads = threads;
        this.random = new Random(new SplittableRandom(-scenario.seed()).nextLong());
        this.works = scenario.works();
    }

    /** Fails with the broken promises and the history. */
    static void check(Scenario scenario) {
        History history = run(scenario);
        assertThat(history.attempts).as("The work of %s", scenario).isNotEmpty();
        if (!history.violations.isEmpty()) {
            throw new AssertionError(
                    String.join("\n", scenario.toString(), String.join("\n", history.violations), history.toString()));
        }
    }

    static History run(Scenario scenario) {
        try (History history = new History();
                Platform.Storage database = scenario.platform().storages().get();
                Threads threads = new Threads()) {
            World world = new World(scenario, database, history);
            Simulation simulation = new Simulation(world, threads);
            try {
                simulation.play();
                new Checker(world).check();
            } catch (RuntimeException e) {
                throw new IllegalStateException("The simulation has failed: " + scenario + "\n" + history, e);
            } finally {
                simulation.stop();
            }
            return history;
        }
    }

    private void play() {
        for (int i = 2 + random.nextInt(2); i > 0; i--) {
            start();
            pass(1 + random.nextInt(3));
        }
        pass(15);
        for (Choice event : scenario.events()) {
            Work target = works.get(random.nextInt(works.size()));
            boolean overlaps = random.nextInt(3) == 0 && !agenda.isEmpty();
            if (!overlaps) {
                passUntil(agenda::isEmpty, PATIENCE);
                pass(20 + random.nextInt(30));
            }
            aimAt(target, overlaps ? 3 : Work.JOB_PERIOD);
            strike(event, target);
        }
        passUntil(agenda::isEmpty, PATIENCE);
        if (!passUntil(world.operator::isDone, PATIENCE)) {
            history.violation("Progress: a command of the operator never succeeds");
        }
        pass(Work.JOB_PERIOD + 30);
        world.lastArrival = history.now;
        passUntil(
                () -> works.stream()
                        .allMatch(work -> work.isJob() || world.isAcknowledged(work, world.newestItem(history.now))),
                PATIENCE);
    }

    /** Most events happen while the work is running, and some just before its commit. */
    private void aimAt(Work work, int limit) {
        int delay = random.nextBoolean() ? work.duration() - 1 : random.nextInt(work.duration());
        if (random.nextInt(4) > 0) {
            passUntil(() -> history.of(work).anyMatch(attempt -> attempt.begun + delay == history.now), limit);
        }
    }

    private void strike(Choice event, Work target) {
        int from = history.now;
        Instance leader = live().stream()
                .max(Comparator.comparingLong(each -> each.epochFor(target)))
                .orElseThrow();
        boolean everywhere = random.nextBoolean();
        history.note("== " + event + ", aimed at " + target + " on " + leader + (everywhere ? ", or everywhere" : ""));
        int duration = switch (event) {
            case DEPLOY, HASTY_DEPLOY -> deploy(leader, event == Choice.HASTY_DEPLOY);
            case STEP_DOWN -> stepDown(leader.lease(target.partition() < 0 ? target.lease() : Work.MAIN));
            case CRASH -> {
                leader.exit();
                start();
                yield 0;
            }
            case FREEZE -> {
                leader.setFrozen(true);
                world.requeue(leader);
                yield undoAfter(random.nextBoolean() ? 50 : 10, () -> leader.setFrozen(false));
            }
            case RESTART -> {
                complete(leader, "restarts its context", leader.context::restart);
                yield 0;
            }
            case SHORT_OUTAGE, LONG_OUTAGE ->
                outage(everywhere ? live() : List.of(leader), event == Choice.LONG_OUTAGE ? 45 : 2);
            case DRAINING_OUTAGE -> outage(everywhere ? live() : List.of(leader), 21);
            case SOURCE_DOWN -> {
                world.sourceDown = true;

                yield undoAfter(90, () -> world.sourceDown = false);
            }
            case LEADER_LOSES_SOURCE -> cutOffFromSource();
            case HANG -> hang(target);
            case PAUSE -> {
                choose(target, work -> work.partition() < 0).ifPresent(work -> world.operator.pause(work, everywhere));
                yield 0;
            }
            case RUN -> {
                choose(target, Work::isJob).ifPresent(world.operator::run);
                yield 0;
            }
            case REFRESH -> refresh(everywhere ? live() : List.of(leader));
            default -> setTrap(event, target, everywhere ? null : leader);
        };
        settle();
        history.faults.add(new Fault(event, from, Math.max(history.now, from + duration)));
    }

    private Optional<Work> choose(Work preferred, Predicate<Work> suits) {
        return Stream.concat(Stream.of(preferred), works.stream()).filter(suits).findFirst();
    }

    /** Hits the leader of a feed, if there is one. */
    private int cutOffFromSource() {
        Work feed = works.stream().filter(Work::hasSource).findFirst().orElse(works.get(0));
        Instance leader = Collections.max(live(), Comparator.comparingLong(each -> each.epochFor(feed)));
        leader.sourceLost = true;
        return undoAfter(Checker.MAX_WITHOUT_SOURCE + 10, () -> leader.sourceLost = false);
    }

    /** The next call of the work hangs, unless none begins within a period. */
    private int hang(Work target) {
        Trap trap = new Trap(Choice.HANG, target, null, 0, false);
        world.traps.add(trap);
        passUntil(() -> !world.traps.contains(trap), Work.JOB_PERIOD);
        return world.traps.remove(trap) ? 0 : undoAfter(Worker.HANG, () -> {});
    }

    private int stepDown(LeaderLease lease) {
        lease.stepDown();
        return 0;
    }

    private int deploy(Instance first, boolean hasty) {
        List<Instance> old = new ArrayList<>(live());
        old.sort(Comparator.comparing(instance -> !instance.equals(first)));
        for (Instance instance : old) {
            if (hasty) {
                instance.setShutdownTimeout(Duration.ZERO);
            }
            complete(instance, "shuts down", instance.context::close);
            instance.exit();
            start();
            pass(1 + random.nextInt(15));
        }
        return 0;
    }

    private int refresh(List<Instance> affected) {
        passUntil(() -> affected.stream().allMatch(Instance::isAwake), PATIENCE);
        affected.forEach(Refresh::begin);
        settle();
        pass(random.nextInt(4));
        affected.forEach(instance -> awaitOperations(instance, "refreshes its beans"));
        return 0;
    }

    private int outage(List<Instance> affected, int duration) {
        outages++;
        affected.forEach(instance -> instance.link.setDown(true));
        return undoAfter(duration, () -> {
            if (--outages == 0) {
                live().forEach(instance -> instance.link.setDown(false));
            }
        });
    }

    private int setTrap(Choice event, Work target, @Nullable Instance host) {
        boolean lasts = event != Choice.LOST_ANSWER && random.nextBoolean();
        boolean afterCommit = scenario.has(Choice.AFTER_COMMIT) && random.nextBoolean();
        world.traps.add(new Trap(event, target, lasts ? host : null, lasts ? history.now + 60 : 0, afterCommit));
        return undoAfter(lasts ? 60 : 3, () -> {});
    }

    private int undoAfter(int duration, Runnable undo) {
        agenda.computeIfAbsent(history.now + duration, time -> new ArrayList<>())
                .add(undo);
        return duration;
    }

    private List<Instance> live() {
        return instances.stream().filter(instance -> !instance.isGone()).toList();
    }

    private void start() {
        Instance instance = new Instance(Character.toString('A' + started++), world);
        instances.add(instance);
        instance.start();
        do {
            settle();
        } while (!instance.isDone());
    }

    private void complete(Instance instance, String what, Runnable operation) {
        passUntil(instance::isAwake, PATIENCE);
        instance.begin(what, operation);
        awaitOperations(instance, what);
    }

    private void awaitOperations(Instance instance, String what) {
        settle();
        if (!passUntil(instance::isDone, PATIENCE)) {
            history.violation("Progress: " + instance + " " + what + " for more than " + PATIENCE + " s");
        }
    }

    private void pass(int seconds) {
        passUntil(() -> false, seconds);
    }

    private boolean passUntil(BooleanSupplier condition, int limit) {
        for (int i = 0; i < limit && !condition.getAsBoolean(); i++) {
            tick(1);
            noteLeaders();
            if (world.operator.act(live())) {
                settle();
            }
        }
        return condition.getAsBoolean();
    }

    private void tick(int seconds) {
        int next = history.now + seconds;
        history.now = next;
        Objects.requireNonNullElse(agenda.remove(history.now), List.<Runnable>of())
                .forEach(Runnable::run);
        for (Instance instance : instances) {
            instance.tick(this::settle);
            if (instance.releaseNext()) {
                settle();
            }
        }
        instances.removeIf(Instance::retireIfClosed);
    }

    private void noteLeaders() {
        for (Work work :
                Stream.concat(works.stream(), Stream.of(Work.BYSTANDERS)).toList()) {
            for (Instance instance : live()) {
                long epoch = instance.epochFor(work);
                if (epoch > 0 && instance.isHealthy()) {
                    history.led.computeIfAbsent(work, any -> new BitSet()).set(history.now);
                    if (instance.sourceLost && work.hasSource()) {
                        history.withoutSource
                                .computeIfAbsent(work, any -> new BitSet())
                                .set(history.now);
                    }
                    history.terms.putIfAbsent(work.lease() + " " + work.partition() + " " + epoch, history.now);
                }
            }
        }
    }

    /** Lets all threads run until none can go on. */
    private void settle() {
        do {
            threads.awaitRest(() -> instances.stream().allMatch(instance -> instance.link.isIdle()));
        } while (instances.stream().anyMatch(Instance::releaseNext));
    }

    private void stop() {
        history.stop();
        live().forEach(Instance::exit);
        await().pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(1))
                .pollInSameThread()
                .until(() -> {
                    tick(10);
                    return instances.isEmpty();
                });
    }
}
