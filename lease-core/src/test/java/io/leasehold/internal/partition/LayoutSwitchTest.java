package io.leasehold.internal.partition;

import static io.leasehold.internal.partition.RebalancerTest.ENOUGH;
import static io.leasehold.internal.partition.RebalancerTest.world;
import static io.leasehold.partition.PartitionInternals.owned;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.QuietLog;
import io.leasehold.internal.partition.World.Mode;
import io.leasehold.partition.Partition;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The switch to partition records. The referee refuses a second worker, a repeated epoch and an old checkpoint. */
@ExtendWith(QuietLog.class)
@Tag("slow")
class LayoutSwitchTest {
    private final World world = world(8, 0, Mode.UPGRADE);

    private void startOldAndNew() {
        world.joinOld();
        world.rounds(2);
        world.join(1);
        world.rounds(ENOUGH);
    }

    private void upgrade() {
        startOldAndNew();
        world.stopOldInstances();
        world.rounds(ENOUGH);
    }

    @Test
    void oldAndNewInstancesShareThePartitionsWithoutRecords() {
        startOldAndNew();
        world.joinOld();
        world.join(1);
        world.rounds(ENOUGH);

        assertThat(world.shares()).containsExactly(2, 2, 2, 2);
        assertThat(world.usesRecords()).isFalse();
    }

    @Test
    void allCheckpointsMoveToRecordsWhenTheLastOldInstanceHasStopped() {
        upgrade();

        assertThat(world.shares()).containsExactly(8);
        for (int partition = 0; partition < 8; partition++) {
            assertThat(world.record(partition).entries()).containsKey("partition." + partition + ".done");
        }
        assertThat(world.instances.get(0).terms.get(0).row.entries().keySet())
                .noneMatch(key -> key.startsWith("partition."));
    }

    @Test
    void anOldInstanceThatComesLateBeginsNothingAndGetsNothing() {
        upgrade();

        SimulatedInstance late = world.joinOld();
        world.join(1);
        world.rounds(ENOUGH);

        assertThat(late.attempts).isZero();
        assertThat(world.shares()).containsExactly(0, 4, 4);
    }

    @Test
    void anInstanceWhoseStoreHasNoRecordsGetsNothingAfterTheSwitch() {
        upgrade();

        SimulatedInstance other = world.join(1);
        other.lacksRecords = true;
        world.rounds(ENOUGH);

        assertThat(other.terms).hasSize(1);
        assertThat(world.shares()).containsExactly(0, 8);
    }

    @Test
    void workThatRunsOnOtherInstancesMovesToRecordsToo() {
        startOldAndNew();
        world.join(1);
        world.rounds(ENOUGH);

        world.stopOldInstances();
        world.rounds(ENOUGH);

        assertThat(world.instances.stream().flatMap(instance -> instance.partitions().stream()))
                .hasSize(8)
                .allMatch(partition -> owned(partition).record() != null);
    }

    @Test
    void thePartitionsOfALeaseThatALateOldInstanceHasTakenCountAsFree() {
        upgrade();
        SimulatedInstance first = world.instances.get(0);
        SimulatedInstance second = world.join(1);
        world.rounds(ENOUGH);
        SimulatedInstance late = world.joinOld();
        world.rounds(2);

        first.frozen = true;
        second.close();
        world.round();
        first.frozen = false;
        world.rounds(ENOUGH);
        assertThat(first.rebalancer.overview().free()).isEqualTo(4);
        late.close();
        world.rounds(ENOUGH);

        assertThat(late.attempts).isZero();
        assertThat(first.held()).hasSize(8);
    }

    @Test
    void anOldInstanceThatIsAloneAfterTheSwitchBeginsNothing() {
        upgrade();
        world.instances.get(0).close();

        SimulatedInstance late = world.joinOld();
        world.rounds(ENOUGH);

        assertThat(late.attempts).isZero();
    }

    @Test
    void theSwitchWaitsForAnInstanceThatPostponesIt() {
        world.postponesRecords = true;
        upgrade();
        world.postponesRecords = false;
        world.join(1);
        world.rounds(ENOUGH);

        world.joinOld();
        world.rounds(ENOUGH);
        List.copyOf(world.instances.subList(0, 2)).forEach(SimulatedInstance::close);
        world.rounds(ENOUGH);

        assertThat(world.usesRecords()).isFalse();
        assertThat(world.shares()).containsExactly(8);
    }

    @Test
    void postponingHasNoEffectAfterTheSwitch() {
        upgrade();

        world.postponesRecords = true;
        world.join(1);
        world.rounds(ENOUGH);

        assertThat(world.shares()).containsExactly(4, 4);
    }

    /** The instance crashes before it has noted that the record exists. */
    @Test
    void checkpointsAreCopiedOnlyOnceEvenIfTheWorkRemovesThemAll() {
        startOldAndNew();
        SimulatedInstance first = world.instances.get(1);
        world.stopOldInstances();
        world.roundsUntil("copied", ENOUGH, world::usesRecords);
        Partition partition = first.partitions().stream()
                .filter(each -> owned(each).record() != null)
                .findFirst()
                .orElseThrow();
        partition.state().commit(Map.of(), partition.state().entries().keySet());
        world.referee.forgetCheckpoints(partition.number());
        first.crash();

        SimulatedInstance next = world.join(1);
        next.isIdle = true;
        world.rounds(ENOUGH);

        assertThat(next.rebalancer.checkpoints(partition.number())).isEmpty();
    }
}
