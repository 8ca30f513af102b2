package io.leasehold.spring.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.LeaseSettings;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.autoconfigure.internal.StoreFactory;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.leasehold.state.LeaderState;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.SmartLifecycle;

class LeaseAutoConfigurationTest {

    @TempDir
    Path directory;

    private ApplicationContextRunner runner() {
        return new ApplicationContextRunner()
                .withConfiguration(StarterAutoConfigurations.all())
                .withPropertyValues("spring.application.name=orders", "lease.file.path=" + directory.resolve("lease"));
    }

    @Test
    void theNameAndThePathAreEnoughToLead() {
        runner().run(context -> {
            LeaderLease lease = context.getBean(LeaderLease.class);
            await().until(lease::isHeld);
            assertThat(lease.settings())
                    .isEqualTo(LeaseSettings.builder("orders")
                            .application("orders")
                            .build());
            assertThat(context.getBean(LeaseStore.class).location())
                    .isEqualTo(directory.resolve("lease").toString());
            assertThat(context.getBean(StateStore.class).location())
                    .isEqualTo(directory.resolve("lease/state").toString());
            context.getBean(LeaderState.class).commit("a", "1");
            assertThat(directory.resolve("lease/state")).isDirectory();
        });
    }

    @Test
    void theApplicationCanUseOrdinaryNamesForBeansOfItsOwn() {
        ApplicationContextRunner application = runner();
        for (String name : List.of(
                "leases", "leaseStore", "stateStore", "leaderLease", "leaderState", "leaderLifecycle", "partitions")) {
            application = application.withBean(name, String.class, () -> name);
        }
        application.run(context -> assertThat(context).hasNotFailed().hasSingleBean(LeaderLease.class));
    }

    @Test
    void everyPropertyReachesTheSettings() {
        runner().withPropertyValues(
                        "lease.name=other",
                        "spring.application.name=shop",
                        "lease.holder-id=replica-a",
                        "lease.ttl=20s",
                        "lease.renew-interval=PT2S",
                        "lease.drain-timeout=4s",
                        "lease.step-down-timeout=7m",
                        "lease.retry-delay=300ms",
                        "lease.state.path=" + directory.resolve("elsewhere"))
                .run(context -> {
                    LeaderLease lease = context.getBean(LeaderLease.class);
                    assertThat(lease.settings())
                            .isEqualTo(new LeaseSettings(
                                    "other",
                                    "replica-a",
                                    "shop",
                                    Duration.ofSeconds(20),
                                    Duration.ofSeconds(2),
                                    Duration.ofSeconds(4),
                                    Duration.ofMillis(300),
                                    Duration.ofMinutes(7)));
                    assertThat(lease.status().holder()).startsWith("replica-a-");
                    await().until(lease::isHeld);
                    assertThat(directory.resolve("elsewhere")).isDirectory();
                });
    }

    @Test
    void aZeroDrainTimeoutNeedsNoUnit() {
        runner().withPropertyValues("lease.drain-timeout=0")
                .run(context -> assertThat(
                                context.getBean(LeaderLease.class).settings().drainTimeout())
                        .isZero());
    }

