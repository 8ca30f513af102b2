package io.leasehold.mutants;

import io.leasehold.QuietLog;
import io.leasehold.internal.partition.PartitionHunt;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The rules of the partitions, each taken out: the search, the random histories or a test of the rule notices it. */
@ExtendWith(QuietLog.class)
@Tag("search")
@Tag("full")
class PartitionMutantsTest {
    @TempDir
    Path output;

    static Stream<PartitionMutant> mutants() {
        return Stream.of(
                        PartitionSafetyMutants.ownership(),
                        PartitionSafetyMutants.lostData(),
                        PartitionSafetyMutants.upgrade(),
                        PartitionProgressMutants.progress())
                .flatMap(List::stream);
    }

    @ParameterizedTest
    @MethodSource("mutants")
    void aRuleTakenOutIsMissed(PartitionMutant mutant) throws Exception {
        Counterexamples.requireKilled(mutant.name(), List.of(mutant.edit()), output, PartitionHunt.class);
    }
}
