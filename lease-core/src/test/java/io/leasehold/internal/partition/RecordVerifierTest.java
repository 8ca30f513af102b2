package io.leasehold.internal.partition;

import static io.leasehold.internal.partition.RebalancerTest.world;
import static io.leasehold.partition.PartitionInternals.owned;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.file.LogCapture;
import io.leasehold.partition.Partitions;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** While a deleted record can't be restored, its checkpoints exist only in memory, so the operator is warned. */
class RecordVerifierTest {
    private static final int COUNT = 3;

    /** Enough rounds to check each record several times. */
    private static final int SEVERAL_PASSES = 3 * COUNT * World.INTERVAL;

    private final World world = world(COUNT, 1);

    @AutoClose
    private final LogCapture log = new LogCapture(Partitions.class);

    @BeforeEach
    void stopCommitting() {
        world.instances.get(0).isIdle = true;
    }

    private void deleteAndRefuseWrites(int partition) {
        world.record(partition).delete();
        world.record(partition).refuses = entries -> true;
    }

    private List<String> warnings() {
        return log.warnings().stream()
                .filter(line -> line.contains("restoring the records has failed"))
                .toList();
    }

    @Test
    void failuresOfAllRecordsAreOneWarning() {
        List.of(0, 1, 2).forEach(this::deleteAndRefuseWrites);
        world.rounds(SEVERAL_PASSES);

        assertThat(warnings()).hasSize(1);
    }

    @Test
    void eachIncidentIsOneWarningAlthoughTheOtherRecordsAreIntact() {
        deleteAndRefuseWrites(1);
        world.rounds(SEVERAL_PASSES);
        assertThat(warnings()).singleElement().asString().contains("partition 1");

        world.record(1).refuses = entries -> false;
        world.rounds(SEVERAL_PASSES);
        assertThat(world.record(1).entries()).containsKey("partition.1.done");

        deleteAndRefuseWrites(2);
        world.rounds(SEVERAL_PASSES);
        assertThat(warnings()).hasSize(2);
    }

    @Test
    void aRecordThatIsRestoredCausesNoWarning() {
        world.record(1).delete();
        world.rounds(SEVERAL_PASSES);

        assertThat(world.record(1).entries()).containsKey("partition.1.done");
        assertThat(warnings()).isEmpty();
    }

    @Test
    void aWriteThatFailsWhileTheWorkStopsCausesNoWarning() {
        world.record(1).delete();
        world.record(2).refuses = entries -> {
            world.record(2).refuses = later -> false;
            owned(world.instances.get(0).partitions().get(2)).stop();
            return true;
        };
        long epoch = world.instances.get(0).partitions().get(2).epoch();
        world.rounds(SEVERAL_PASSES);

        assertThat(world.instances.get(0).partitions().get(2).epoch()).isGreaterThan(epoch);
        assertThat(warnings()).isEmpty();
    }
}
