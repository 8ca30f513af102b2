package io.leasehold.internal.partition;

import static io.leasehold.internal.partition.RebalancerTest.ENOUGH;
import static io.leasehold.internal.partition.RebalancerTest.world;
import static io.leasehold.partition.PartitionInternals.owned;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.leasehold.QuietLog;
import io.leasehold.internal.partition.World.Mode;
import io.leasehold.internal.partition.member.Assignment;
import io.leasehold.internal.partition.member.MemberState;
import io.leasehold.internal.partition.work.PartitionState;
import io.leasehold.internal.partition.work.Replacements;
import io.leasehold.partition.Partition;
import io.leasehold.partition.PartitionProblem;
import io.leasehold.partition.PartitionProblem.Kind;
import io.leasehold.state.StateRecord;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStoreException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Clean-ups and edits by hand. The referee refuses a second worker, a repeated epoch and an old checkpoint. */
@ExtendWith(QuietLog.class)
class LostDataTest {

    /** The first instance has member lease 0 and partition 0, and the second one has lease 1 and partition 1. */
    private static World pair(Mode mode) {
        World world = world(2, 1, mode);
        world.join(1);
        world.rounds(ENOUGH);
        assertThat(world.instances).extracting(SimulatedInstance::held).containsExactly(List.of(0), List.of(1));
        return world;
    }

    private static void stopAll(World world) {
        List.copyOf(world.instances).forEach(SimulatedInstance::close);
    }

    /** Leaves two instances at the member leases 2 and 3. */
    private static World withDeletedLeases(Mode mode) {
        World world = pair(mode);
        world.join(1);
        world.join(1);
        world.rounds(ENOUGH);
        world.instances.get(0).close();
        world.instances.get(0).close();
        world.rounds(ENOUGH);
        world.deleteReleasedLeases();
        assertThat(world.member(0).now).isNull();
        assertThat(world.member(1).now).isNull();
        return world;
    }

    @Test
    void anInstanceFindsTheOthersBeyondDeletedLeases() {
        World world = withDeletedLeases(Mode.SHARED);
        int before = world.begun;

        world.join(1);
        world.rounds(ENOUGH);

        assertThat(world.begun).isEqualTo(before);
        assertThat(world.instances.get(2).rebalancer.overview().instances()).hasSize(3);
    }

    @Test
    void aLeaseWhoseStateWasDeletedTakesNothingUntilAllStatesAreRead() {
        World world = withDeletedLeases(Mode.SHARED);
        int before = world.begun;

        SimulatedInstance late = world.join(1);
        late.cannotRead = member -> member >= 2;
        world.rounds(ENOUGH);

        assertThat(late.terms).isNotEmpty();
        assertThat(world.begun).isEqualTo(before);
    }

    @Test
    void aLeaseIsKeptUntilItsTransfersHaveBeenTaken() {
        World world = world(6, 3, Mode.SHARED);
        SimulatedInstance slow = world.instances.get(2);
        SimulatedRow lease = world.instances.get(1).terms.get(0).row;
        slow.frozen = true;

        world.instances.get(1).close();
        world.rounds(ENOUGH);
        assertThat(lease.holder)
                .as("the holder of the only copy of the checkpoints")
                .isNotNull();
        slow.frozen = false;
        world.rounds(ENOUGH);

        assertThat(lease.holder).isNull();
    }

    @Test
    void recordsOutliveAllMemberLeases() {
        World world = pair(Mode.RECORDS);
        stopAll(world);
        world.deleteReleasedLeases();

        SimulatedInstance next = world.join(1);
        world.rounds(World.TTL - 1);
        assertThat(next.held()).as("the previous worker may be alive for a ttl").isEmpty();
        assertThat(next.rebalancer.problems())
                .extracting(PartitionProblem::kind)
                .containsOnly(Kind.ASSIGNMENT_LOST);
        world.rounds(World.INTERVAL);

        assertThat(next.held()).hasSize(2);
        assertThat(next.rebalancer.problems()).isEmpty();
    }

