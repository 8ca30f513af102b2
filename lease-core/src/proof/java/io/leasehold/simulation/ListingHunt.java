package io.leasehold.simulation;

import io.leasehold.Hunt;
import io.leasehold.simulation.SimulationChecks.Violation;
import java.util.Optional;
import java.util.stream.LongStream;

/** Looks for one kind of violation in a {@link ListingHistory}. A counterexample is a seed. */
public final class ListingHunt implements Hunt {
    private static final int SEEDS = 100_000;

    private final String symptom;

    /** Only a violation whose text contains the symptom counts. */
    public ListingHunt(String symptom) {
        this.symptom = symptom;
    }

    @Override
    public Optional<String> search() {
        return LongStream.rangeClosed(1, SEEDS)
                .mapToObj(String::valueOf)
                .filter(seed -> replay(seed).isPresent())
                .findFirst();
    }

    @Override
    public Optional<String> replay(String seed) {
        try (SimulatedTasks tasks = new SimulatedTasks()) {
            return new ListingHistory(Long.parseLong(seed), tasks)
                    .run()
                    .map(Violation::toString)
                    .filter(text -> text.contains(symptom));
        }
    }
}
