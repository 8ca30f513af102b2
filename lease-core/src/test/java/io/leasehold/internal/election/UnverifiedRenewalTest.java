package io.leasehold.internal.election;

import static io.leasehold.file.FaultyFiles.calls;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.HookedLeaseStore;
import io.leasehold.LeaseSettings;
import io.leasehold.LeaseStatus.Phase;
import io.leasehold.ManualClock;
import io.leasehold.NeedsInodes;
import io.leasehold.RecordingObserver;
import io.leasehold.SurrenderReason;
import io.leasehold.file.FaultyFiles;
import io.leasehold.file.FaultyFiles.Call;
import io.leasehold.file.FaultyFiles.Fault;
import io.leasehold.file.FaultyFiles.Operation;
import io.leasehold.file.LogCapture;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.PreparedWrite;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Predicate;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The eight rules of "Files: unverified renewals" in docs/protocol.md, with faults in the operations of the real file store. {@code
 * RenewalMutantsTest} calls these tests by name.
 */
public class UnverifiedRenewalTest {
    private static final Duration TTL = Duration.ofSeconds(10);
    private static final Duration RENEW = Duration.ofSeconds(2);
    private static final Duration PAUSE = Duration.ofMillis(200);
    private static final Predicate<Call> OWN_READ = calls(Operation.READ, "term-1.json");
    private static final Predicate<Call> ANY_READ = calls(Operation.READ).or(calls(Operation.LIST));

    private final ManualClock clock = new ManualClock();
    private final FaultyFiles files = FaultyFiles.real();
    private final RecordingObserver observer = new RecordingObserver();
    private LeaseDirectory directory;
    private Contender leader;

    @BeforeEach
    void lead(@TempDir Path parent) {
        directory = new LeaseDirectory(parent.resolve("lease"));
        leader = contender("leader", files.leaseStore(directory.path));
        leader.pass(RENEW);
        leader.observers.add(observer);
        files.forgetCalls();
    }

    private Contender contender(String holder, LeaseStore store) {
        LeaseSettings settings = LeaseSettings.builder("orders")
                .ttl(TTL)
                .renewInterval(RENEW)
                .drainTimeout(Duration.ZERO)
                .retryDelay(PAUSE)
                .build();
        return new Contender(holder, settings, store, null, clock);
    }

    private void stepAfter(Duration time) {
        clock.advance(time);
        leader.election.step();
    }

    private void nextReadHangsForATtl() {
        files.before(OWN_READ, () -> clock.advance(TTL));
    }

    private void anotherClaims(long epoch) {
        directory.write(epoch, 0, "PT10S", "2026-01-01T00:00:30Z", false);
    }

    private void assertSteppedDownWithoutAWrite(SurrenderReason reason) {
        assertThat(files.calls()).allMatch(ANY_READ);
        assertThat(leader.election.phase()).isEqualTo(Phase.STANDBY);
        assertThat(leader.calls).containsExactly("acquired 1", "surrendered 1 " + reason);
        assertThat(observer.underWay).isZero();
    }

    private void assertRenewedUnverified() {
        assertThat(leader.isHeld()).isTrue();
        assertThat(directory.read(1)).contains("\"holder\":\"leader\"", "\"sequence\":2");
        assertThat(leader.status().sinceConfirmed()).isEqualTo(RENEW.plus(PAUSE));
        assertThat(leader.status().unverifiedRenews()).isOne();
        assertThat(observer.ended).containsExactly("RENEW 1 UNVERIFIED");
    }

    @Test
    void rule1AReadThatFindsTheOwnRecordOrNoneConfirms() {
        leader.pass(RENEW);
        assertThat(leader.status().sinceConfirmed()).isZero();
        directory.deleteEpochs();
        leader.pass(RENEW.plus(PAUSE));
        assertThat(leader.status().sinceConfirmed()).isZero();
        assertThat(observer.ended).containsExactly("RENEW 1 CONFIRMED", "RENEW 1 CONFIRMED");
    }

    @Test
    void rule1AReadErrorNeverConfirms() {
        files.inject(OWN_READ, Fault.FAILS);
        leader.pass(TTL.minusSeconds(1));
        assertThat(leader.status().sinceConfirmed()).isEqualTo(TTL.minusSeconds(1));
        leader.pass(Duration.ofSeconds(1));
        assertThat(leader.isHeld()).isFalse();
    }

    @Test
    void rule1DamagedContentsDoNotConfirm() {
        directory.write(1, "not json");
        leader.pass(RENEW.plus(PAUSE));
        assertRenewedUnverified();
    }

