package io.leasehold.spring.autoconfigure;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.springframework.boot.availability.ReadinessState.ACCEPTING_TRAFFIC;
import static org.springframework.boot.availability.ReadinessState.REFUSING_TRAFFIC;

import io.leasehold.LeaderLease;
import io.leasehold.LeaseSettings;
import io.leasehold.memory.MemoryStores;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.autoconfigure.internal.ServerStoreFactory;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseConfigurationException;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import io.leasehold.store.WriteOutcome;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.availability.ApplicationAvailabilityAutoConfiguration;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;

/** A server that is down at startup is checked when it answers. */
@Tag("slow")
class LateRefusalTest {
    private enum Server {
        DOWN,
        /** It would accept an election, but fails its check. */
        UNSAFE,
        /** The election works, but the check has no result. */
        UNDECIDED,
        HEALTHY
    }

    private volatile Server server = Server.DOWN;
    private final AtomicInteger claims = new AtomicInteger();
    private final AtomicInteger refusals = new AtomicInteger();

    private ApplicationContextRunner runner(String... properties) {
        return new ApplicationContextRunner()
                .withConfiguration(StarterAutoConfigurations.all())
                .withConfiguration(AutoConfigurations.of(ApplicationAvailabilityAutoConfiguration.class))
                .withBean(Stores.class, Stores::new)
                .withPropertyValues(
                        "lease.name=orders", "lease.store=jdbc", "lease.ttl=1h", "lease.renew-interval=100ms")
                .withPropertyValues(properties);
    }

    private static ReadinessState readiness(ApplicationContext context) {
        return context.getBean(ApplicationAvailability.class).getReadinessState();
    }

    private static Health health(ApplicationContext context, String component) {
        return requireNonNull(context.getBean(component + "HealthIndicator", HealthIndicator.class)
                .health());
    }

    private void refuse() {
        server = Server.UNSAFE;
        await().until(() -> refusals.get() > 3);
    }

    @Test
    void aRefusedStoreIsNotUsedUntilItIsRepaired() {
        runner().run(context -> {
            AvailabilityChangeEvent.publish(context, ACCEPTING_TRAFFIC);
            assertThat(readiness(context)).as("while the store is unreachable").isEqualTo(ACCEPTING_TRAFFIC);

            refuse();

            assertThat(claims).hasValue(0);
            assertThat(readiness(context)).isEqualTo(REFUSING_TRAFFIC);
            assertThat(health(context, "lease").getStatus()).isEqualTo(Status.DOWN);
            assertThat(health(context, "lease").getDetails()).containsEntry("reason", "The table has no key. Add it.");

            server = Server.HEALTHY;

            await().until(context.getBean(LeaderLease.class)::isHeld);
            await().until(() -> readiness(context) == ACCEPTING_TRAFFIC);
            await().until(() -> health(context, "lease").getStatus().equals(Status.UP));
        });
    }

    @Test
    void noPartitionIsTakenFromARefusedStore() {
        runner("lease.leases.feed.partitions=2").run(context -> {
            refuse();

            assertThat(claims).hasValue(0);
            assertThat(health(context, "partitions").getStatus()).isEqualTo(Status.DOWN);

            server = Server.HEALTHY;

            await().until(() -> context.getBean(Partitions.class).held().size() == 2);
        });
    }

    @Test
    void anApplicationThatFinishesItsStartLaterDoesNotBecomeReady() {
        runner().run(context -> {
            refuse();

            AvailabilityChangeEvent.publish(context, ACCEPTING_TRAFFIC);

            assertThat(readiness(context)).isEqualTo(REFUSING_TRAFFIC);
        });
    }

    @Test
    void aRepairLeavesTheApplicationsOwnRefusalOfTraffic() {
        runner().run(context -> {
            AvailabilityChangeEvent.publish(context, ACCEPTING_TRAFFIC);
            refuse();
            AvailabilityChangeEvent.publish(context, REFUSING_TRAFFIC);

            server = Server.HEALTHY;

            await().until(context.getBean(LeaderLease.class)::isHeld);
            assertThat(readiness(context)).isEqualTo(REFUSING_TRAFFIC);
        });
    }

    @Test
    void theLeaseIsClaimedOnlyAfterItsCheckHasPassed() {
        runner().run(context -> {
            AvailabilityChangeEvent.publish(context, ACCEPTING_TRAFFIC);
            LeaderLease lease = context.getBean(LeaderLease.class);

            server = Server.UNDECIDED;

            await().until(() -> lease.status().toString().contains("haven't passed yet"));
            assertThat(lease.status().epoch()).isZero();
            assertThat(readiness(context)).isEqualTo(ACCEPTING_TRAFFIC);

            server = Server.HEALTHY;
            await().until(lease::isHeld);
        });
    }

    private final class Stores extends ServerStoreFactory {
        private final Map<String, LeaseStore> leases = new ConcurrentHashMap<>();
        private final Map<String, StateStore> states = new ConcurrentHashMap<>();

        @Override
        public String name() {
            return "jdbc";
        }

        @Override
        protected LeaseStore newLeaseStore(LeaseSettings settings) {
            return new OnServer(leases.computeIfAbsent(settings.name(), name -> MemoryStores.lease()));
        }

        @Override
        protected StateStore newStateStore(LeaseSettings settings) {
            return states.computeIfAbsent(settings.name(), name -> MemoryStores.state());
        }
    }

    private final class OnServer implements LeaseStore {
        private final LeaseStore stored;

        OnServer(LeaseStore stored) {
            this.stored = stored;
        }

        @Override
        public void check() throws LeaseStoreException {
            Server now = server;
            if (now == Server.UNSAFE) {
                refusals.incrementAndGet();
                throw new LeaseConfigurationException("The table has no key.", "Add it.");
            } else if (now != Server.HEALTHY) {
                throw new LeaseStoreException("The check has timed out");
            }
        }

        @Override
        public LeaseSnapshot read() throws LeaseStoreException {
            if (server == Server.DOWN) {
                throw new LeaseStoreException("The server is down");
            }
            return stored.read();
        }

        @Override
        public void initialize() throws LeaseStoreException {
            stored.initialize();
        }

        @Override
        public WriteOutcome replace(LeaseSnapshot expected, LeaseRecord next) throws LeaseStoreException {
            claims.incrementAndGet();
            return stored.replace(expected, next);
        }

        @Override
        public String location() {
            return stored.location();
        }
    }
}
