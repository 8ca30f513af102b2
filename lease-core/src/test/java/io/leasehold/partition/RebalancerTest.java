package io.leasehold.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.QuietLog;
import io.leasehold.SearchDepth;
import io.leasehold.partition.World.Mode;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Each partition has one worker, and each instance its share. */
@ExtendWith(QuietLog.class)
@Tag("search")
class RebalancerTest {
    static final int ENOUGH = 60;

    static World world(int partitions, int instances, Mode mode) {
        World world = new World(Choices.random(1, 0), partitions, mode);
        for (int i = 0; i < instances; i++) {
            world.join(1);
        }
        world.rounds(ENOUGH);
        return world;
    }

    static World world(int partitions, int instances) {
        return world(partitions, instances, Mode.RECORDS);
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
    void instancesThatStartTogetherGetTheirSharesInOneStep() {
        assertThat(world(64, 4).begun).isEqualTo(64 + 48);
    }

    @Test
    void nothingMovesWhileNothingChanges() {
        World world = world(64, 3);
        int before = world.begun;

        world.rounds(ENOUGH);

        assertThat(world.begun).isEqualTo(before);
    }

    @Test
    void atRestAnInstanceReadsOnlyTheLeasesTwicePerRenewInterval() {
        World world = world(100, 12);
        SimulatedInstance instance = world.instances.get(3);
        int before = instance.reads;

        world.rounds(20 * World.INTERVAL);

        assertThat(instance.reads - before).isBetween(20, 40);
    }

    @ParameterizedTest
    @EnumSource(names = {"SHARED", "RECORDS"})
    void anInstanceThatJoinsGetsItsShareAndNothingElseMoves(Mode mode) {
        World world = world(64, 3, mode);
        int before = world.begun;

        world.join(1);
        world.rounds(ENOUGH);

        assertThat(world.begun - before).isEqualTo(16);
        assertThat(world.shares()).containsExactly(16, 16, 16, 16);
    }

    @ParameterizedTest
    @CsvSource({"SHARED, false", "SHARED, true", "RECORDS, false", "RECORDS, true"})
    void thePartitionsOfAnInstanceThatStopsGoStraightToTheirNextOwners(Mode mode, boolean crashes) {
        World world = world(64, 4, mode);
        world.instances.forEach(instance -> instance.mostHeld = 0);
        int before = world.begun;

        SimulatedInstance stopped = world.instances.get(2);
        Runnable stop = crashes ? stopped::crash : stopped::close;
        stop.run();
        world.rounds(ENOUGH);

        assertThat(world.begun - before).isEqualTo(16);
        assertThat(world.shares()).containsExactly(21, 21, 22);
        assertThat(world.instances)
                .allSatisfy(instance -> assertThat(instance.mostHeld).isLessThanOrEqualTo(22));
    }

    @Test
    void aRestartMovesOnlyTheShareOfTheInstanceAwayAndBack() {
        World world = world(64, 4);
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

    @Test
    void eachInstanceHoldsOneLeaseAfterOthersHaveLeft() {
        World world = world(64, 20);

        while (world.instances.size() > 2) {
            world.instances.get(0).close();
        }
        world.rounds(ENOUGH);

        assertThat(world.heldLeases()).isEqualTo(2);
        assertThat(world.shares()).containsExactly(32, 32);
    }

    @Test
    void instancesThatComeBackUseTheSameLeases() {
        World world = world(64, 6);

        world.instances.get(1).close();
        world.instances.get(3).close();
        world.rounds(ENOUGH);
        world.join(1);
        world.join(1);
        world.rounds(ENOUGH);

        assertThat(world.highestMember()).isEqualTo(5);
        assertThat(world.shares()).containsExactly(10, 10, 11, 11, 11, 11);
    }

    @Test
    void anInstanceThatKeepsRestartingKeepsNoOtherFromItsShare() {
        World world = world(64, 1);
        List<SimulatedInstance> healthy = List.of(world.instances.get(0), world.join(1), world.join(1));

        for (int restart = 0; restart < 20; restart++) {
            SimulatedInstance restarting = world.join(1);
            world.rounds(3);
            assertThat(restarting.held()).isEmpty();
            restarting.crash();
        }

        assertThat(healthy).extracting(instance -> instance.held().size()).containsExactlyInAnyOrder(21, 21, 22);
    }

    @Test
    void anInstanceThatHasGoneSilentGetsNoPartitions() {
        World world = world(12, 3);
        SimulatedInstance silent = world.instances.get(2);
        SimulatedRow lease = silent.terms.get(0).row;
        silent.frozen = true;
        lease.isSilent = true;
        world.rounds(4 * World.INTERVAL);

        world.instances.get(0).close();
        world.rounds(ENOUGH);

        assertThat(world.instances.get(0).held()).hasSize(8);
        assertThat(world.instances.get(0).rebalancer.overview().free()).isEqualTo(4);
    }

    /** One number can mean different work to them. The oldest release doesn't store its count. */
    @ParameterizedTest
    @CsvSource({"4, 8, true", "8, 4, true", "4, 8, false", "8, 4, false"})
    void anInstanceWithAnotherCountBeginsWhenAllOthersHaveStopped(int before, int after, boolean stored) {
        for (int seed = 0; seed < 10; seed++) {
            World world = new World(Choices.random(seed, 0), before, Mode.UPGRADE);
            world.oldStoresCount = false;
            List<SimulatedInstance> old =
                    stored ? List.of(world.join(1), world.join(1)) : List.of(world.joinOld(), world.joinOld());
            world.rounds(ENOUGH);

            world.partitions = after;
            for (int left = 2; left > 0; left--) {
                SimulatedInstance waiting = world.join(1);
                world.rounds(ENOUGH);
                assertThat(waiting.held()).isEmpty();
                assertThat(old.get(2 - left).held()).hasSize(before / left);
                old.get(2 - left).close();
            }
            world.rounds(ENOUGH);

            assertThat(world.shares()).containsExactly(after / 2, after / 2);
        }
    }

    @Test
    void instancesGetPartitionsByTheirWeight() {
        World world = world(60, 1);

        world.join(2);
        world.join(3);
        world.rounds(ENOUGH);

        assertThat(world.shares()).containsExactly(10, 20, 30);
    }

    @Test
    void everyInstanceKnowsTheNotesOfThoseThatRun() {
        World world = world(1, 4);

        world.instances.get(1).note = "rests\nuntil noon";
        world.instances.get(2).close();
        world.instances.get(0).crash();
        world.rounds(ENOUGH);

        assertThat(world.instances)
                .extracting(instance -> instance.rebalancer.overview().notes().values())
                .allSatisfy(notes -> assertThat(notes).containsExactlyInAnyOrder("rests\nuntil noon", ""));
    }

    @Test
    void thePreviousOwnerKeepsTheCheckpointsUntilNothingHasMovedForSomeTime() {
        World world = world(2, 2, Mode.SHARED);
        Map<String, String> before = world.member(0).entries();
        assertThat(before).containsKeys("partition.0.done", "partition.1.done");

        world.rounds(60 * World.INTERVAL);

        assertThat(world.member(0).entries()).containsKey("partition.0.done").doesNotContainKey("partition.1.done");
    }

    /** Whatever fails and freezes, the referee refuses a second worker, a lost commit and an old epoch. */
    @Test
    void noPartitionEverHasTwoWorkersOrLosesACommit() {
        for (int seed = 0; seed < SearchDepth.of(21, 600); seed++) {
            runLongHistory(seed);
        }
    }

    static void runLongHistory(int seed) {
        Mode mode = List.of(Mode.values()).get(seed % 3);
        World world = new World(Choices.random(seed, 0.1), 12, mode);
        SimulatedInstance unused = mode == Mode.UPGRADE ? world.joinOld() : world.join(1);
        world.rounds(150);
        world.calmDown();
        world.join(1);
        world.rounds(World.INTERVAL);
        world.stopOldInstances();

        world.roundsUntil("seed " + seed + ": the shares are even", 400, () -> {
            List<Integer> shares = world.shares();
            return world.isEverythingWorkedOn()
                    && shares.get(shares.size() - 1) - shares.get(0) <= 1
                    && world.heldLeases() == shares.size();
        });
    }
}
