package io.leasehold.internal.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.QuietLog;
import io.leasehold.internal.partition.HistorySearch.Beginning;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** {@code -Dleasehold.partitions.choices} repeats one history, as a violation prints it. */
@ExtendWith(QuietLog.class)
@Tag("search")
class HistorySearchTest {
    @ParameterizedTest
    @EnumSource
    void noHistoryGivesAPartitionTwoWorkersOrLosesACommit(Beginning beginning) {
        String choices = System.getProperty("leasehold.partitions.choices");
        if (choices != null) {
            HistorySearch.repeat(choices);
            return;
        }
        int histories = new HistorySearch(beginning, 5, 1).all();
        // PartitionHistoriesTest covers two disturbances after the longest beginning.
        if (beginning != Beginning.A_PARTITION_IS_ABOUT_TO_COME_BACK) {
            histories += new HistorySearch(beginning, 1, 2).all();
        }
        System.out.println("Partitions, " + beginning + ": " + histories + " histories");
        assertThat(histories).isGreaterThan(200);
    }
}
