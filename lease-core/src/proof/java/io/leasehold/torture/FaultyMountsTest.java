package io.leasehold.torture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Two hosts whose views of one storage fail in every way, one at a time. */
@Tag("processes")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
@Tag("full")
class FaultyMountsTest {
    private static final List<String> MODES = List.of(
            "eio-read",
            "estale-read",
            "eio-write",
            "enospc",
            "hang",
            "slow:10",
            "lost-rename",
            "lost-link",
            "torn:20",
            "hang:rename:/",
            "hang:link:/");
    private static final List<Double> TTLS = List.of(0.5, Torture.orInSoak(1.5, 2.5));

    @TempDir
    Path directory;

    @BeforeEach
    void requireMounts() throws Exception {
        FaultyMount.require();
    }

    @Test
    void noFaultOfTheStorageMakesTwoHoldersOrLosesACommit() throws Exception {
        try (TwoHosts hosts = new TwoHosts(directory, false);
                Scenario scenario = new Scenario("faulty-mounts", Timing.ofMillis(400))) {
            Replicas replicas = scenario.replicas();
            hosts.start(replicas);
            for (String mode : MODES) {
                for (double ttls : TTLS) {
                    scenario.beginRound();
                    onLeader(hosts, scenario, mode, ttls);
                    scenario.beginRound();
                    onStandby(hosts, scenario, mode, ttls);
                }
            }
            assertThat(scenario.judge().handOvers()).isPositive();
        }
    }

    private static void onLeader(TwoHosts hosts, Scenario scenario, String mode, double ttls) throws Exception {
        FaultyMount mount = hosts.mountOf(scenario.replicas().awaitLeader());
        mount.fail(mode);
        sleep(scenario.timing().ttls(ttls));
        mount.mend();
    }

    /** A standby notices a fault when it has to claim, so it is made to. */
    private static void onStandby(TwoHosts hosts, Scenario scenario, String mode, double ttls) throws Exception {
        Replica leader = scenario.replicas().awaitLeader();
        FaultyMount mount = hosts.mountOf(hosts.other(scenario.replicas(), leader));
        mount.fail(mode);
        leader.tell(ReplicaProgram.STEP_DOWN);
        sleep(scenario.timing().ttls(ttls));
        mount.mend();
    }

    private static void sleep(Duration time) throws InterruptedException {
        TimeUnit.NANOSECONDS.sleep(time.toNanos());
    }

    @Test
    void failedReadsInsideATtlCostNothing() throws Exception {
        try (TwoHosts hosts = new TwoHosts(directory, false);
                Scenario scenario = new Scenario("failed-reads", Timing.NO_EXPIRY)) {
            Replicas replicas = scenario.replicas();
            hosts.start(replicas);
            Replica leader = replicas.awaitLeader();
            long beginNs = System.nanoTime();
            hosts.mountOf(leader).fail("estale-read");
            replicas.awaitLine(leader, HistoryEvent.RENEWED, beginNs);
            hosts.mountOf(leader).mend();
            replicas.awaitLine(leader, HistoryEvent.CONFIRMED, System.nanoTime());
            assertThat(replicas.awaitLeader()).isSameAs(leader);
            assertThat(leader.has(HistoryEvent.OVER)).isFalse();
            scenario.judge();
        }
    }

    @Test
    void failedReadsForATtlCostTheLease() throws Exception {
        try (TwoHosts hosts = new TwoHosts(directory, false);
                Scenario scenario = new Scenario("failed-reads-for-a-ttl", Timing.ofMillis(600))) {
            Replicas replicas = scenario.replicas();
            hosts.start(replicas);
            Replica leader = replicas.awaitLeader();

            hosts.mountOf(leader).fail("eio-read");
            Replica next = replicas.awaitLeader(List.of(hosts.other(replicas, leader)));
            assertThat(next).isNotSameAs(leader);
            hosts.mountOf(leader).mend();
            scenario.judge();
        }
    }

    @Test
    void aRenewalThatLandsThreeTtlsLateBreaksNoGuarantee() throws Exception {
        try (TwoHosts hosts = new TwoHosts(directory, false);
                Scenario scenario = new Scenario("rename-of-a-renew-late", Timing.ofMillis(600))) {
            hosts.start(scenario.replicas());
            Replica leader = scenario.replicas().awaitLeader();
            hosts.mountOf(leader).fail("hang:rename:/lease");
            landsLate(hosts, scenario, leader);
        }
    }

    @Test
    void aCommitThatLandsThreeTtlsLateIsNotAcknowledged() throws Exception {
        try (TwoHosts hosts = new TwoHosts(directory, false);
                Scenario scenario = new Scenario("rename-of-a-commit-late", Timing.ofMillis(600))) {
            hosts.start(scenario.replicas());
            Replica leader = hangInACommit(hosts, scenario.replicas());
            hosts.mountOf(leader).fail("hang:rename:/");
            landsLate(hosts, scenario, leader);
            assertThat(leader.has(HistoryEvent.REFUSED)).isTrue();
        }
    }

