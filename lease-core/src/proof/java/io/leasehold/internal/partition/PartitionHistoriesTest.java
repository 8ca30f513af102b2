package io.leasehold.internal.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.QuietLog;
import io.leasehold.SearchDepth;
import io.leasehold.internal.partition.HistorySearch.Beginning;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What {@link HistorySearchTest} does, for longer, and then random histories with more disturbances. */
@ExtendWith(QuietLog.class)
@Tag("search")
@Tag("full")
class PartitionHistoriesTest {
    private static final int ROUNDS = Integer.getInteger("leasehold.partitions.rounds", SearchDepth.of(2, 5));
    private static final int DISTURBANCES = Integer.getInteger("leasehold.partitions.disturbances", 2);
    private static final int RANDOM = Integer.getInteger("leasehold.partitions.random", SearchDepth.of(250, 30_000));
    private static final int RANDOM_ROUNDS = 12;

    @ParameterizedTest
    @EnumSource
    void noHistoryGivesAPartitionTwoWorkersOrLosesACommit(Beginning beginning) {
        int histories = new HistorySearch(beginning, ROUNDS, DISTURBANCES).all();
        assertThat(histories).as("histories of the exhaustive search").isGreaterThan(10 * ROUNDS * DISTURBANCES);
        new HistorySearch(beginning, RANDOM_ROUNDS, Integer.MAX_VALUE).some(RANDOM);
        System.out.println("Partitions, " + beginning + ": " + histories + " histories with up to " + DISTURBANCES
                + " disturbances, and " + RANDOM + " random ones");
    }
}
