package io.leasehold.torture;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A leader on the same host is replaced before its ttl has passed only if its process has ended. */
@Tag("processes")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class CrashesTest {
    private static final int KILLS = Torture.orInSoak(2, 5);

    /** A standby checks the process of the leader once a second. */
    private static final Duration SEVERAL_CHECKS = Duration.ofSeconds(3);

    @TempDir
    Path directory;

    private Host host() {
        return Host.of("a", directory.resolve("lease"), directory.resolve("state"));
    }

    @Test
    void aKilledLeaderIsReplacedBeforeTheTtlAndAFrozenOneIsNot() throws Exception {
        Torture.requireSignals();
        try (Scenario scenario = new Scenario("crashes", Timing.NO_EXPIRY)) {
            Replicas replicas = scenario.replicas();
            replicas.start(host());
            for (int i = 0; i < KILLS; i++) {
                scenario.beginRound();
                replicas.start(host());
                awaitRenewal(replicas).kill();
            }
            replicas.start(host());
            Replica frozen = awaitRenewal(replicas);
            frozen.pause();
            TimeUnit.NANOSECONDS.sleep(SEVERAL_CHECKS.toNanos());
            assertThat(replicas.others(frozen).get(0).all(HistoryEvent.ACQUIRED))
                    .isEmpty();
            frozen.kill();
            assertThat(scenario.judge().handOvers()).isEqualTo(KILLS + 1);
        }
    }

    @Test
    @EnabledOnOs(value = OS.LINUX, disabledReason = "Crash detection needs Linux's /proc")
    void aLoneInstanceThatIsKilledAndStartedAgainLeadsBeforeTheTtl() throws Exception {
        Timing usual = Timing.NO_EXPIRY;
        Timing timing = new Timing(usual.ttl(), Duration.ofSeconds(1), usual.drain());
        try (Scenario scenario = new Scenario("restarts", timing)) {
            Replicas replicas = scenario.replicas();
            replicas.start(host());
            for (int i = 0; i < KILLS; i++) {
                scenario.beginRound();
                // A worker writes the marker after the first renewal.
                awaitRenewal(replicas);
                awaitRenewal(replicas).kill();
                replicas.start(host());
            }
            replicas.awaitLeader();
            assertThat(scenario.judge().handOvers()).isEqualTo(KILLS);
        }
    }

    /** Returns the leader. Crash detection ignores a claim that was never renewed. */
    private static Replica awaitRenewal(Replicas replicas) {
        Replica leader = replicas.awaitLeader();
        replicas.awaitLine(leader, HistoryEvent.CONFIRMED, System.nanoTime());
        replicas.others(leader).forEach(standby -> standby.awaitWatching(leader));
        return leader;
    }

    @Test
    void aFrozenLeaderIsReplacedAfterTheTtl() throws Exception {
        Torture.requireSignals();
        try (Scenario scenario = new Scenario("frozen", Timing.ofMillis(1000))) {
            Replicas replicas = scenario.replicas();
            replicas.start(host());
            replicas.start(host());
            Replica frozen = replicas.awaitLeader();
            frozen.pause();
            replicas.awaitLeader(replicas.others(frozen));
            frozen.resume();
            assertThat(scenario.judge().handOvers()).isPositive();
        }
    }
}
