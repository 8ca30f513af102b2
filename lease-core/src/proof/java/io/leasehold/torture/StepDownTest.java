package io.leasehold.torture;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Nothing goes wrong: one process steps down in the middle of its work, and the other begins as soon as it may. */
@Tag("processes")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
@Tag("full")
class StepDownTest {
    private static final int ROUNDS = Torture.orInSoak(6, 12);
    private static final long WORK_MS = 300;

    @TempDir
    Path directory;

    @Test
    void theNextTermBeginsWhenTheWorkOfTheOneBeforeHasStopped() throws Exception {
        try (Scenario scenario = new Scenario("step-downs", Timing.NO_EXPIRY)) {
            Replicas replicas = scenario.replicas();
            for (String name : new String[] {"a", "b"}) {
                replicas.start(Host.of(name, directory.resolve("lease"), directory.resolve("state")));
            }
            for (int round = 0; round < ROUNDS; round++) {
                scenario.beginRound();

                Replica leader = replicas.awaitLeader();
                leader.tell(ReplicaProgram.STEP_DOWN);
                replicas.awaitLeader(replicas.others(leader));
                replicas.awaitCommit();
                TimeUnit.MILLISECONDS.sleep(WORK_MS);
            }
            assertThat(scenario.judge().handOvers()).isEqualTo(ROUNDS);
        }
    }
}