    @Test
    void theApplicationsOwnLeaseStoreWins() {
        LeaseStore own = MemoryStores.lease();
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(LeaseAutoConfiguration.class))
                .withPropertyValues("lease.name=orders")
                .withBean(LeaseStore.class, () -> own)
                .run(context -> {
                    assertThat(context.getBean(LeaseStore.class)).isSameAs(own);
                    assertThat(context).doesNotHaveBean(StateStore.class).doesNotHaveBean(LeaderState.class);
                    await().until(context.getBean(LeaderLease.class)::isHeld);
                });
    }

    @Test
    void thePrimaryOfSeveralStoreBeansIsUsed() {
        LeaseStore own = MemoryStores.lease();
        runner().withPropertyValues("lease.state.store=none")
                .withBean("first", LeaseStore.class, MemoryStores::lease)
                .withBean("second", LeaseStore.class, () -> own, definition -> definition.setPrimary(true))
                .run(context -> {
                    await().until(context.getBean(LeaderLease.class)::isHeld);
                    assertThat(own.read().epoch()).isEqualTo(1);
                });
    }

    @Test
    void aLeaseMayHaveNoState() {
        runner().withPropertyValues("lease.state.store=none").run(context -> {
            assertThat(context).doesNotHaveBean(StateStore.class).doesNotHaveBean(LeaderState.class);
            await().until(context.getBean(LeaderLease.class)::isHeld);
        });
    }

    @Test
    void theOnlyInstanceMayHaveNoState() {
        runner().withPropertyValues("lease.state.store=none", "lease.store=none")
                .run(context -> {
                    assertThat(context).doesNotHaveBean(StateStore.class);
                    await().until(context.getBean(LeaderLease.class)::isHeld);
                });
    }

    @Test
    void theStateMayBeKeptInFilesBesideALeaseThatIsKeptElsewhere() {
        Path state = directory.resolve("state-alone");
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(LeaseAutoConfiguration.class))
                .withPropertyValues(
                        "lease.name=orders",
                        "lease.store=kubernetes",
                        "lease.state.store=file",
                        "lease.state.path=" + state)
                .withBean(StoreFactory.class, OtherStoreFactory::new)
                .run(context -> {
                    assertThat(context.getBean(StateStore.class).location()).isEqualTo(state.toString());
                    await().until(context.getBean(LeaderLease.class)::isHeld);
                    assertThat(state).isDirectory();
                });
    }

    @Test
    void theStateIsInTheLeasesStoreByDefault() {
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(LeaseAutoConfiguration.class))
                .withPropertyValues("lease.name=orders", "lease.store=kubernetes")
                .withBean(StoreFactory.class, OtherStoreFactory::new)
                .run(context ->
                        assertThat(context.getBean(StateStore.class).location()).isEqualTo("memory"));
    }

    @Test
    void aStateInFilesHasAPathOfItsOwnWhereTheLeaseIsKeptElsewhere() {
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(LeaseAutoConfiguration.class))
                .withPropertyValues(
                        "lease.name=orders",
                        "lease.store=kubernetes",
                        "lease.state.store=file",
                        "lease.file.path=" + directory)
                .withBean(StoreFactory.class, OtherStoreFactory::new)
                .run(context -> assertThat(context)
                        .getFailure()
                        .rootCause()
                        .hasMessageContaining("lease.state.path is not set"));
    }

    /** Stands in for a server. */
    private static final class OtherStoreFactory implements StoreFactory {

        @Override
        public String name() {
            return "kubernetes";
        }

        @Override
        public LeaseStore leaseStore(LeaseSettings settings) {
            return MemoryStores.lease();
        }

        @Override
        public StateStore stateStore(LeaseSettings settings) {
            return MemoryStores.state();
        }
    }

    @Test
    void theApplicationsOwnStateStoreWins() {
        StateStore own = MemoryStores.state();
        runner().withBean(StateStore.class, () -> own).run(context -> {
            await().until(context.getBean(LeaderLease.class)::isHeld);
            context.getBean(LeaderState.class).commit("a", "1");
            assertThat(own.snapshot()).containsEntry("a", "1");
        });
    }

    @Test
    void theApplicationsOwnLeaseWins() {
        LeaderLease own = new LeaderLease(LeaseSettings.builder("own").build(), MemoryStores.lease(), null);
        new ApplicationContextRunner()
                .withConfiguration(StarterAutoConfigurations.all())
                .withBean(LeaderLease.class, () -> own)
                .run(context -> {
                    assertThat(context.getBean(LeaderLease.class)).isSameAs(own);
                    assertThat(context)
                            .doesNotHaveBean(LeaseStore.class)
                            .doesNotHaveBean(LeaderState.class)
                            .hasSingleBean(LeaderLifecycle.class)
                            .hasBean("leaseMetrics")
                            .hasBean("leaseHealthIndicator");
                    await().until(own::isHeld);
                });
    }

    @Test
    void theMetersBackOffWithoutMicrometer() {
        runner().withClassLoader(new FilteredClassLoader("io.micrometer"))
                .run(context -> assertThat(context)
                        .hasNotFailed()
                        .hasSingleBean(LeaderLifecycle.class)
                        .doesNotHaveBean("leaseMetrics"));
    }

    @Test
    void theHealthBacksOffWithoutTheHealthModule() {
        runner().withClassLoader(new FilteredClassLoader("org.springframework.boot.health"))
                .run(context -> assertThat(context)
                        .hasNotFailed()
                        .hasSingleBean(LeaderLifecycle.class)
                        .doesNotHaveBean("leaseHealthIndicator"));
    }

    @Test
    void theHealthCanBeDisabled() {
        runner().withPropertyValues("management.health.lease.enabled=false")
                .run(context -> assertThat(context).hasNotFailed().doesNotHaveBean("leaseHealthIndicator"));
    }

    @Test
    void itStartsWithoutActuator() {
        runner().withClassLoader(new FilteredClassLoader(
                        "org.springframework.boot.actuate",
                        "org.springframework.boot.health",
                        "org.springframework.boot.micrometer",
                        "io.micrometer"))
                .run(context -> {
                    assertThat(context).hasNotFailed();
                    await().until(context.getBean(LeaderLease.class)::isHeld);
                });
    }

    @Test
    void itStartsWithoutJms() {
        runner().withClassLoader(new FilteredClassLoader("org.springframework.jms", "jakarta.jms"))
                .run(context -> {
                    assertThat(context).hasNotFailed();
                    await().until(context.getBean(LeaderLease.class)::isHeld);
                });
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "org.springframework.data.redis",
                "org.springframework.integration",
                "org.springframework.cloud",
                "com.google",
                "org.springframework.pulsar",
                "io.awspring"
            })
    void itStartsWithout(String packageOfATechnology) {
        runner().withClassLoader(new FilteredClassLoader(packageOfATechnology)).run(context -> {
            assertThat(context).hasNotFailed();
            await().until(context.getBean(LeaderLease.class)::isHeld);
        });
    }

    @Test
    void itStartsWithoutRabbit() {
        runner().withClassLoader(new FilteredClassLoader("org.springframework.amqp", "com.rabbitmq"))
                .run(context -> {
                    assertThat(context).hasNotFailed();
                    await().until(context.getBean(LeaderLease.class)::isHeld);
                });
    }

    @Test
    void itStartsWithoutKafka() {
        runner().withClassLoader(new FilteredClassLoader("org.springframework.kafka", "org.apache.kafka"))
                .run(context -> {
                    assertThat(context).hasNotFailed();
                    await().until(context.getBean(LeaderLease.class)::isHeld);
                });
    }

    @Test
    void containersAreHeldBackFirstAndTheLeaseEndsBeforeClients() {
        runner().run(context -> {
            assertThat(context.getBean("leaseFollowers", SmartLifecycle.class).getPhase())
                    .isEqualTo(Integer.MIN_VALUE);
            assertThat(context.getBean(LeaderLifecycle.class).getPhase())
                    .isGreaterThan(0)
                    .isLessThan(SmartLifecycle.DEFAULT_PHASE / 2);
        });
    }
}