    /** Its rename lands when a successor has committed, and it looks whether it may acknowledge that only afterwards. */
    @Test
    void aProcessThatIsStoppedInTheMiddleOfACommitIsFenced() throws Exception {
        try (TwoHosts hosts = new TwoHosts(directory, false);
                Scenario scenario = new Scenario("stopped-in-a-commit", Timing.ofMillis(600))) {
            Replicas replicas = scenario.replicas();
            hosts.start(replicas);
            Replica leader = hangInACommit(hosts, scenario.replicas());
            leader.pause();
            replicas.awaitLeader(List.of(hosts.other(replicas, leader)));
            replicas.awaitCommit();
            hosts.mountOf(leader).mend();
            sleep(scenario.timing().ttls(0.5));
            long epoch = leader.lastEpoch();
            leader.resume();
            leader.awaitOver(epoch);
            leader.tell(ReplicaProgram.STEP_DOWN);
            scenario.judge();
            assertThat(leader.has(HistoryEvent.REFUSED)).isTrue();
        }
    }

    /** Returns a leader whose commit hangs in its rename. A term that expires before its next commit is skipped. */
    private static Replica hangInACommit(TwoHosts hosts, Replicas replicas) throws IOException {
        for (; ; ) {
            Replica leader = replicas.awaitLeader();
            long epoch = leader.lastEpoch();
            FaultyMount mount = hosts.mountOf(leader);
            mount.fail("hang:rename:/state");
            Torture.await("a commit hangs").until(() -> mount.hangs() || leader.isOver(epoch));
            if (mount.hangs() && leader.isCommitting()) {
                return leader;
            }
            mount.mend();
        }
    }

    private static void landsLate(TwoHosts hosts, Scenario scenario, Replica late) throws Exception {
        sleep(scenario.timing().ttls(3));
        scenario.replicas().awaitLeader(List.of(hosts.other(scenario.replicas(), late)));
        hosts.mountOf(late).mend();
        sleep(scenario.timing().ttls(0.5));
        scenario.judge();
    }

    @Test
    void aClaimThatLandsThreeTtlsLateIsGivenUp() throws Exception {
        try (TwoHosts hosts = new TwoHosts(directory, false);
                Scenario scenario = new Scenario("link-of-a-claim-late", Timing.ofMillis(600))) {
            Replicas replicas = scenario.replicas();
            hosts.start(replicas);
            Replica leader = replicas.awaitLeader();
            Replica late = hosts.other(replicas, leader);
            FaultyMount mount = hosts.mountOf(late);
            mount.fail("hang:link:/lease");
            leader.rest();
            Torture.await("a claim hangs").until(() -> {
                // It may have taken over before the fault began.
                late.tell(ReplicaProgram.STEP_DOWN);
                return mount.hangs();
            });
            long hungNs = System.nanoTime();
            leader.contend();
            sleep(scenario.timing().ttls(3));
            replicas.awaitLeader(List.of(leader));
            mount.mend();
            Torture.await("the claim ends")
                    .untilAsserted(() -> assertThat(late.all(HistoryEvent.CLAIMED))
                            .filteredOn(claim -> claim.fromNs() - hungNs < 0 && claim.toNs() - hungNs > 0)
                            .isNotEmpty()
                            .noneMatch(claim -> claim.detail().equals("ACQUIRED")));
            scenario.judge();
        }
    }

    /** What the contract of the file store excuses is two holders; the state, on sound storage, is fenced all the same. */
    @Test
    void staleListingsOfOneHostNeverLoseACommitOrRepeatAnEpoch() throws Exception {
        try (TwoHosts hosts = new TwoHosts(directory, true);
                Scenario scenario = new Scenario("stale-listings", Timing.ofMillis(500))) {
            Replicas replicas = scenario.replicas();
            hosts.start(replicas);
            for (double ttls : List.of(0.5, 3.0)) {
                scenario.beginRound();
                onLeader(hosts, scenario, "stale", ttls);
                scenario.beginRound();
                onStandby(hosts, scenario, "stale", ttls);
            }
            scenario.judge(Rule.ONE_HOLDER, Rule.WORK_BEFORE_RELEASE);
        }
    }

    @Test
    void aHostThatIsStoppedWhileItsListingsAreStaleIsFenced() throws IOException, InterruptedException {
        try (TwoHosts hosts = new TwoHosts(directory, true);
                Scenario scenario = new Scenario("stale-after-a-pause", Timing.ofMillis(500))) {
            Replicas replicas = scenario.replicas();
            hosts.start(replicas);
            for (int round = 0; round < Torture.orInSoak(2, 3); round++) {
                scenario.beginRound();
                Replica leader = replicas.awaitLeader();
                hosts.mountOf(leader).fail("stale");
                leader.pause();
                replicas.awaitLeader(List.of(hosts.other(replicas, leader)));
                leader.resume();
                sleep(scenario.timing().ttls(1));
                hosts.mountOf(leader).mend();
            }
            scenario.judge(Rule.ONE_HOLDER, Rule.WORK_BEFORE_RELEASE);
        }
    }
}