    @Test
    void rule1HoldsBehindAWrapperThatDoesNotForwardPrepare() {
        Contender wrapped =
                contender("wrapped", new HookedLeaseStore(files.leaseStore(directory.path.resolveSibling("other"))) {
                    @Override
                    public Optional<PreparedWrite> prepare(LeaseSnapshot expected, LeaseRecord own) {
                        return Optional.empty();
                    }
                });
        wrapped.pass(TTL);
        assertThat(wrapped.isHeld()).isTrue();
        files.inject(OWN_READ, Fault.FAILS);
        wrapped.pass(TTL);
        assertThat(wrapped.calls).containsExactly("acquired 1", "surrendered 1 EXPIRED");
    }

    @Test
    void rule2AReadThatFailsPastTheTtlEndsTheTermWithoutAPause() {
        files.inject(OWN_READ, Fault.FAILS);
        nextReadHangsForATtl();
        stepAfter(RENEW);
        assertSteppedDownWithoutAWrite(SurrenderReason.EXPIRED);
        assertThat(files.calls()).filteredOn(OWN_READ).hasSize(1);
        assertThat(leader.status().unverifiedRenews()).isOne();
    }

    @Test
    void rule2AReadThatSucceedsPastTheTtlIsNotFollowedByAWrite() {
        nextReadHangsForATtl();
        stepAfter(RENEW);
        assertSteppedDownWithoutAWrite(SurrenderReason.EXPIRED);
    }

    @Test
    void rule2AReadPastTheTtlIsNotFollowedByARelease() {
        nextReadHangsForATtl();
        leader.election.stepDown();
        leader.settle();
        assertSteppedDownWithoutAWrite(SurrenderReason.STEPPED_DOWN);
    }

    /** The next poll can take as long to time out, so it can't be left to report the outage. */
    @ParameterizedTest
    @CsvSource({"false, 10000", "false, 7900", "true, 10000"})
    void aTermThatEndsWithAFailedReadLeavesTheStoreUnreachable(boolean steppingDown, long timeoutMs) {
        files.inject(OWN_READ, Fault.FAILS);
        files.before(OWN_READ, () -> clock.advance(Duration.ofMillis(timeoutMs)));
        if (steppingDown) {
            leader.election.stepDown();
        }
        stepAfter(RENEW);
        if (leader.election.phase() != Phase.STANDBY) {
            stepAfter(PAUSE);
        }
        assertThat(leader.election.phase()).isEqualTo(Phase.STANDBY);
        assertThat(leader.status().reachable()).isFalse();
        assertThat(leader.status().lastFailure()).contains(steppingDown ? "was being read" : "injected");

        files.heal();
        leader.settle();
        assertThat(leader.status().reachable()).isTrue();
    }

    @Test
    void aTermThatEndsWithASlowReadLeavesTheStoreReachable() {
        files.inject(OWN_READ, Fault.FAILS);
        stepAfter(RENEW);
        files.heal();
        nextReadHangsForATtl();
        stepAfter(PAUSE);
        assertThat(leader.election.phase()).isEqualTo(Phase.STANDBY);
        assertThat(leader.status().reachable()).isTrue();
    }

    @Test
    void rule3AFailedReadIsRepeatedAfterAPause() {
        try (LogCapture log = new LogCapture(RenewalRecorder.class)) {
            files.inject(OWN_READ, Fault.FAILS);
            leader.pass(RENEW.plus(PAUSE).minusMillis(1));
            assertThat(files.calls()).allMatch(ANY_READ).filteredOn(OWN_READ).hasSize(1);
            assertThat(leader.status().reachable()).isTrue();
            files.heal();
            leader.pass(Duration.ofMillis(1));
            assertThat(observer.ended).containsExactly("RENEW 1 CONFIRMED");
            assertThat(leader.status().unverifiedRenews()).isZero();
            assertThat(log.warnings()).isEmpty();
        }
    }

    @Test
    void rule3AFailedReadIsRepeatedBeforeARelease() {
        files.inject(OWN_READ, Fault.FAILS);
        leader.election.stepDown();
        leader.pass(PAUSE.minusMillis(1));
        assertThat(files.calls()).allMatch(ANY_READ).filteredOn(OWN_READ).hasSize(1);
        files.heal();
        leader.pass(Duration.ofMillis(1));
        assertThat(observer.ended).containsExactly("DRAIN 1 RELEASED");
    }

    @Test
    void rule3AVerifyReadThatFailsPastTheTtlEndsTheTerm() {
        files.inject(OWN_READ, Fault.FAILS);
        leader.pass(RENEW);
        nextReadHangsForATtl();
        stepAfter(PAUSE);
        assertSteppedDownWithoutAWrite(SurrenderReason.EXPIRED);
        assertThat(leader.status().unverifiedRenews()).isOne();
    }

    @Test
    void rule3APauseThatOutlastsTheTtlEndsTheTerm() {
        files.inject(OWN_READ, Fault.FAILS);
        leader.pass(RENEW);
        stepAfter(TTL);
        assertSteppedDownWithoutAWrite(SurrenderReason.EXPIRED);
        assertThat(leader.status().unverifiedRenews()).isOne();
    }