    @Test
    void theOwnerOfAPartitionIsTakenOverThoughItsLeaseWasDeleted() {
        World world = world(3, 1);
        stopAll(world);
        world.member(0).edit(Map.of(MemberState.assignmentKey(2), "9 5 record 1"));

        world.join(1);
        world.rounds(ENOUGH);

        assertThat(world.shares()).containsExactly(3);
    }

    /** A write would fail the partition's open transaction at repeatable read. */
    @Test
    void aCommitDuringTheCheckOfARecordCausesNoFurtherWrite() {
        World world = world(1, 1, Mode.RECORDS);
        SimulatedInstance instance = world.instances.get(0);
        instance.isIdle = true;
        SimulatedRow record = world.record(0);
        long before = Objects.requireNonNull(record.now).sequence();
        record.duringRead = () -> instance.partitions().get(0).state().commit("position", "5");
        world.rounds(2 * World.INTERVAL);
        assertThat(Objects.requireNonNull(record.now).sequence()).isEqualTo(before + 1);
    }

    @Test
    void aTermWhoseStateIsDamagedTakesNothing() {
        World world = world(2, 1, Mode.SHARED);
        SimulatedInstance instance = world.instances.get(0);
        instance.partitions().forEach(partition -> owned(partition).stop());

        instance.terms.get(0).state().commitAlone(Map.of(MemberState.assignmentKey(5), "-"), Set.of());
        world.rounds(ENOUGH);

        assertThat(instance.held()).isEmpty();
        assertThatThrownBy(instance.rebalancer::poll).hasMessageContaining("can't be parsed");
    }

    @Test
    void anInstanceRemembersAnAssignmentThatWasDeleted() {
        World world = pair(Mode.RECORDS);
        SimulatedInstance first = world.instances.get(0);
        first.frozen = true;
        world.instances.get(1).close();
        world.member(1).delete();
        world.record(1).delete();
        first.terms.get(0).state().commitAlone(Map.of(), Set.of(MemberState.assignmentKey(1)));

        first.frozen = false;
        world.rounds(ENOUGH);

        assertThat(first.rebalancer.problems())
                .extracting(PartitionProblem::partition, PartitionProblem::kind)
                .containsExactly(tuple(1, Kind.CHECKPOINTS_LOST));
        world.referee.forgetCheckpoints(1);
        Replacements.Request request = first.rebalancer.replacements().submit(1, Map.of());
        world.rounds(2);
        assertThat(request.done()).isCompleted();
        assertThat(first.held()).hasSize(2);
    }

    @Test
    void aRunningInstanceBeginsNothingAfterAllLeasesAndRecordsWereLost() {
        World world = world(2, 1, Mode.RECORDS);
        SimulatedInstance instance = world.instances.get(0);
        instance.freeze();
        world.rounds(2 * World.TTL);
        world.member(0).delete();
        world.record(0).delete();
        world.record(1).delete();

        instance.thaw();
        world.rounds(2 * ENOUGH);

        assertThat(instance.held()).isEmpty();
        assertThat(instance.rebalancer.problems())
                .extracting(PartitionProblem::partition, PartitionProblem::kind)
                .containsExactly(tuple(0, Kind.CHECKPOINTS_LOST), tuple(1, Kind.CHECKPOINTS_LOST));
    }

    @Test
    void anAssignmentThatIsSetBackWaitsForTheWorkerOfTheLostOne() {
        World world = pair(Mode.SHARED);
        SimulatedInstance first = world.instances.get(0);
        SimulatedInstance second = world.instances.get(1);
        second.frozen = true;
        world.member(1).edit(Map.of(MemberState.assignmentKey(1), "0 0"));
        first.terms.get(0).state().commitAlone(Map.of(), Set.of(MemberState.assignmentKey(1)));
        world.referee.forgetCheckpoints(1);

        world.rounds(World.TTL - 1);
        assertThat(first.held()).doesNotContain(1);
        second.crash();
        world.rounds(ENOUGH);

        assertThat(first.held()).containsExactly(0, 1);
    }

