package io.leasehold.partition;

import io.leasehold.Hunt;
import io.leasehold.internal.InFlightTest;
import io.leasehold.partition.HistorySearch.Beginning;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/** Looks for a violation of the partitions' rules, cheapest trials first. A counterexample is the name of a trial. */
public final class PartitionHunt implements Hunt {
    private interface Trial {
        void run() throws InterruptedException;
    }

    private final Map<String, Trial> trials = new LinkedHashMap<>();

    public PartitionHunt() {
        addSeeds(6, 0, 50);

        for (boolean adds : new boolean[] {true, false}) {
            trials.put(
                    "PendingAssignmentsTest, " + (adds ? "add" : "settle"),
                    () -> new PendingAssignmentsTest().addingAndSettlingWaitForEarlierCommitsAndBlockNoLaterOne(adds));
        }
        trials.put("InFlightTest", () -> new InFlightTest().closingWaitsForWhatIsInsideAndLetsNothingElseIn());
        trials.put(
                "ElectedMemberLeaseTest",
                () -> new ElectedMemberLeaseTest().aStateIsNotReadWhileAnotherInstanceOpensIt());
        for (Beginning beginning : Beginning.values()) {
            trials.put(beginning + ", one disturbance", () -> new HistorySearch(beginning, 3, 1).all());
        }
        addSeeds(6, 50, 2_000);

        for (int i = 0; i < 300; i++) {
            int seed = i;
            trials.put("RebalancerTest, seed " + seed, () -> RebalancerTest.runLongHistory(seed));
        }
        addSeeds(25, 0, 8_000);
    }

    private void addSeeds(int rounds, int from, int to) {
        for (int i = from; i < to; i++) {
            int seed = i;
            for (Beginning beginning : Beginning.values()) {
                trials.put(
                        beginning + ", " + rounds + " rounds, seed " + seed,
                        () -> new HistorySearch(beginning, rounds, Integer.MAX_VALUE).one(seed));
            }
        }
    }

    @Override
    public Optional<String> search() {
        return trials.keySet().stream().filter(name -> replay(name).isPresent()).findFirst();
    }

    @Override
    public Optional<String> replay(String name) {
        try {
            trials.getOrDefault(name, () -> {}).run();
            return Optional.empty();
        } catch (AssertionError e) {
            return Optional.of(String.valueOf(e.getMessage()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }
}
