package io.leasehold.spring.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;

/** A context that has stopped holds no connection to its store, so a snapshot of the process is possible. */
abstract class StoppedContextContract {
    private final String name = "stop-" + UUID.randomUUID().toString().substring(0, 8);

    abstract ApplicationContextRunner withStore(ApplicationContextRunner runner);

    abstract long connections(ApplicationContext context);

    private ApplicationContextRunner runner(String... properties) {
        return withStore(new ApplicationContextRunner()
                .withConfiguration(StarterAutoConfigurations.all())
                .withPropertyValues("lease.ttl=1h", "lease.renew-interval=20s", "lease.retry-delay=100ms")
                .withPropertyValues(properties));
    }

    private void awaitNoConnection(ApplicationContext context) {
        await().untilAsserted(() -> assertThat(connections(context)).isZero());
    }

    @Test
    void aStopReleasesTheLeaseAndItsConnectionsUntilTheNextStart() {
        runner("lease.name=" + name).run(context -> {
            LeaderLease lease = context.getBean(LeaderLease.class);
            for (int epoch = 1; epoch <= 2; epoch++) {
                await().until(lease::isHeld);
                assertThat(lease.requireEpoch()).isEqualTo(epoch);
                lease.state().commit("last", "of " + epoch);
                assertThat(connections(context)).isPositive();

                context.stop();
                awaitNoConnection(context);

                assertThat(context.getBean(LeaseStore.class).read().record())
                        .matches(record -> record != null && record.released());
                assertThat(context.getBean(StateStore.class).snapshot()).containsEntry("last", "of " + epoch);
                awaitNoConnection(context);
                context.start();
            }
        });
    }

    @Test
    void theSameHoldsForSeveralLeasesAndPartitions() {
        String prefix = "lease.leases." + name;
        runner(prefix + "-a.ttl=1h", prefix + "-b.renew-interval=18s", prefix + "-c.partitions=2")
                .run(context -> {
                    for (int start = 1; start <= 2; start++) {
                        await().untilAsserted(() -> {
                            assertThat(context.getBeansOfType(LeaderLease.class).values())
                                    .hasSize(2)
                                    .allMatch(LeaderLease::isHeld);
                            assertThat(context.getBean(Partitions.class).held()).hasSize(2);
                        });
                        context.stop();
                        awaitNoConnection(context);
                        context.start();
                    }
                });
    }
}
