package io.leasehold.partition;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Instances come and go on PostgreSQL. */
class ScalingTest {
    private final PostgresSchema database;
    private final Deployment deployment;

    ScalingTest() throws Exception {
        database = new PostgresSchema();
        deployment = new Deployment(database, 64);
    }

    @AfterEach
    void close() {
        deployment.close();
    }

    @Test
    void eachInstanceHoldsOneLeaseAfterScalingOutAndIn() {
        deployment.start(2);
        awaitOneLeaseEach();

        deployment.start(6);
        awaitOneLeaseEach();

        deployment.running().subList(1, 7).forEach(deployment::stop);
        awaitOneLeaseEach();
    }

    @Test
    void thePartitionsOfAnInstanceThatLeavesGoStraightToTheirNextOwners() throws Exception {
        List<RunningInstance> instances = deployment.start(4);
        deployment.awaitBalance();
        // An instance gets partitions only from those that have seen it renew.
        awaitRenewals();
        deployment.work().resetCounts();

        deployment.stop(instances.get(0));

        deployment.awaitBalance();
        awaitRenewals();
        assertThat(deployment.work().begins()).isEqualTo(16);
        assertThat(deployment.work().mostAtOneInstance()).isEqualTo(22);
    }

    private void awaitOneLeaseEach() {
        deployment.awaitBalance();
        await().untilAsserted(() -> assertThat(database.column("select holder from lease where released = 'false'"))
                .hasSameSizeAs(deployment.running()));
    }

    /** Waits until each instance has renewed three more times. */
    private void awaitRenewals() throws LeaseStoreException {
        List<LeaseStore> leases = deployment.running().stream()
                .map(instance ->
                        deployment.storesOf(instance.heldLeases().get(0)).lease())
                .toList();
        long[] before = new long[leases.size()];
        for (int i = 0; i < before.length; i++) {
            before[i] = sequence(leases.get(i));
        }
        for (int i = 0; i < before.length; i++) {
            LeaseStore lease = leases.get(i);
            long wanted = before[i] + 3;
            await().until(() -> sequence(lease) >= wanted);
        }
    }

    private static long sequence(LeaseStore lease) throws LeaseStoreException {
        return requireNonNull(lease.read().record()).sequence();
    }
}
