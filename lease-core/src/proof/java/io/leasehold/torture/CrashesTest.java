package io.leasehold.torture;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A leader on the same host, with the default ttl: killed, it is replaced soon; frozen, it is waited for. */
@Tag("processes")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class CrashesTest {
    private static final int KILLS = 5;
    private static final Duration TTL = Duration.ofSeconds(30);
    private static final Timing TIMING = new Timing(TTL, Duration.ofSeconds(10), Duration.ofSeconds(60));
    /** By then, a new leader has renewed its lease once. */
    private static final Duration FIRST_RENEWAL = Duration.ofSeconds(9);

    @TempDir
    Path directory;

    @Test
    void aKilledLeaderIsReplacedWithinSecondsAndAFrozenOneAfterTheTtl() throws Exception {
        Torture.requireSignals();
        try (Scenario scenario = new Scenario("crashes", TIMING)) {
            Replicas replicas = scenario.replicas();
            Host host = Host.of("a", directory.resolve("lease"), directory.resolve("state"));
            Replica leader = replicas.start(host);
            replicas.awaitLeader(List.of(leader));
            replicas.start(host);
            for (int i = 0; i < KILLS; i++) {
                scenario.beginRound();
                TimeUnit.NANOSECONDS.sleep(FIRST_RENEWAL.toNanos());
                long killedNs = System.nanoTime();
                leader.kill();
                leader = replicas.awaitLeader();
                Duration gap = Duration.ofNanos(System.nanoTime() - killedNs);
                System.out.println("crashes: another leader " + gap.toMillis() + " ms after a kill, ttl " + TTL);
                assertThat(gap).isLessThan(Duration.ofSeconds(5));
                replicas.start(host);
            }
            TimeUnit.NANOSECONDS.sleep(FIRST_RENEWAL.toNanos());
            Replica frozen = leader;
            long frozenNs = System.nanoTime();
            frozen.pause();
            replicas.awaitLeader(
                    replicas.alive().stream().filter(other -> other != frozen).toList());
            Duration gap = Duration.ofNanos(System.nanoTime() - frozenNs);
            System.out.println("crashes: another leader " + gap.toMillis() + " ms after a freeze, ttl " + TTL);
            assertThat(gap).isGreaterThan(TTL.minus(FIRST_RENEWAL));
            assertThat(scenario.judge().handOvers()).isPositive();
        }
    }
}
