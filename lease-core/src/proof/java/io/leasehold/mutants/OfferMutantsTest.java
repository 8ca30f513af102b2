package io.leasehold.mutants;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.argumentSet;
import static org.junit.platform.commons.support.ReflectionSupport.invokeMethod;

import io.leasehold.mutants.MutantSource.Edit;
import java.lang.reflect.Method;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.platform.commons.support.ReflectionSupport;

/** Removes each rule for offers from the source. Its test in {@code OfferTest} then has to fail. */
class OfferMutantsTest {
    private static final String LEADER = "internal/election/Leader.java";

    @TempDir
    Path output;

    private static Arguments mutant(String test, String file, String shipped, String changed) {
        return argumentSet(test, test, new Edit(file, shipped, changed));
    }

    static List<Arguments> mutants() {
        return List.of(
                mutant(
                        "aLoneLeaderTakesItsOfferBackAfterTwoRenewIntervals",
                        LEADER,
                        "TermEnded.OFFER",
                        "TermEnded.YIELD"),
                mutant("aStandbyThatOnlyPollsGetsAnOfferedLease", LEADER, "TermEnded.OFFER", "TermEnded.CONTEND"),
                mutant(
                        "aStandbyThatLetsOthersGoFirstGetsAnOfferedLease",
                        "internal/election/Standby.java",
                        "memory.usesHeadStarts()",
                        "false"));
    }

    @ParameterizedTest
    @MethodSource("mutants")
    void theTestOfARuleFailsWithoutIt(String name, Edit edit) throws Exception {
        try (URLClassLoader loader = MutantSource.load(List.of(edit), output)) {
            Class<?> type = loader.loadClass("io.leasehold.internal.election.OfferTest");
            Object instance = ReflectionSupport.newInstance(type);
            Method test = type.getDeclaredMethod(name);
            assertThatThrownBy(() -> invokeMethod(test, instance)).isInstanceOf(AssertionError.class);
        }
    }
}
