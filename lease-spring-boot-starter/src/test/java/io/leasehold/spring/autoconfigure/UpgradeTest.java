package io.leasehold.spring.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.LeaseSettings;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.ListenerSource;
import io.leasehold.spring.support.Poller;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfigurationImportSelector;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.listener.RedisMessageListenerContainer;
import org.springframework.integration.endpoint.AbstractEndpoint;
import org.springframework.mock.env.MockEnvironment;

/** Configurations of release 29346d7 keep their meaning, or the log says that they don't. */
@ExtendWith(OutputCaptureExtension.class)
@Tag("slow")
class UpgradeTest {
    private final LeaseStore store = MemoryStores.lease();
    private final LeaderLease other = new LeaderLease(
            LeaseSettings.builder("orders").ttl(Duration.ofHours(1)).build(), store, null);
    private final ApplicationContextRunner standby = new ApplicationContextRunner()
            .withConfiguration(StarterAutoConfigurations.all())
            .withBean(LeaseStore.class, () -> store)
            .withPropertyValues("lease.name=orders", "lease.ttl=1h", "lease.drain-timeout=30s");

    @BeforeEach
    void leadElsewhere() {
        other.start();
        await().until(other::isHeld);
    }

    @AfterEach
    void release() {
        other.close();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "lease.verify-delay=70ms",
                "lease.verify-delay=1s lease.retry-delay=70ms",
                "lease.verify-delay=70ms lease.leases.orders.ttl=1h",
                "lease.retry-delay=1s lease.leases.orders.verify-delay=70ms",
                "lease.leases.orders.verify-delay=1s lease.leases.orders.retry-delay=70ms"
            })
    void verifyDelaySetsTheRetryDelay(String properties, CapturedOutput output) {
        standby.withPropertyValues(properties.split(" "))
                .run(context -> assertThat(
                                context.getBean(LeaderLease.class).settings().retryDelay())
                        .hasMillis(70));
        assertThat(output).containsOnlyOnce("verify-delay is deprecated");
    }

    @Test
    void anInvalidVerifyDelayIsReportedUnderItsOwnName() {
        standby.withPropertyValues("lease.verify-delay=2h")
                .run(context ->
                        assertThat(context).getFailure().hasStackTraceContaining("lease.verify-delay, set to '2h'"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"lease.integration-role", "lease.leases.orders.integration-role"})
    void endpointsOfTheIntegrationRoleFollowTheLease(String property, CapturedOutput output) {
        standby.withBean(RoleEndpoint.class, "feed")
                .withPropertyValues(property + "=feed")
                .run(context -> {
                    assertThat(context.getBean(RoleEndpoint.class).isRunning()).isFalse();
                    other.close();
                    await().until(context.getBean(RoleEndpoint.class)::isRunning);
                });
        assertThat(output).contains(property + " is deprecated");
    }

    @ParameterizedTest
    @ValueSource(strings = {"lease.integration-role=unknown", "lease.integration-role=feed lease.leases.orders.ttl=1h"})
    void anIntegrationRoleWithoutEffectIsReported(String properties, CapturedOutput output) {
        standby.withBean(RoleEndpoint.class, "feed")
                .withPropertyValues(properties.split(" "))
                .run(context -> assertThat(context.getBean(RoleEndpoint.class).isRunning())
                        .isTrue());
        assertThat(output).containsPattern("WARN.*lease.integration-role is '\\w+' and has no effect");
    }

    @Test
    void aRoleWithTheNameOfTheLeaseIsReportedUntilItFollows(CapturedOutput output) {
        for (String listeners : List.of("role:orders", "")) {
            assertThat(output).doesNotContain("Preview 1");
            standby.withBean(RoleEndpoint.class, "orders")
                    .withPropertyValues("lease.listeners=" + listeners)
                    .run(context -> assertThat(context).hasNotFailed());
        }
        assertThat(output).containsPattern("WARN.*Preview 1.*add role:orders to lease.listeners");
    }

    @Test
    void listenersThatFollowedByDefaultAreReportedUntilThePropertyIsSet(CapturedOutput output) {
        ListenerContainer prices = new ListenerContainer("prices", new Poller());
        ApplicationContextRunner listening = standby.withBean(ListenerSource.class, () -> () -> Stream.of(prices));
        for (String property : List.of("lease.listeners=*", "lease.listeners=")) {
            listening
                    .withPropertyValues(property)
                    .run(context -> assertThat(context).hasNotFailed());
        }
        assertThat(output).doesNotContain("Preview 1");

        listening.run(context -> assertThat(output)
                .containsPattern(
                        "INFO.*\\[prices] run on every instance.*@LeaderOnly.*Preview 1.*lease.listeners=\\*"));
    }

    @Test
    void aRedisContainerWithoutListenersIsNotReported(CapturedOutput output) {
        RedisMessageListenerContainer unused = new RedisMessageListenerContainer();
        // Never started, so it can't connect.
        unused.setConnectionFactory(new LettuceConnectionFactory());
        standby.withBean(RedisMessageListenerContainer.class, () -> unused)
                .run(context -> assertThat(unused.isRunning()).isTrue());
        assertThat(output).doesNotContain("Preview 1");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void leaderOnlyMethodsRunOnAStandbyOnlyIfDisabled(boolean enabled, CapturedOutput output) {
        standby.withBean(Report.class)
                .withPropertyValues("lease.leader-only.enabled=" + enabled)
                .run(context -> assertThat(
                                context.getBean(Report.class).create().isEmpty())
                        .isEqualTo(enabled));
        assertThat(output.getAll().contains("@LeaderOnly methods run on every instance"))
                .isNotEqualTo(enabled);
    }

    @Test
    void anIgnoredSettingsBeanIsReported(CapturedOutput output) {
        standby.withBean(
                        LeaseSettings.class,
                        () -> LeaseSettings.builder("invoices").build())
                .run(context -> assertThat(context).hasSingleBean(LeaseSettings.class));
        assertThat(output).containsPattern("WARN.*LeaseSettings bean for 'invoices'");
    }

    @Test
    void beansHaveTheirShortNamesUnlessTheApplicationUsesThem() {
        standby.withBean("leaderLifecycle", String.class, () -> "own").run(context -> {
            assertThat(context.getBean("leaderLease", LeaderLease.class).settings())
                    .isEqualTo(context.getBean(LeaseSettings.class));
            assertThat(context.getBean("leaderLifecycle")).isEqualTo("own");
        });
        standby.withBean(StateStore.class, MemoryStores::state)
                .withPropertyValues("lease.leases.orders.ttl=1h")
                .run(context -> assertThat(context)
                        .hasBean("ordersLease")
                        .hasBean("ordersLeaderState")
                        .hasBean("ordersLeaderLifecycle"));
    }

    @Test
    void aMovedAutoConfigurationCanBeExcludedByItsFormerName() {
        AutoConfigurationImportSelector selector = new AutoConfigurationImportSelector();
        selector.setEnvironment(new MockEnvironment());
        selector.setBeanFactory(new DefaultListableBeanFactory());
        selector.setBeanClassLoader(getClass().getClassLoader());

        assertThat(selector.selectImports(AnnotationMetadata.introspect(WithoutMetrics.class)))
                .contains(LeaseAutoConfiguration.class.getName())
                .noneMatch(name -> name.endsWith(".LeaseMetricsAutoConfiguration"));
    }

    @EnableAutoConfiguration(excludeName = "io.leasehold.spring.autoconfigure.metrics.LeaseMetricsAutoConfiguration")
    static class WithoutMetrics {}

    static class Report {
        @LeaderOnly
        Optional<String> create() {
            return Optional.of("report");
        }
    }

    static final class RoleEndpoint extends AbstractEndpoint {
        RoleEndpoint(String role) {
            setRole(role);
        }

        @Override
        public String getComponentType() {
            return "endpoint";
        }

        @Override
        protected void doStart() {}

        @Override
        protected void doStop() {}
    }
}