    @Test
    void rule4TwoFailedReadsWithinTheTtlStillRenewWarnAndCount() {
        try (LogCapture log = new LogCapture(RenewalRecorder.class)) {
            files.inject(OWN_READ, Fault.FAILS);
            leader.pass(RENEW.plus(PAUSE));
            assertRenewedUnverified();
            assertThat(files.calls()).filteredOn(OWN_READ).hasSize(2);
            assertThat(log.warnings())
                    .singleElement()
                    .asString()
                    .contains("could not be confirmed", "counts as unverified", "term-1.json");
        }
        files.heal();
        leader.pass(PAUSE);
        assertThat(leader.status().unverifiedStreak()).isZero();
        leader.pass(TTL);
        assertThat(leader.calls).containsExactly("acquired 1");
    }

    @Test
    void rule4TheLeaderRenewsEvenIfEveryReadFails() {
        files.inject(ANY_READ, Fault.FAILS);
        files.failIdentity();
        leader.pass(RENEW.plus(PAUSE));
        assertRenewedUnverified();
    }

    @Test
    void rule4TheLeaderReleasesEvenIfEveryReadFails() {
        files.inject(ANY_READ, Fault.FAILS);
        files.failIdentity();
        leader.pass(RENEW);
        leader.election.stepDown();
        leader.pass(PAUSE);
        assertThat(observer.ended).containsExactly("RENEW 1 FAILED", "DRAIN 1 RELEASED");
        assertThat(leader.status().unverifiedRenews()).isOne();
        Contender successor = contender("successor", directory.store());
        successor.settle();
        assertThat(successor.isHeld()).isTrue();
    }

    @Test
    @NeedsInodes
    void rule4NeverWritesIntoAnotherDirectory() throws IOException {
        Files.move(directory.path, directory.path.resolveSibling("moved"));
        Files.createDirectory(directory.path);
        files.inject(ANY_READ, Fault.FAILS);
        leader.pass(TTL);
        assertSteppedDownWithoutAWrite(SurrenderReason.EXPIRED);
    }

    @Test
    void rule5ALeaderThatCannotReadLeavesItsSuccessorAlone() {
        Contender successor = contender("successor", directory.store());
        files.inject(ANY_READ, Fault.FAILS);
        leader.pass(RENEW);
        files.before(OWN_READ, () -> successor.pass(TTL));
        stepAfter(PAUSE);
        assertSteppedDownWithoutAWrite(SurrenderReason.EXPIRED);
        assertThat(directory.read(2)).contains("\"holder\":\"successor\"", "\"epoch\":2");
        successor.pass(TTL);
        assertThat(successor.calls).containsExactly("acquired 2");
    }

    @Test
    void rule6ALeaderFrozenPastTheTtlStepsDownInItsFirstStep() {
        files.inject(ANY_READ, Fault.FAILS);
        stepAfter(TTL);
        assertSteppedDownWithoutAWrite(SurrenderReason.EXPIRED);
        assertThat(files.calls()).isEmpty();
    }

    @Test
    void rule7AVerifyReadAfterAFailedReadShowsAHigherEpoch() {
        files.inject(OWN_READ, Fault.FAILS);
        leader.pass(RENEW);
        anotherClaims(2);
        stepAfter(PAUSE);
        assertSteppedDownWithoutAWrite(SurrenderReason.SUPERSEDED);
    }

    @Test
    void rule7AVerifyReadAfterAnEmptyReadShowsAnotherClaim() {
        directory.deleteEpochs();
        leader.pass(RENEW);
        anotherClaims(1);
        files.inject(calls(Operation.LIST), Fault.FAILS);
        stepAfter(PAUSE);
        assertSteppedDownWithoutAWrite(SurrenderReason.SUPERSEDED);
    }

    @Test
    void rule8ThePackageDocumentationExplainsTheCap() throws IOException {
        assertExplainsTheCap(Files.readString(Path.of("src/main/java/io/leasehold/package-info.java")));
    }

    public static void assertExplainsTheCap(String source) {
        assertThat(source.replaceAll("[\\s*]+", " "))
                .contains(
                        "A leader prefers to stay, and a standby never guesses",
                        "would leave no leader",
                        "capped at one ttl",
                        "Without the cap");
    }

    @Test
    void rule8AStandbyThatCannotReadNeverGuesses() {
        Contender standby = contender("standby", files.leaseStore(directory.path));
        standby.settle();
        files.forgetCalls();
        files.inject(OWN_READ, Fault.FAILS);
        standby.pass(TTL.multipliedBy(3));
        assertThat(files.calls()).allMatch(ANY_READ);
        files.heal();
        standby.pass(RENEW);
        assertThat(standby.calls).containsExactly("acquired 2");
    }
}
