package io.leasehold.partition;

import org.junit.jupiter.api.Tag;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.QuietLog;
import io.leasehold.partition.SpreadSearch.Beginning;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** {@code -Dleasehold.partitions.choices} repeats one history, as a violation prints it. */
@ExtendWith(QuietLog.class)
@Tag("search")
class SpreadSearchTest {
    @ParameterizedTest
    @EnumSource
    void noHistoryGivesAPartitionTwoWorkersOrLosesACommit(Beginning beginning) {
        String choices = System.getProperty("leasehold.partitions.choices");
        if (choices != null) {
            SpreadSearch.repeat(choices);
            return;
        }
        int histories = new SpreadSearch(beginning, 5, 1).all() + new SpreadSearch(beginning, 1, 2).all();
        assertThat(histories).isGreaterThan(200);
    }
}
