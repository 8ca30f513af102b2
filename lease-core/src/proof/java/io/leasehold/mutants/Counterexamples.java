package io.leasehold.mutants;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Hunt;
import io.leasehold.mutants.MutantSource.Edit;
import java.io.IOException;
import java.io.Reader;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Properties;

/** Kills a mutant with its stored counterexample. If that misses, searches for another one and prints the line to store. */
final class Counterexamples {
    private static final Path FILE = Path.of("src", "proof", "resources", "counterexamples.properties");

    private Counterexamples() {}

    /**
     * Requires a counterexample that the mutant fails and the shipped code passes.
     *
     * @param arguments of the hunt's only constructor
     */
    static void requireKilled(
            String name, List<Edit> edits, Path output, Class<? extends Hunt> type, String... arguments)
            throws IOException, ReflectiveOperationException {
        try (URLClassLoader loader = MutantSource.load(edits, output)) {
            Hunt mutant = create(loader.loadClass(type.getName()), arguments);
            String counterexample = stored().getProperty(name, "");
            Optional<String> violation = counterexample.isEmpty() ? Optional.empty() : mutant.replay(counterexample);
            if (violation.isEmpty()) {
                counterexample = mutant.search().orElseThrow(() -> new AssertionError(name + " survives the search"));
                System.out.println("Replay missed. Store this line in " + FILE + ":\n" + name + "=" + counterexample);
                violation = mutant.replay(counterexample);
            }
            assertThat(violation).as("%s with %s", name, counterexample).isPresent();
            assertThat(create(type, arguments).replay(counterexample))
                    .as("the shipped code with %s", counterexample)
                    .isEmpty();
            System.out.println("Mutant " + name + ": "
                    + violation.get().strip().lines().findFirst().orElse(""));
        }
    }

    private static Hunt create(Class<?> type, Object[] arguments) throws ReflectiveOperationException {
        return (Hunt) type.getConstructors()[0].newInstance(arguments);
    }

    private static Properties stored() throws IOException {
        Properties stored = new Properties();
        try (Reader reader = Files.newBufferedReader(FILE)) {
            stored.load(reader);
        }
        return stored;
    }
}
