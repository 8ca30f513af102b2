package io.leasehold.internal.partition;

import static io.leasehold.internal.partition.RebalancerTest.ENOUGH;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.QuietLog;
import io.leasehold.internal.partition.World.Mode;
import io.leasehold.internal.partition.member.MemberState;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** With another number of partitions, one partition means different work, so such instances never work at the same time. */
@ExtendWith(QuietLog.class)
@Tag("slow")
class PartitionCountTest {

    @Test
    void anInstanceWithAnotherCountWaitsAndSaysWhyUntilTheOthersHaveStopped() {
        update(8, 16, world -> world.join(1));
        update(16, 8, world -> world.join(1));
    }

    @Test
    void theCountOfAReleaseThatDoesNotStoreItFollowsFromItsAssignments() {
        update(8, 16, World::joinOld);
        update(16, 8, World::joinOld);
    }

    private static void update(int before, int after, Function<World, SimulatedInstance> join) {
        for (int seed = 0; seed < 5; seed++) {
            World world = new World(Choices.random(seed, 0), before, Mode.UPGRADE);
            world.oldStoresCount = false;
            List<SimulatedInstance> old = List.of(join.apply(world), join.apply(world));
            world.rounds(ENOUGH);

            world.partitions = after;
            world.independent = true;
            for (int left = 2; left > 0; left--) {
                SimulatedInstance waiting = world.join(1);
                world.rounds(ENOUGH);
                assertThat(waiting.attempts).isZero();
                assertThatThrownBy(waiting.rebalancer::poll)
                        .hasMessageContaining("configured with " + before + " partitions, and this one with " + after);
                assertThat(old.get(2 - left).held()).hasSize(before / left);
                old.get(2 - left).close();
            }
            world.rounds(ENOUGH);

            assertThat(world.shares()).containsExactly(after / 2, after / 2);
        }
    }

    @Test
    void anInstanceThatWaitsBeginsNothingInALeaseThatItHasTakenOver() {
        World world = RebalancerTest.world(8, 2);
        world.partitions = 16;
        world.independent = true;
        SimulatedInstance waiting = world.join(1);
        world.rounds(ENOUGH);

        world.instances.get(0).frozen = true;
        world.instances.get(1).close();
        world.rounds(ENOUGH);

        assertThat(waiting.terms).hasSize(1);
        assertThat(waiting.attempts).isZero();
    }

    @Test
    void checkpointsOfAnotherCountAreLeftToInstancesWithThatCount() {
        for (Function<World, SimulatedInstance> join :
                List.<Function<World, SimulatedInstance>>of(world -> world.join(1), World::joinOld)) {
            for (int after : List.of(4, 16)) {
                World world = new World(Choices.random(0, 0), 8, Mode.UPGRADE);
                world.oldStoresCount = false;
                SimulatedInstance old = join.apply(world);
                world.rounds(ENOUGH);
                old.close();

                assertRefused(world, joinWith(world, after));
            }
        }
    }

    @Test
    void theFirstCheckpointsMayAppearDuringTheUpdate() {
        World world = new World(Choices.random(0, 0), 8, Mode.UPGRADE);
        SimulatedInstance old = world.join(1);
        old.isIdle = true;
        world.rounds(ENOUGH);
        SimulatedInstance waiting = joinWith(world, 16);

        old.isIdle = false;
        world.rounds(ENOUGH);
        old.close();
        world.rounds(ENOUGH);

        assertRefused(world, waiting);
    }

    private static SimulatedInstance joinWith(World world, int count) {
        world.partitions = count;
        SimulatedInstance joined = world.join(1);
        world.rounds(ENOUGH);
        return joined;
    }

    private static void assertRefused(World world, SimulatedInstance refused) {
        assertThat(refused.attempts).isZero();
        assertThat(refused.terms).isEmpty();
        assertThatThrownBy(refused.rebalancer::poll).hasMessageContaining("written for 8 partitions");

        assertThat(joinWith(world, 8).held()).hasSize(8);
    }

    @Test
    void aDeclarationCountsOnlyForTheCountThatItNames() {
        assertThat(MemberState.parse(Map.of("partitions", "8", "independent", "8"))
                        .independent())
                .isTrue();
        assertThat(MemberState.parse(Map.of("partitions", "4", "independent", "8"))
                        .independent())
                .isFalse();
    }

    @Test
    void aCountThatThePreviousHolderHasWrittenIsNotBelieved() {
        MemberState state =
                MemberState.parse(Map.of("member", "1 old", "partitions", "16", "offer", "new\n3 main records 16\n"));

        assertThat(state.count()).isZero();
        assertThat(state.offer()).isNull();
    }
}
