package io.leasehold.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.QuietLog;
import io.leasehold.SearchDepth;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each partition has one worker, and each instance its share. */
@ExtendWith(QuietLog.class)
@Tag("search")
class SpreadTest {
    private static final int ENOUGH = 80;

    private static SpreadWorld world(int partitions, int instances) {
        SpreadWorld world = new SpreadWorld(SpreadWorld.Choices.random(1, 0), partitions);
        for (int i = 0; i < instances; i++) {
            world.join(1);
        }
        world.rounds(ENOUGH);
        return world;
    }

    @ParameterizedTest
    @CsvSource({"64, 3, 21, 22", "64, 4, 16, 16", "5, 3, 1, 2", "3, 5, 0, 1", "1, 2, 0, 1", "100, 1, 100, 100"})
    void instancesShareThePartitionsEvenly(int partitions, int instances, int fewest, int most) {
        List<Integer> shares = world(partitions, instances).shares();

        assertThat(shares.get(0)).isEqualTo(fewest);
        assertThat(shares.get(instances - 1)).isEqualTo(most);
        assertThat(shares.stream().mapToInt(Integer::intValue).sum()).isEqualTo(partitions);
    }

    @Test
    void nothingMovesWhileNothingChanges() {
        SpreadWorld world = world(64, 3);
        int before = world.begun;

        world.rounds(ENOUGH);

        assertThat(world.begun).isEqualTo(before);
    }

    @Test
    void anInstanceThatJoinsGetsItsShareAndNothingElseMoves() {
        SpreadWorld world = world(64, 3);
        int before = world.begun;

        world.join(1);
        world.rounds(ENOUGH);

        assertThat(world.begun - before).isEqualTo(16);
        assertThat(world.shares()).containsExactly(16, 16, 16, 16);
    }

    @Test
    void thePartitionsOfAnInstanceThatLeavesOrCrashesAreWorkedOnByTheOthers() {
        SpreadWorld world = world(64, 4);

        world.instances.get(2).close();
        world.rounds(ENOUGH);
        assertThat(world.shares()).containsExactly(21, 21, 22);

        world.instances.get(0).crash();
        world.rounds(ENOUGH);
        assertThat(world.shares()).containsExactly(32, 32);
    }

    /** One other instance takes over meanwhile, and gives back as much. */
    @Test
    void aRestartMovesNoOtherPartitionsThanThoseOfTheInstance() {
        SpreadWorld world = world(64, 4);
        for (int restart = 0; restart < 4; restart++) {
            int before = world.begun;
            world.instances.get(0).close();
            world.rounds(8);
            world.join(1);
            world.rounds(ENOUGH);
            assertThat(world.begun - before).isEqualTo(2 * 16);
            assertThat(world.shares()).containsExactly(16, 16, 16, 16);
        }
    }

    /** One number can mean different work to them. */
    @Test
    void whoCountsWithOtherPartitionsBeginsWhenAllOthersHaveStopped() {
        for (int seed = 0; seed < 20; seed++) {
            SpreadWorld world = new SpreadWorld(SpreadWorld.Choices.random(seed, 0), 4);
            List<SpreadWorld.Instance> old = List.of(world.join(1), world.join(1));
            world.rounds(ENOUGH);
            world.partitions = 8;
            for (int left = 2; left > 0; left--) {
                SpreadWorld.Instance unused = world.join(1);
                world.rounds(ENOUGH);
                assertThat(world.instances.get(left).spread.held()).isEmpty();
                assertThat(old.get(2 - left).spread.held()).hasSize(4 / left);
                old.get(2 - left).close();
            }
            world.rounds(ENOUGH);
            assertThat(world.shares()).containsExactly(4, 4);
        }
    }

    @Test
    void whatCannotBeginGoesToOthers() {
        SpreadWorld world = world(0, 0);
        world.partitions = 4;
        world.join(1).broken = true;
        world.rounds(ENOUGH);
        world.join(1);
        world.rounds(ENOUGH);
        assertThat(world.shares()).containsExactly(0, 2);
    }

    @Test
    void instancesGetPartitionsByTheirWeight() {
        SpreadWorld world = world(60, 1);

        world.join(2);
        world.join(3);
        world.rounds(ENOUGH);

        assertThat(world.shares()).containsExactly(10, 20, 30);
    }

    @Test
    void everyInstanceKnowsWhatThoseThatAreThereTellOfThemselves() {
        SpreadWorld world = world(1, 4);
        world.instances.get(1).note = "rests\nuntil noon";
        world.instances.get(2).close();
        world.instances.get(0).crash();
        world.rounds(ENOUGH);

        assertThat(world.instances)
                .extracting(instance -> instance.spread.notes().values())
                .allSatisfy(notes -> assertThat(notes).containsExactlyInAnyOrder("rests\nuntil noon", ""));
    }

    /** Whatever fails and freezes: the handler in the simulation refuses a second worker, a lost commit, and an old epoch. */
    @Test
    void noPartitionEverHasTwoWorkersOrLosesACommit() {
        for (int seed = 0; seed < SearchDepth.of(20, 500); seed++) {
            runLongHistory(seed);
        }
    }

    static void runLongHistory(int seed) {
        SpreadWorld world = new SpreadWorld(SpreadWorld.Choices.random(seed, 0.1), 12);
        SpreadWorld.Instance unused = world.join(1);
        world.rounds(150);
        world.calmDown();
        world.rounds(150);
        List<Integer> shares = world.shares();
        assertThat(shares.stream().mapToInt(Integer::intValue).sum())
                .as("seed %d: %s", seed, shares)
                .isEqualTo(12);
        assertThat(shares.get(shares.size() - 1) - shares.get(0))
                .as("seed %d: %s", seed, shares)
                .isLessThanOrEqualTo(1);
    }

    /** The handler would refuse a second worker. */
    @Test
    void workStopsWhereAnotherInstanceHasALaterTurn() {
        SpreadWorld world = calmWorld();
        world.instances
                .get(1)
                .write(Map.of(
                        SeatState.turnKey(0),
                        "99 1",
                        SeatState.prefix(0) + "done",
                        "1000",
                        SeatState.prefix(0) + "even",
                        ""));

        world.rounds(2);

        assertThat(world.shares()).containsExactly(0, 2);
    }

    /** The first instance works on the first of two partitions, and the second one on the other. */
    private static SpreadWorld calmWorld() {
        SpreadWorld world = world(2, 2);
        world.calm = true;
        assertThat(world.shares()).containsExactly(1, 1);
        return world;
    }
}
