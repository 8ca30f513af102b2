package io.leasehold.spring.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.actuate.info.Info;
import org.springframework.boot.actuate.info.InfoContributor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.health.contributor.CompositeHealthContributor;
import org.springframework.boot.health.contributor.HealthContributors;
import org.springframework.boot.micrometer.metrics.autoconfigure.MetricsAutoConfiguration;
import org.springframework.boot.micrometer.observation.autoconfigure.ObservationAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** Several leases of one application are told apart in the meters, in the health and in the info. */
@Tag("slow")
class SeveralLeasesObservedTest {
    private final PrometheusMeterRegistry prometheus = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);

    @TempDir
    Path directory;

    private ApplicationContextRunner runner() {
        return new ApplicationContextRunner()
                .withConfiguration(
                        AutoConfigurations.of(ObservationAutoConfiguration.class, MetricsAutoConfiguration.class))
                .withConfiguration(StarterAutoConfigurations.all())
                .withBean(MeterRegistry.class, () -> prometheus)
                .withPropertyValues(
                        "lease.file.path=" + directory,
                        "lease.leases.orders.ttl=1h",
                        "lease.leases.invoices.ttl=1h",
                        "management.health.leader.enabled=true");
    }

    @Test
    void aContextTakesItsMetersOutOfARegistryThatOutlivesIt() {
        MeterRegistry shared = new SimpleMeterRegistry();
        runner().run(context -> {
            context.getBeansOfType(MeterBinder.class).values().forEach(binder -> binder.bindTo(shared));
            assertThat(shared.get("lease.role").gauges()).hasSize(2);
        });
        assertThat(shared.getMeters()).isEmpty();
    }

    @Test
    void eachLeaseHasItsMetersAndItsTimersUnderItsName() {
        prometheus.throwExceptionOnRegistrationFailure();
        runner().run(context -> {
            assertThat(context).hasNotFailed();
            for (String name : List.of("orders", "invoices")) {
                await().until(
                                () -> prometheus
                                        .find("lease.start")
                                        .tags("name", name, "outcome", "started")
                                        .timers(),
                                timers -> timers.size() == 1);
                assertThat(prometheus
                                .get("lease.role")
                                .tag("name", name)
                                .gauge()
                                .value())
                        .isEqualTo(1);
            }
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"leaseHealthIndicator", "leaseLeaderHealthIndicator"})
    void theHealthHasAPartForEach(String health) {
        runner().run(context -> assertThat(context.getBean(health, CompositeHealthContributor.class).stream())
                .extracting(HealthContributors.Entry::name)
                .containsExactlyInAnyOrder("orders", "invoices"));
    }

    @Test
    void theInfoListsThem() {
        runner().run(context -> {
            Info.Builder info = new Info.Builder();
            context.getBean("leaseInfoContributor", InfoContributor.class).contribute(info);
            assertThat(info.build().getDetails().get("lease"))
                    .asInstanceOf(InstanceOfAssertFactories.list(Map.class))
                    .extracting(details -> details.get("name"))
                    .containsExactlyInAnyOrder("orders", "invoices");
            assertThat(context.getBeansOfType(LeaderLease.class)).hasSize(2);
        });
    }
}
