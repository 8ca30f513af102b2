package io.leasehold.internal.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.QuietLog;
import io.leasehold.internal.partition.World.Mode;
import io.leasehold.internal.partition.member.MemberLease;
import io.leasehold.internal.partition.member.View;
import io.leasehold.store.StateVersion;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each partition has one worker, and each instance its share. */
@ExtendWith(QuietLog.class)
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
    @Tag("slow")
    void atRestAnInstanceReadsOnlyTheLeasesTwicePerRenewInterval() {
        World world = world(100, 12);
        SimulatedInstance instance = world.instances.get(3);
        int before = instance.reads;

        world.rounds(20 * World.INTERVAL);

        assertThat(instance.reads - before).isBetween(20, 40);
    }

    @Test
    @Tag("slow")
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
    void aFreeLeaseIsReleasedOnlyWhenNoInstanceStandsByForIt() {
        World world = world(12, 6);
        SimulatedRow lease = world.instances.get(2).terms.get(0).row;
        long epoch = lease.lease.epoch();

        world.instances.get(2).close();
        world.rounds(ENOUGH);

        assertThat(lease.lease.vacant()).isTrue();
        assertThat(lease.lease.epoch()).isEqualTo(epoch + 1);
    }

    @Test
    void aFreeLeaseThatCannotBeClaimedKeepsNoInstanceFromJoining() {
        World world = world(4, 2);
        world.instances.get(0).close();
        world.rounds(ENOUGH);
        world.member(0).refusesClaims = true;

        world.join(1);
        world.rounds(ENOUGH);

        assertThat(world.shares()).containsExactly(2, 2);
    }

    @Test
    @Tag("slow")
    void anInstanceKeepsOnlyTheNewestAssignmentsOfOtherInstancesInMemory() {
        World world = world(60, 1);
        for (int i = 0; i < 5; i++) {
            world.join(1);
            world.rounds(ENOUGH);
        }

        View view = Objects.requireNonNull(
                world.instances.get(5).rebalancer.overview().view());

        assertThat(IntStream.range(0, view.members())
                        .map(member -> view.state(member).assignments().size())
                        .sum())
                .isEqualTo(60);
    }

    @Test
    void aStateThatWasNeverOpenedCompletelyIsOpenedAgain() {
        World world = world(2, 1);

        world.member(1).lease = new MemberLease.Heartbeat(1, 0, false, StateVersion.NONE);
        world.member(1).isHalfOpen = true;
        world.rounds(ENOUGH);
        world.join(1);
        world.rounds(ENOUGH);

        assertThat(world.shares()).containsExactly(1, 1);
    }

    @Test
    @Tag("slow")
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
    void anInstanceThatNeverRenewsDelaysTheOthersOnlyBriefly() {
        World world = world(8, 1);
        world.member(1).isSilent = true;
        world.join(1);
        world.rounds(2);

        SimulatedInstance healthy = world.join(1);
        for (int restart = 0; restart < 6; restart++) {
            world.rounds(World.INTERVAL);
            SimulatedRow lease = world.member(1);
            lease.lease = new MemberLease.Heartbeat(
                    lease.lease.epoch(), 1 - lease.lease.renewals(), false, lease.lease.state());
        }

        assertThat(healthy.held()).hasSize(4);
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

    @Test
    void anOverviewSaysIfTheOthersOnlySeemSilent() {
        World world = world(12, 2);
        SimulatedInstance isolated = world.instances.get(0);

        isolated.cannotReadLeases = true;
        world.rounds(4 * World.INTERVAL);
        assertThat(isolated.rebalancer.overview().free()).isEqualTo(6);
        assertThat(isolated.rebalancer.overview().readFailure()).isEqualTo("no answer");

        isolated.cannotReadLeases = false;
        world.rounds(World.INTERVAL);
        assertThat(isolated.rebalancer.overview().free()).isZero();
        assertThat(isolated.rebalancer.overview().readFailure()).isNull();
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
}
