package io.leasehold.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.QuietLog;
import io.leasehold.SearchDepth;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Runs {@link ListingHistory}. {@code -Dleasehold.listing.runs} sets the number of seeds. */
@ExtendWith(QuietLog.class)
@Tag("search")
class ListingSearchTest {
    private static final int RUNS = Integer.getInteger("leasehold.listing.runs", SearchDepth.of(1_000, 100_000));

    @Test
    void noCommitIsLostIfListingsOmitChangedEntries() {
        try (SimulatedTasks tasks = new SimulatedTasks()) {
            for (int seed = 1; seed <= RUNS; seed++) {
                ListingHistory history = new ListingHistory(seed, tasks);
                assertThat(history.run()).as("seed %d", seed).isEmpty();
                assertThat(history.commits()).isGreaterThan(2);
            }
        }
    }
}
