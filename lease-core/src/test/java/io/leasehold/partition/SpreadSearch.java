package io.leasehold.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.partition.SpreadWorld.Choices;
import io.leasehold.partition.SpreadWorld.Instance;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Lets two instances with two partitions go through every history that differs from the usual one in a few places. In each place,
 * something goes wrong, or comes in another order.
 */
final class SpreadSearch implements Choices {
    private static final int PARTITIONS = 2;

    /** A joined instance gets its first partition so many rounds later. */
    private static final int UNTIL_A_MOVE = 12;

    private static final double TROUBLE = 0.1;
    private static final int UNTIL_ALL_IS_WORKED_ON = 20;

    /** What has happened before anything differs. */
    enum Beginning {
        NOTHING {
            @Override
            void let(SpreadWorld world) {
                join(world, 0);
                join(world, 0);
            }
        },
        A_PARTITION_IS_ABOUT_TO_MOVE {
            @Override
            void let(SpreadWorld world) {
                join(world, 2);
                join(world, UNTIL_A_MOVE);
            }
        },
        A_SEAT_IS_ABOUT_TO_BE_GIVEN_UP {
            @Override
            void let(SpreadWorld world) {
                join(world, 2);
                join(world, 2);
                world.instances.get(1).close();
            }
        },
        A_PARTITION_IS_ABOUT_TO_COME_BACK {
            @Override
            void let(SpreadWorld world) {
                join(world, 2);
                join(world, UNTIL_A_MOVE + 2);
                Instance third = world.join(2);
                world.rounds(UNTIL_A_MOVE + 2);
                third.close();
                world.rounds(UNTIL_A_MOVE);
            }
        };

        abstract void let(SpreadWorld world);

        private static void join(SpreadWorld world, int rounds) {
            Instance unused = world.join(1);
            world.rounds(rounds);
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
    SpreadSearch(Beginning beginning, int rounds, int most) {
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
        SpreadSearch search =
                new SpreadSearch(Beginning.valueOf(parts.get(0)), Integer.parseInt(parts.get(1)), Integer.MAX_VALUE);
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
        SpreadWorld world = new SpreadWorld(this, PARTITIONS);
        world.calm = true;
        beginning.let(world);
        world.calm = false;
        world.rounds(rounds);
        world.calmDown();
        // Whoever comes next finds what was committed, too.
        for (int successor = 0; successor < 2; successor++) {
            Instance unused = world.join(1);
            awaitWork(world);
            world.instances.get(0).close();
        }
    }

    private static void awaitWork(SpreadWorld world) {
        for (int round = 0; round < UNTIL_ALL_IS_WORKED_ON && !world.isEverythingWorkedOn(); round++) {
            world.round();
        }
        assertThat(world.isEverythingWorkedOn())
                .as("every partition is worked on")
                .isTrue();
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
