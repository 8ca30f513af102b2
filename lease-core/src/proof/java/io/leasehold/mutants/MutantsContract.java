package io.leasehold.mutants;

import io.leasehold.QuietLog;
import io.leasehold.explorer.ExplorerHunt;
import io.leasehold.simulation.SimulationHunt;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The checks can fail: of the shipped code with one rule taken out of its source, the explorer or the simulation finds the
 * violation that the rule prevents. See {@link Counterexamples}.
 */
@ExtendWith(QuietLog.class)
@Tag("search")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("full")
abstract class MutantsContract {
    @TempDir
    Path output;

    private final List<Mutant> mutants;

    MutantsContract(List<Mutant> mutants) {
        this.mutants = mutants;
    }

    List<Mutant> mutants() {
        return mutants;
    }

    @ParameterizedTest
    @MethodSource("mutants")
    void aRuleTakenOutIsMissed(Mutant mutant) throws Exception {
        String world = mutant.world();
        Counterexamples.requireKilled(
                mutant.name(),
                mutant.edits(),
                output,
                world == null ? SimulationHunt.class : ExplorerHunt.class,
                world == null ? mutant.stores().name() : world,
                mutant.broken().name());
    }
}
