package io.leasehold.internal.partition;

import io.leasehold.internal.partition.World.Mode;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Lets two instances with two partitions go through every history that differs from the usual one in a few places. In each place,
 * something goes wrong, or comes in another order.
 */
final class HistorySearch implements Choices {
    private static final int PARTITIONS = 2;

    private static final double TROUBLE = 0.1;

    /** Enough for the longest back-off of a few failed starts, or for the wait after a lost assignment. */
    private static final int MOST_ROUNDS = 100;

    /** What has happened before anything differs. */
    enum Beginning {
        NOTHING(Mode.SHARED, Beginning::startTwo),
        A_PARTITION_IS_ABOUT_TO_MOVE(Mode.SHARED, Beginning::announceTransfer),
        A_LEASE_IS_ABOUT_TO_BE_GIVEN_UP(Mode.SHARED, Beginning::closeOneOfTwo),
        A_PARTITION_IS_ABOUT_TO_COME_BACK(Mode.SHARED, Beginning::announceReturn),
        NOTHING_WITH_RECORDS(Mode.RECORDS, Beginning::startTwo),
        A_RECORD_IS_ABOUT_TO_MOVE(Mode.RECORDS, Beginning::announceTransfer),
        A_LEASE_WITH_RECORDS_IS_ABOUT_TO_BE_GIVEN_UP(Mode.RECORDS, Beginning::closeOneOfTwo),
        THE_FIRST_LEASE_WAS_DELETED(Mode.SHARED, Beginning::deleteFirstLease),
        THE_LAST_OLD_INSTANCE_HAS_LEFT(Mode.UPGRADE, Beginning::closeOld),
        AN_OLD_INSTANCE_JOINS_AT_THE_SWITCH(Mode.UPGRADE, world -> {
            closeOld(world);
            SimulatedInstance unused = world.joinOld();
        });

        private final Mode mode;

        @SuppressWarnings("ImmutableEnumChecker")
        private final Consumer<World> events;

        Beginning(Mode mode, Consumer<World> events) {
            this.mode = mode;
            this.events = events;
        }

        private static void startTwo(World world) {
            List<SimulatedInstance> unused = List.of(world.join(1), world.join(1));
        }

        private static void announceTransfer(World world) {
            startTwo(world);
            world.roundsUntil("announced", MOST_ROUNDS, world::isTransferAnnounced);
        }

        private static void share(World world) {
            world.roundsUntil(
                    "shared", MOST_ROUNDS, () -> world.shares().equals(List.of(1, 1)) && !world.isTransferAnnounced());
        }

        private static void closeOneOfTwo(World world) {
            startTwo(world);
            share(world);
            world.instances.get(0).close();
        }

        private static void announceReturn(World world) {
            startTwo(world);
            share(world);
            world.instances.get(0).close();
            world.roundsUntil("released", MOST_ROUNDS, () -> world.isEverythingWorkedOn() && world.heldLeases() == 1);
            SimulatedInstance unused = world.join(1);
            world.roundsUntil("announced", MOST_ROUNDS, world::isTransferAnnounced);
        }

        private static void deleteFirstLease(World world) {
            closeOneOfTwo(world);
            world.roundsUntil("released", MOST_ROUNDS, () -> world.isEverythingWorkedOn() && world.heldLeases() == 1);
            world.deleteReleasedLeases();
            SimulatedInstance unused = world.join(1);
        }

        private static void closeOld(World world) {
            SimulatedInstance old = world.joinOld();
            world.rounds(2);
            SimulatedInstance unused = world.join(1);
            share(world);
            old.close();
        }
    }

    private record Choice(int taken, int options) {}

    private final Beginning beginning;
    private final int rounds;
    private final int most;
    private Choices first = Choices.USUAL;
    private final List<Choice> path = new ArrayList<>();
    private int position;
    private int differences;

    /**
     * All histories of a kind.
     *
     * @param rounds after so many, nothing differs any more
     * @param most in so many places at most
     */
    HistorySearch(Beginning beginning, int rounds, int most) {
        this.beginning = beginning;
        this.rounds = rounds;
        this.most = most;
    }

    /** Returns how many histories there are. What breaks a rule is thrown with its choices. */
    int all() {
        int histories = 0;
        do {
            run();
            histories++;
        } while (goOn());
        return histories;
    }

    /** Some histories at random, which differ in any number of places. */
    void some(int histories) {
        for (int seed = 0; seed < histories; seed++) {
            one(seed);
        }
    }

    /** The random history of one seed. */
    void one(int seed) {
        first = Choices.random(seed, TROUBLE);
        path.clear();
        run();
    }

    /** Lets one history happen again. */
    static void repeat(String choices) {
        List<String> parts = List.of(choices.split(" "));
        HistorySearch search =
                new HistorySearch(Beginning.valueOf(parts.get(0)), Integer.parseInt(parts.get(1)), Integer.MAX_VALUE);
        parts.stream().skip(2).map(Integer::valueOf).forEach(taken -> search.path.add(new Choice(taken, taken + 1)));
        search.run();
    }

    /** The next path in order, as an odometer counts. */
    private boolean goOn() {
        while (!path.isEmpty()) {
            Choice last = path.remove(path.size() - 1);
            if (last.taken + 1 < last.options) {
                return path.add(new Choice(last.taken + 1, last.options));
            }
        }
        return false;
    }

    private void run() {
        position = 0;
        differences = 0;
        try {
            history();
        } catch (RuntimeException | Error e) {
            String choices = Stream.concat(
                            Stream.of(beginning, rounds), path.stream().map(Choice::taken))
                    .map(String::valueOf)
                    .collect(Collectors.joining(" "));
            throw new AssertionError(
                    e.getMessage() + "\nTo repeat it: -Dleasehold.partitions.choices=\"" + choices + '"', e);
        }
    }

    private void history() {
        World world = new World(this, PARTITIONS, beginning.mode);
        world.undisturbed(() -> beginning.events.accept(world));
        world.rounds(rounds);
        world.calmDown();
        if (beginning.mode == Mode.UPGRADE) {
            world.rounds(World.INTERVAL);
            world.stopOldInstances();
        }
        // The next instances find what was committed, too.
        for (int successor = 0; successor < 2; successor++) {
            SimulatedInstance unused = world.join(1);
            world.roundsUntil("every partition is worked on", MOST_ROUNDS, world::isEverythingWorkedOn);
            world.instances.get(0).close();
        }
    }

    @Override
    public int anyOf(int options) {
        return choose(options, () -> first.anyOf(options));
    }

    @Override
    public int trouble(int kinds) {
        return choose(kinds + 1, () -> first.trouble(kinds));
    }

    private int choose(int options, IntSupplier next) {
        if (differences == most) {
            return 0;
        }
        if (position == path.size()) {
            path.add(new Choice(next.getAsInt(), options));
        }
        int taken = path.get(position++).taken;
        differences += taken > 0 ? 1 : 0;
        return taken;
    }
}
