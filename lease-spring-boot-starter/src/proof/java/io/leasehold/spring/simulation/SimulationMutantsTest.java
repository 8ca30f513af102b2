package io.leasehold.spring.simulation;

import io.leasehold.LeaderLease;
import io.leasehold.mutants.MutantSource;
import io.leasehold.spring.LeaderOnly;
import java.lang.reflect.Method;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.platform.commons.support.ReflectionSupport;

/** Shows that the simulation notices when a rule is missing. */
@Tag("search")
@EnabledOnOs(value = OS.LINUX, disabledReason = "Only Linux shows whether all threads are asleep")
@Tag("full")
class SimulationMutantsTest {
    private static final int SEEDS = 30;

    @ParameterizedTest
    @EnumSource
    void aSeedFailsWithoutTheRuleAndPassesWithIt(Mutant mutant, @TempDir Path output) throws Exception {
        Simulation.check(withSeed(mutant, findSeedWithout(mutant, output)));
    }

    private static long findSeedWithout(Mutant mutant, Path output) throws Exception {
        Thread thread = Thread.currentThread();
        ClassLoader before = thread.getContextClassLoader();
        try (URLClassLoader loader =
                MutantSource.load(List.of(mutant.edit), output, Mutant.class, LeaderOnly.class, LeaderLease.class)) {
            thread.setContextClassLoader(loader);
            Method search =
                    loader.loadClass(SimulationMutantsTest.class.getName()).getDeclaredMethod("findSeed", String.class);
            return (Long) Objects.requireNonNull(ReflectionSupport.invokeMethod(search, null, mutant.name()));
        } finally {
            thread.setContextClassLoader(before);
        }
    }

    /** Runs in the class loader of the changed code. */
    static long findSeed(String name) {
        Mutant mutant = Mutant.valueOf(name);
        long first = mutant.scenario.seed();
        for (long seed = first; seed < first + SEEDS; seed++) {
            if (Simulation.run(withSeed(mutant, seed)).violations.stream()
                    .anyMatch(broken -> broken.startsWith(mutant.promise))) {
                return seed;
            }
        }
        throw new AssertionError("No seed has shown " + name);
    }

    private static Scenario withSeed(Mutant mutant, long seed) {
        return new Scenario(seed, mutant.scenario.platform(), mutant.scenario.choices());
    }
}
