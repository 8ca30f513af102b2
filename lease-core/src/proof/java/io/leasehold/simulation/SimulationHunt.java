package io.leasehold.simulation;

import io.leasehold.Hunt;
import io.leasehold.mutants.Mutant.Stores;
import io.leasehold.simulation.SimulationChecks.Rule;
import io.leasehold.simulation.SimulationChecks.Violation;
import java.util.Optional;
import java.util.stream.LongStream;

/** Looks for the violation of one rule in random histories. A counterexample is a seed. */
public final class SimulationHunt implements Hunt {
    /** Only about one seed in 40,000 kills the hardest mutants, and a change of the code can give every seed a new history. */
    private static final int SEEDS = 500_000;

    private final Stores stores;
    private final Rule rule;

    public SimulationHunt(String stores, String rule) {
        this.stores = Stores.valueOf(stores);
        this.rule = Rule.valueOf(rule);
    }

    @Override
    public Optional<String> search() {
        try (SimulatedTasks tasks = new SimulatedTasks()) {
            return LongStream.rangeClosed(1, SEEDS)
                    .filter(seed -> run(seed, tasks).isPresent())
                    .mapToObj(String::valueOf)
                    .findFirst();
        }
    }

    @Override
    public Optional<String> replay(String seed) {
        try (SimulatedTasks tasks = new SimulatedTasks()) {
            return run(Long.parseLong(seed), tasks).map(Violation::toString);
        }
    }

    private Optional<Violation> run(long seed, SimulatedTasks tasks) {
        return Optional.ofNullable(new Simulation(seed, stores.records(), tasks, new SimulationFigures()).run())
                .filter(violation -> violation.rule() == rule);
    }
}