    @Test
    void aMissingRecordStopsOnlyItsPartitionUntilItIsRestored() {
        World world = pair(Mode.RECORDS);
        stopAll(world);
        SimulatedRow record = world.record(1);
        StateRecord backup = record.now;
        record.delete();

        SimulatedInstance next = world.join(1);
        world.rounds(ENOUGH);
        assertThat(next.held()).containsExactly(0);
        assertThat(next.rebalancer.problems())
                .extracting(PartitionProblem::partition, PartitionProblem::kind)
                .containsExactly(tuple(1, Kind.CHECKPOINTS_LOST));
        record.now = backup;
        world.rounds(2 * ENOUGH);

        assertThat(next.held()).containsExactly(0, 1);
    }

    @Test
    void aReplacementThatFailsDoesNotAcceptTheLoss() {
        World world = world(1, 1);
        stopAll(world);
        world.record(0).delete();
        SimulatedInstance next = world.join(1);
        world.rounds(ENOUGH);

        world.record(0).refuses = entries -> !entries.isEmpty();
        Replacements.Request request = next.rebalancer.replacements().submit(0, Map.of());
        world.rounds(2);
        world.record(0).refuses = entries -> false;
        world.rounds(2 * ENOUGH);

        assertThat(request.done()).isCompletedExceptionally();
        assertThat(next.attempts).isZero();
        assertThat(next.rebalancer.problems())
                .extracting(PartitionProblem::kind)
                .containsExactly(Kind.CHECKPOINTS_LOST);
    }

    @Test
    void anEditOfARecordRestartsWorkThatCommitsNothing() {
        World world = world(1, 1);
        SimulatedInstance instance = world.instances.get(0);
        instance.isIdle = true;
        Partition before = instance.partitions().get(0);

        world.record(0).edit(Map.of("note", "by hand"));
        world.rounds(ENOUGH);

        assertThat(instance.partitions()).hasSize(1).doesNotContain(before);
        assertThat(world.record(0).entries()).containsKey("note");
    }

    @Test
    void deletedRecordsAreWrittenAgainWithinARenewIntervalEvenWithoutCommits() {
        World world = world(20, 1);
        world.instances.get(0).isIdle = true;

        for (int partition = 0; partition < 20; partition++) {
            world.record(partition).delete();
        }
        world.rounds(World.INTERVAL);

        for (int partition = 0; partition < 20; partition++) {
            assertThat(world.record(partition).entries()).containsKey("partition." + partition + ".done");
        }
    }

    @Test
    void aDeletedRecordIsWrittenAgainAfterATransactionHasFailed() {
        World world = world(100, 1);
        world.instances.get(0).isIdle = true;
        PartitionState state =
                owned(world.instances.get(0).partitions().get(99)).state();
        Connection transaction = (Connection) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Connection.class}, (proxy, method, arguments) -> null);

        world.record(99).delete();
        assertThatThrownBy(() -> state.join(transaction, Map.of(), Set.of())).isInstanceOf(StateStoreException.class);
        world.rounds(World.INTERVAL);

        assertThat(world.record(99).entries()).containsKey("partition.99.done");
    }

    @Test
    void workStopsIfAnotherEpochHasOpenedItsRecord() {
        World world = world(1, 1);
        Partition partition = world.instances.get(0).partitions().get(0);

        StateSession unused = world.record(0).store(() -> {}).open(50, "another", "test");
        world.round();
        assertThat(partition.isHeld()).isFalse();
        world.rounds(ENOUGH);

        assertThat(world.instances.get(0).partitions())
                .extracting(Partition::epoch)
                .containsExactly(51L);
    }

    @Test
    void workStopsIfAnotherInstanceHasALaterAssignment() {
        requireStop(assignment -> new Assignment(assignment.number() + 50, 0, assignment.layout(), 0));
    }

    @Test
    void workStopsIfAnotherInstanceHasTheSameAssignment() {
        requireStop(assignment -> new Assignment(assignment.number(), 0, assignment.layout(), 0));
    }

    private static void requireStop(UnaryOperator<Assignment> forge) {
        World world = pair(Mode.SHARED);
        String key = MemberState.assignmentKey(1);
        Assignment real = Assignment.parse(
                Objects.requireNonNull(world.member(1).entries().get(key)));
        world.instances.get(0).frozen = true;

        world.member(0).edit(Map.of(key, forge.apply(real).toString()));
        world.rounds(World.INTERVAL);

        assertThat(world.instances.get(1).held()).isEmpty();
    }
}
