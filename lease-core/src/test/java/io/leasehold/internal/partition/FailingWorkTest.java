package io.leasehold.internal.partition;

import static io.leasehold.internal.partition.RebalancerTest.ENOUGH;
import static io.leasehold.internal.partition.RebalancerTest.world;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.leasehold.QuietLog;
import io.leasehold.SurrenderReason;
import io.leasehold.partition.Partition;
import io.leasehold.partition.PartitionProblem;
import io.leasehold.partition.PartitionProblem.Kind;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** However one partition or one instance fails, the other partitions go on. */
@ExtendWith(QuietLog.class)
@Tag("slow")
class FailingWorkTest {
    private static final int LONGEST_BACK_OFF = 12 * World.INTERVAL;

    private static SimulatedInstance joinBroken(World world) {
        SimulatedInstance broken = world.join(1);
        broken.cannotBegin = partition -> true;
        world.rounds(ENOUGH);
        return broken;
    }

    @Test
    void partitionsThatCannotBeginGoToOtherInstances() {
        World world = world(64, 2);

        SimulatedInstance broken = joinBroken(world);

        assertThat(world.shares()).containsExactly(0, 32, 32);
        assertThat(broken.attempts).isEqualTo(3 * broken.rebalancer.problems().size());
        assertThat(broken.rebalancer.problems()).hasSizeBetween(21, 22).allSatisfy(problem -> {
            assertThat(problem.kind()).isEqualTo(Kind.BEGIN_FAILS);
            assertThat(problem.description()).endsWith("IllegalStateException").doesNotContain("can't begin");
        });
    }

    @Test
    void anInstanceThatCannotBeginGetsOnePartitionOnTrialAfterEachBackOff() {
        World world = world(64, 2);
        SimulatedInstance broken = joinBroken(world);
        int before = broken.attempts;

        for (int round = 0; round < 5 * LONGEST_BACK_OFF; round++) {
            world.round();
            assertThat(world.shares().stream().mapToInt(Integer::intValue).sum())
                    .isGreaterThanOrEqualTo(63);
        }

        assertThat(broken.attempts - before).isBetween(3, 3 * 5);
    }

    @Test
    void anInstanceThatCanBeginAgainGetsItsShareBack() {
        World world = world(64, 2);
        SimulatedInstance broken = joinBroken(world);

        broken.cannotBegin = partition -> false;
        world.rounds(LONGEST_BACK_OFF + ENOUGH);

        assertThat(world.shares()).containsExactly(21, 21, 22);
        assertThat(broken.rebalancer.problems()).isEmpty();
    }

    @Test
    void anInstanceThatIsAloneBacksOffAndShowsItsPartitionsAsFree() {
        World world = world(4, 0);

        SimulatedInstance broken = joinBroken(world);

        assertThat(broken.attempts).isBetween(4 * 3, 4 * 7);
        assertThat(broken.rebalancer.overview().free()).isEqualTo(4);
        broken.cannotBegin = partition -> false;
        world.rounds(LONGEST_BACK_OFF + 2);
        assertThat(broken.held()).hasSize(4);
        assertThat(broken.rebalancer.overview().free()).isZero();
    }

    @Test
    void aPartitionThatBeginsNowhereHardlyDisturbsTheOthers() {
        World world = world(30, 0);
        for (int i = 0; i < 3; i++) {
            world.join(1).cannotBegin = partition -> partition == 7;
        }
        world.rounds(10 * LONGEST_BACK_OFF);
        int before = world.begun;

        world.rounds(10 * LONGEST_BACK_OFF);

        assertThat(world.begun - before).isLessThanOrEqualTo(3);
        assertThat(world.shares()).allSatisfy(share -> assertThat(share).isBetween(9, 11));
        assertThat(world.instances.stream().flatMap(instance -> instance.rebalancer.problems().stream()))
                .extracting(PartitionProblem::partition)
                .containsOnly(7);
    }

    @Test
    void anInstanceOnTrialGetsNoPartitionThatItHasRefused() {
        World world = world(2, 1);
        SimulatedInstance second = world.join(1);
        second.cannotBegin = partition -> partition == 1;

        world.rounds(LONGEST_BACK_OFF + ENOUGH);

        assertThat(second.held()).containsExactly(0);
        assertThat(second.attempts).isEqualTo(3 + 1);
    }

    @Test
    void aPartitionWhoseCommitsKeepFailingGoesToAnotherInstance() {
        World world = world(4, 2);
        SimulatedInstance first = world.instances.get(0);
        Partition failing = first.partitions().get(0);

        Objects.requireNonNull(first.surrenders.get(failing.toString())).accept(SurrenderReason.STATE_UNAVAILABLE);
        world.rounds(2 * World.INTERVAL);

        assertThat(world.instances.get(1).held()).contains(failing.number());
        assertThat(first.rebalancer.problems())
                .extracting(PartitionProblem::partition, PartitionProblem::kind)
                .containsExactly(tuple(failing.number(), Kind.COMMITS_FAIL));
    }

    @Test
    void aPartitionThatTheApplicationGivesUpGoesToAnotherInstance() {
        World world = world(4, 2);
        SimulatedInstance first = world.instances.get(0);
        Partition failing = first.partitions().get(0);

        failing.giveUp("The feed refuses this host.");
        world.rounds(2 * World.INTERVAL);

        assertThat(world.instances.get(1).held()).contains(failing.number());
        assertThat(first.rebalancer.problems()).singleElement().satisfies(problem -> {
            assertThat(problem.kind()).isEqualTo(Kind.WORK_FAILS);
            assertThat(problem.description()).endsWith("The feed refuses this host.");
        });
    }

    @Test
    void aPartitionThatCannotEndStaysAndTheOthersMove() {
        World world = world(8, 1);
        SimulatedInstance first = world.instances.get(0);
        first.cannotEnd = partition -> partition == 7;

        SimulatedInstance second = world.join(1);
        world.rounds(ENOUGH);

        assertThat(second.held()).isEqualTo(List.of(4, 5, 6));
        assertThat(first.rebalancer.problems())
                .extracting(PartitionProblem::partition, PartitionProblem::kind)
                .containsExactly(tuple(7, Kind.END_FAILS));
        first.cannotEnd = partition -> false;
        world.rounds(ENOUGH);
        assertThat(second.held()).isEqualTo(List.of(4, 5, 6, 7));
        assertThat(first.rebalancer.problems()).isEmpty();
    }

    @Test
    void aWholeBatchThatCannotEndHoldsBackNoOtherTransfer() {
        World world = world(100, 1);
        world.calm = true;
        world.instances.get(0).cannotEnd = partition -> partition >= 80;
        SimulatedInstance second = world.join(1);
        world.rounds(ENOUGH);
        assertThat(second.held()).hasSize(30);
    }

    @Test
    void aStateThatCannotBeReadKeepsNoInstanceFromTakingOverAnother() {
        World world = world(9, 3);
        SimulatedInstance first = world.instances.get(0);
        int unreadable = world.instances.get(1).terms.get(0).member();
        first.cannotRead = member -> member == unreadable;
        world.instances.get(1).frozen = true;

        world.instances.get(2).close();
        world.rounds(ENOUGH);

        assertThat(first.held()).hasSize(6);
        SimulatedInstance late = world.join(1);
        late.cannotRead = first.cannotRead;
        first.close();
        world.rounds(ENOUGH);
        assertThat(late.held()).hasSize(6);
    }
}
