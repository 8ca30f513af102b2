package io.leasehold.spring.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.mutants.MutantSource;
import java.io.IOException;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Only the full run simulates the mutants. This lets the gate notice that one has lost its place in the source. */
@NullMarked
class MutantEditsTest {
    @ParameterizedTest
    @EnumSource
    void eachMutantCompiles(Mutant mutant, @TempDir Path output) throws IOException {
        String changed = "io/leasehold/" + mutant.edit.file().replace(".java", ".class");

        try (URLClassLoader loader = MutantSource.load(List.of(mutant.edit), output, Mutant.class)) {
            assertThat(loader.findResource(changed)).isNotNull();
        }
    }
}
