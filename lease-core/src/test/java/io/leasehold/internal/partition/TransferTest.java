package io.leasehold.internal.partition;

import static io.leasehold.internal.partition.RebalancerTest.ENOUGH;
import static io.leasehold.internal.partition.RebalancerTest.world;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.QuietLog;
import io.leasehold.internal.partition.World.Mode;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** As few partitions move as possible, and each pauses only briefly. */
@ExtendWith(QuietLog.class)
@Tag("slow")
class TransferTest {
    private static final List<Mode> LAYOUTS = List.of(Mode.SHARED, Mode.RECORDS);

    @Test
    void anInstanceThatJoinsGetsItsShareAndNothingElseMoves() {
        for (Mode mode : LAYOUTS) {
            World world = world(64, 3, mode);
            int before = world.begun;

            world.join(1);
            world.rounds(ENOUGH);

            assertThat(world.begun - before).isEqualTo(16);
            assertThat(world.shares()).containsExactly(16, 16, 16, 16);
        }
    }

    @Test
    void thePartitionsOfAnInstanceThatLeavesGoStraightToTheirNextOwners() {
        LAYOUTS.forEach(mode -> requireDirectTransfers(mode, SimulatedInstance::close));
    }

    @Test
    void thePartitionsOfAnInstanceThatCrashesGoStraightToTheirNextOwners() {
        LAYOUTS.forEach(mode -> requireDirectTransfers(mode, SimulatedInstance::crash));
    }

    private static void requireDirectTransfers(Mode mode, Consumer<SimulatedInstance> stop) {
        World world = world(64, 4, mode);
        world.instances.forEach(instance -> instance.mostHeld = 0);
        int before = world.begun;

        stop.accept(world.instances.get(2));
        world.rounds(ENOUGH);

        assertThat(world.begun - before).isEqualTo(16);
        assertThat(world.shares()).containsExactly(21, 21, 22);
        assertThat(world.instances).allMatch(instance -> instance.mostHeld <= 22);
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
    void instancesThatStartShortlyAfterEachOtherGetTheirSharesInOneStep() {
        World world = world(60, 1);
        world.member(2).isSilent = true;
        world.join(1);
        world.join(1);

        world.rounds(2 * World.INTERVAL);
        world.member(2).isSilent = false;
        world.rounds(ENOUGH);

        assertThat(world.begun).isEqualTo(60 + 40);
    }

    @Test
    void theReceiverPollsQuicklyBeforeTheWorkStops() {
        World world = world(2, 1);
        world.calm = true;
        SimulatedInstance receiver = world.join(1);

        world.roundsUntil("announced", ENOUGH, world::isTransferAnnounced);

        assertThat(world.instances.get(0).held()).hasSize(2);
        assertThat(receiver.rebalancer.delayNs()).isEqualTo(TimeUnit.MILLISECONDS.toNanos(20));
        world.rounds(ENOUGH);
        assertThat(receiver.rebalancer.delayNs()).isGreaterThan(TimeUnit.MILLISECONDS.toNanos(20));
    }

    /** The receiver may have read it, and a successor that doesn't find it would begin the partition as well. */
    @Test
    void aLaterCommitDoesNotUndoATransferThatHadNoAnswer() {
        World world = world(2, 1, Mode.SHARED);
        world.calm = true;
        SimulatedInstance sender = world.instances.get(0);
        sender.isIdle = true;
        SimulatedRow state = world.member(0);
        state.losesAnswer = entries -> "2 1".equals(entries.get("turn.1"));
        world.join(1);
        world.roundsUntil("the transfer has no answer", ENOUGH, () -> state.isUncertain);
        state.losesAnswer = entries -> false;

        sender.partitions().get(0).state().commit("position", "5");

        assertThat(state.entries()).containsEntry("turn.1", "2 1").containsEntry("partition.0.position", "5");
    }

    @Test
    void atMost20PartitionsStopAtOnce() {
        World world = world(400, 1);
        SimulatedInstance sender = world.instances.get(0);
        world.join(1);

        world.roundsUntil("a transfer has begun", ENOUGH, () -> sender.held().size() < 400);

        assertThat(sender.held()).hasSize(380);
    }

    @Test
    @Tag("full")
    void theNextPartitionsStopWhenTheReceiverHasTakenTheLastOnes() {
        for (Mode mode : LAYOUTS) {
            World world = world(400, 1, mode);
            SimulatedInstance sender = world.instances.get(0);
            SimulatedInstance receiver = joinAndPollUntilWorkStops(world);
            poll(sender, 5);
            assertThat(sender.held()).hasSize(380);
            assertThat(sender.rebalancer.delayNs()).isEqualTo(TimeUnit.MILLISECONDS.toNanos(20));

            poll(receiver, 2);
            poll(sender, 5);
            assertThat(sender.held()).hasSize(360);
        }
    }

    @Test
    void theNextPartitionsAlsoWaitUntilTheReceiverHasOpenedItsRecords() {
        World world = world(400, 1, Mode.RECORDS);
        SimulatedInstance sender = world.instances.get(0);
        SimulatedInstance receiver = joinAndPollUntilWorkStops(world);
        poll(sender, 5);
        // Only the next poll writes that the records are open.
        poll(receiver, 1);
        poll(sender, 5);
        assertThat(sender.held()).hasSize(380);
    }

    @Test
    void aReceiverThatTakesNothingDelaysTheNextPartitionsByOnePoll() {
        World world = world(400, 1);
        SimulatedInstance sender = world.instances.get(0);
        joinAndPollUntilWorkStops(world);
        poll(sender, 5);
        world.nowNs += World.ROUND_NS;
        poll(sender, 5);
        assertThat(sender.held()).hasSize(360);
    }

    /** The sender polls first in each round, so the receiver has seen no transfer yet. */
    private static SimulatedInstance joinAndPollUntilWorkStops(World world) {
        SimulatedInstance sender = world.instances.get(0);
        SimulatedInstance receiver = world.join(1);
        world.roundsUntil("a transfer has begun", ENOUGH, () -> sender.held().size() < world.partitions);
        assertThat(receiver.held()).isEmpty();
        return receiver;
    }

    /** No time passes meanwhile. */
    private static void poll(SimulatedInstance instance, int times) {
        for (int i = 0; i < times; i++) {
            instance.pollIfPossible();
        }
    }
}
