package io.leasehold.internal.partition;

import io.leasehold.QuietLog;
import io.leasehold.SearchDepth;
import io.leasehold.internal.partition.World.Mode;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Long seeded histories of up to five instances and twelve partitions. */
@ExtendWith(QuietLog.class)
@Tag("search")
class RandomHistoriesTest {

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
