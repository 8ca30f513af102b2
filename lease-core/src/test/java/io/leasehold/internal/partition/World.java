package io.leasehold.internal.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.internal.partition.member.MemberState;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Some instances and their store, without threads. The leases are what the election guarantees: at most one holder at a time, and
 * a state that is fenced. Everything else goes wrong. Commits fail before or after they were written, or are written later.
 * Reads fail or are old. Instances pause in the middle of polls and commits. An operator deletes released leases.
 */
final class World {
    static final long ROUND_NS = 1_000_000_000;

    /** The renew interval and the ttl, in rounds. To keep histories short, a holder renews in every round. */
    static final int INTERVAL = 5;

    static final int TTL = 10;

    /** For so many rounds, an instance can pause in the middle of something. */
    private static final int PAUSE = 3;

    private static final int MOST_INSTANCES = 5;

    /** What the store and the instances support. */
    enum Mode {
        /** A store without records, such as Kubernetes. */
        SHARED,
        RECORDS,
        /** A store with records, and instances of an older release that come and go. */
        UPGRADE
    }

    final Referee referee = new Referee();
    final List<SimulatedInstance> instances = new ArrayList<>();
    final boolean offersRecords;
    private final Choices choices;
    private final Mode mode;
    private final List<SimulatedRow> members = new ArrayList<>();
    private final List<SimulatedRow> records = new ArrayList<>();
    private int joined;
    private boolean interrupted;
    long nowNs;

    /** The settings of the instances that join from now on. */
    int partitions;

    boolean postponesRecords;
    boolean oldStoresCount = true;
    boolean independent;

    /** How often work has begun. */
    int begun;

    /** Nothing goes wrong, and everything happens in the usual order. */
    boolean calm;

    World(Choices choices, int partitions, Mode mode) {
        this.choices = choices;
        this.partitions = partitions;
        this.mode = mode;
        this.offersRecords = mode != Mode.SHARED;
    }

    int anyOf(int options) {
        return calm || options == 1 ? 0 : choices.anyOf(options);
    }

    int trouble(int kinds) {
        return calm || kinds == 0 ? 0 : choices.trouble(kinds);
    }

    boolean goesWrong() {
        return trouble(1) > 0;
    }

    void undisturbed(Runnable action) {
        boolean before = calm;
        calm = true;
        action.run();
        calm = before;
    }

    SimulatedInstance join(int weight) {
        return join(weight, false);
    }

    SimulatedInstance joinOld() {
        return join(1, true);
    }

    private SimulatedInstance join(int weight, boolean old) {
        SimulatedInstance instance = new SimulatedInstance(this, "instance-" + joined++, weight, old);
        instances.add(instance);
        return instance;
    }

    /** An instance may join, freeze, leave or crash. Then each instance that can polls once, in any order, and works a little. */
    void round() {
        nowNs += ROUND_NS;
        disturb();
        List<SimulatedInstance> order = new ArrayList<>(instances);
        while (!order.isEmpty()) {
            SimulatedInstance next = order.remove(anyOf(order.size()));
            elect();
            if (instances.contains(next)) {
                next.pollIfPossible();
            }
        }
        for (SimulatedRow row : members) {
            row.writeDelayed();
            if (row.holder != null && !row.isSilent) {
                row.renew(false);
            }
        }
        records.forEach(SimulatedRow::writeDelayed);
        referee.requireNoViolation();
    }

    void rounds(int number) {
        for (int i = 0; i < number; i++) {
            round();
        }
    }

    void roundsUntil(String what, int most, BooleanSupplier condition) {
        for (int i = 0; i < most && !condition.getAsBoolean(); i++) {
            round();
        }
        assertThat(condition.getAsBoolean()).as(what).isTrue();
    }

