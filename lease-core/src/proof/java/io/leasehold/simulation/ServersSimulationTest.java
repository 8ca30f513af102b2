package io.leasehold.simulation;

import io.leasehold.QuietLog;
import io.leasehold.kubernetes.MockApiServer;
import io.leasehold.redis.RedisServer;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The histories of {@link SimulationTest} with the shipped stores on Redis and on a stand-in for the API of Kubernetes. */
@ExtendWith(QuietLog.class)
@Tag("servers")
@Tag("search")
@Tag("full")
class ServersSimulationTest {
    private static final long RUNS_WITH_REDIS = 200;
    private static final long RUNS_WITH_KUBERNETES = 25;

    @Test
    void everyRuleHoldsInRandomHistoriesWithRedis() throws InterruptedException, ExecutionException {
        RedisServer server = RedisServer.shared();
        SimulationTest.requireThatStoresWereTried(
                SimulationTest.run("Redis", () -> new RedisRecords(server), RUNS_WITH_REDIS));
    }

    @Test
    void everyRuleHoldsInRandomHistoriesWithKubernetes() throws Exception {
        try (MockApiServer api = new MockApiServer()) {
            SimulationTest.requireThatStoresWereTried(
                    SimulationTest.run("Kubernetes", () -> new KubernetesRecords(api), RUNS_WITH_KUBERNETES));
        }
    }
}
