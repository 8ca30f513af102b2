package io.leasehold.mutants;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.argumentSet;
import static org.junit.platform.commons.support.ReflectionSupport.invokeMethod;

import io.leasehold.internal.election.UnverifiedRenewalTest;
import io.leasehold.mutants.MutantSource.Edit;
import java.io.IOException;
import java.lang.reflect.Method;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.platform.commons.support.ReflectionSupport;

/** Removes each rule for unverified renewals from the source. Its test in {@link UnverifiedRenewalTest} then has to fail. */
class RenewalMutantsTest {
    private static final String LEADER = "internal/election/Leader.java";
    private static final String STORE = "file/FileLeaseStore.java";
    private static final String DEADLINE_CHECK = "if (!term.isHeld()) { renewal.note";

    @TempDir
    Path output;

    private static Arguments mutant(String test, String file, String shipped, String changed) {
        return argumentSet(test, test, new Edit(file, shipped, changed));
    }

    static List<Arguments> mutants() {
        return List.of(
                mutant(
                        "rule1AReadErrorNeverConfirms",
                        "store/PreparedWrite.java",
                        "finding == Finding.UNREADABLE",
                        "false"),
                mutant(
                        "rule2AReadThatFailsPastTheTtlEndsTheTermWithoutAPause",
                        LEADER,
                        DEADLINE_CHECK,
                        "if (verifyRead && !term.isHeld()) { renewal.note"),
                mutant(
                        "rule2AReadPastTheTtlIsNotFollowedByARelease",
                        LEADER,
                        "read != null && term.untilDeadlineNs() <= 0",
                        "false"),
                mutant("rule3AFailedReadIsRepeatedAfterAPause", LEADER, "+ candidate.retryDelayNs();", ";"),
                mutant(
                        "rule3AVerifyReadThatFailsPastTheTtlEndsTheTerm",
                        LEADER,
                        DEADLINE_CHECK,
                        "if (!verifyRead && !term.isHeld()) { renewal.note"),
                mutant(
                        "rule4TwoFailedReadsWithinTheTtlStillRenewWarnAndCount",
                        LEADER,
                        "!verifyRead && isInconclusive(read)",
                        "isInconclusive(read)"),
                mutant(
                        "rule4TheLeaderRenewsEvenIfEveryReadFails",
                        STORE,
                        "return prepared(expected, OwnTermRead.unreadable(e), identity);",
                        "throw failure(\"was not written\", e);"),
                mutant("rule4NeverWritesIntoAnotherDirectory", STORE, "identity != knownIdentity", "false"),
                mutant(
                        "rule5ALeaderThatCannotReadLeavesItsSuccessorAlone",
                        LEADER,
                        DEADLINE_CHECK,
                        "if (!term.isHeld()) { read.write(nextRecord(begun)); renewal.note"),
                mutant(
                        "rule6ALeaderFrozenPastTheTtlStepsDownInItsFirstStep",
                        LEADER,
                        "if (!term.isHeld()) { return endWithoutRelease(); }",
                        ""),
                mutant(
                        "rule7AVerifyReadAfterAFailedReadShowsAHigherEpoch",
                        "file/OwnTermRead.java",
                        "> own.epoch()",
                        "< 0"),
                mutant(
                        "rule7AVerifyReadAfterAnEmptyReadShowsAnotherClaim",
                        LEADER,
                        "|| read.finding() == Finding.NONE",
                        ""),
                mutant(
                        "rule8AStandbyThatCannotReadNeverGuesses",
                        STORE,
                        "byte[] contents = directory.read(highest, FILE_LIMIT);",
                        "byte[] contents = {}; try { contents = directory.read(highest, FILE_LIMIT); } catch (IOException e) {}"));
    }

    @ParameterizedTest
    @MethodSource("mutants")
    void theTestOfARuleFailsWithoutIt(String name, Edit edit) throws Exception {
        try (URLClassLoader loader = MutantSource.load(List.of(edit), output)) {
            Class<?> type = loader.loadClass(UnverifiedRenewalTest.class.getName());
            Object instance = ReflectionSupport.newInstance(type);
            invokeMethod(type.getDeclaredMethod("lead", Path.class), instance, output);
            Method test = type.getDeclaredMethod(name);
            assertThatThrownBy(() -> invokeMethod(test, instance)).isInstanceOf(AssertionError.class);
        }
    }

    @Test
    void theTestOfRule8FailsWithoutTheParagraphOnTheCap() throws IOException {
        String mutant = Files.readString(Path.of("src/main/java/io/leasehold/package-info.java"))
                .replaceFirst("(?s)<p>That preference.*?<p>", "<p>");
        assertThatThrownBy(() -> UnverifiedRenewalTest.assertExplainsTheCap(mutant))
                .isInstanceOf(AssertionError.class);
    }
}