    private void disturb() {
        List<Runnable> possible = new ArrayList<>();
        if (instances.size() < MOST_INSTANCES) {
            possible.add(() -> join(1));
            if (mode == Mode.UPGRADE) {
                possible.add(this::joinOld);
            }
        }
        for (SimulatedInstance one : instances) {
            if (!one.isPaused) {
                possible.add(one.frozen ? one::thaw : one::freeze);
            }
            if (!one.isPaused && instances.size() > 1) {
                possible.add(one::crash);
                possible.add(one::close);
            }
        }
        if (members.stream().anyMatch(this::mayBeDeleted)) {
            possible.add(this::deleteReleasedLeases);
        }
        int event = trouble(possible.size());
        if (event > 0) {
            possible.get(event - 1).run();
        }
    }

    /** Without records, the state of a stopped instance has the only copy of its checkpoints. Old releases stop at a gap. */
    private boolean mayBeDeleted(SimulatedRow row) {
        boolean hasOnlyCopy = mode == Mode.SHARED
                && (row.entries().containsKey(MemberState.MEMBER)
                        || members.stream().anyMatch(any -> any.isUncertain));
        return row.lease.epoch() > 0 && row.lease.vacant() && mode != Mode.UPGRADE && !hasOnlyCopy;
    }

    void deleteReleasedLeases() {
        members.stream().filter(this::mayBeDeleted).toList().forEach(SimulatedRow::delete);
        members.forEach(row -> row.before = row.now);
    }

    /** Another instance polls, or the pause takes some rounds, and perhaps longer than the terms of the instance. */
    void letOthersGoOn(SimulatedInstance here) {
        if (calm || interrupted || here.frozen) {
            return;
        }
        interrupted = true;
        here.isPaused = true;
        List<SimulatedInstance> others = instances.stream()
                .filter(instance -> instance != here && instance.canPoll())
                .toList();
        int what = trouble(others.size() + 2);
        if (what > others.size() + 1) {
            here.freeze();
        }
        if (what > others.size()) {
            referee.check(() -> rounds(PAUSE));
            here.thaw();
        } else if (what > 0) {
            referee.check(others.get(what - 1)::pollIfPossible);
        }
        here.isPaused = false;
        interrupted = false;
    }

    private void elect() {
        for (SimulatedRow row : members) {
            List<SimulatedInstance> contenders = instances.stream()
                    .filter(instance -> row.holder == null && instance.canAcquire(row))
                    .toList();
            if (contenders.stream().anyMatch(instance -> !instance.goesLast)) {
                contenders = contenders.stream()
                        .filter(instance -> !instance.goesLast)
                        .toList();
            }
            if (!contenders.isEmpty()) {
                contenders.get(anyOf(contenders.size())).acquire(row);
            }
        }
    }

    SimulatedRow member(int number) {
        return row(members, number);
    }

    SimulatedRow record(int partition) {
        return row(records, partition);
    }

    private SimulatedRow row(List<SimulatedRow> rows, int number) {
        while (rows.size() <= number) {
            rows.add(new SimulatedRow(this, rows.size()));
        }
        return rows.get(number);
    }

    int highestMember() {
        return members.stream()
                .filter(row -> row.lease.epoch() > 0)
                .mapToInt(row -> row.number)
                .max()
                .orElse(0);
    }

    long heldLeases() {
        return members.stream().filter(row -> row.holder != null).count();
    }

    boolean isTransferAnnounced() {
        return members.stream().anyMatch(row -> row.entries().containsKey(MemberState.RECEIVERS));
    }

    boolean usesRecords() {
        return records.stream().anyMatch(row -> row.now != null);
    }

    /** How many partitions each instance works on, fewest first. */
    List<Integer> shares() {
        return instances.stream()
                .map(instance -> instance.held().size())
                .sorted()
                .toList();
    }

    boolean isEverythingWorkedOn() {
        return shares().stream().mapToInt(Integer::intValue).sum() == partitions;
    }

    /** Nothing goes wrong any more. */
    void calmDown() {
        calm = true;
        instances.forEach(SimulatedInstance::thaw);
    }

    /** An old instance that came late keeps the leases that it has taken, so the operator stops it. */
    void stopOldInstances() {
        instances.stream().filter(instance -> instance.isOld).toList().forEach(SimulatedInstance::close);
    }
}
