package io.leasehold.spring.observation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.autoconfigure.LeaseAutoConfiguration;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.tck.TestObservationRegistry;
import io.micrometer.observation.tck.TestObservationRegistryAssert;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.micrometer.metrics.autoconfigure.CompositeMeterRegistryAutoConfiguration;
import org.springframework.boot.micrometer.metrics.autoconfigure.MetricsAutoConfiguration;
import org.springframework.boot.micrometer.observation.autoconfigure.ObservationAutoConfiguration;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

class LeaseObservationAutoConfigurationTest {
    private final PrometheusMeterRegistry prometheus = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private final SimpleMeterRegistry simple = new SimpleMeterRegistry();

    private final ApplicationContextRunner alone = new ApplicationContextRunner()
            .withConfiguration(
                    AutoConfigurations.of(LeaseAutoConfiguration.class, LeaseObservationAutoConfiguration.class))
            .withBean(LeaseStore.class, MemoryStores::lease)
            .withBean(StateStore.class, MemoryStores::state)
            .withPropertyValues("lease.name=orders", "lease.renew-interval=150ms");

    private final ApplicationContextRunner boot = alone.withConfiguration(AutoConfigurations.of(
            ObservationAutoConfiguration.class,
            MetricsAutoConfiguration.class,
            CompositeMeterRegistryAutoConfiguration.class));

    @BeforeEach
    void waitLong() {
        prometheus.throwExceptionOnRegistrationFailure();
    }

    private static long count(MeterRegistry registry, String name, String outcome) {
        return registry.find(name).tag("outcome", outcome).timers().stream()
                .mapToLong(Timer::count)
                .sum();
    }

    @Test
    void everyMeterRegistryHasTheTimersOfTheObservations() {
        boot.withBean("prometheus", MeterRegistry.class, () -> prometheus)
                .withBean("simple", MeterRegistry.class, () -> simple)
                .run(context -> {
                    for (MeterRegistry registry : List.of(prometheus, simple)) {
                        await().until(() -> count(registry, "lease.renew", "confirmed") > 1);
                        assertThat(count(registry, "lease.acquire", "acquired")).isOne();
                    }
                });
    }

    @Test
    void aDisabledObservationCreatesNoTimer() {
        boot.withPropertyValues("management.observations.enable.lease.acquire=false")
                .withBean("simple", MeterRegistry.class, () -> simple)
                .run(context -> {
                    await().until(() -> count(simple, "lease.renew", "confirmed") > 0);
                    assertThat(simple.find("lease.acquire").timer()).isNull();
                });
    }

    @Test
    void withoutMetersTheRegistryOfObservationsIsUsed() {
        TestObservationRegistry observations = TestObservationRegistry.create();
        alone.withClassLoader(new FilteredClassLoader("io.micrometer.core"))
                .withBean(ObservationRegistry.class, () -> observations)
                .run(context -> {
                    assertThat(context).hasSingleBean(LeaseObservations.class);
                    await().untilAsserted(() -> TestObservationRegistryAssert.assertThat(observations)
                            .hasObservationWithNameEqualTo("lease.start"));
                });
    }

    @Test
    void withoutAnyRegistryNothingIsObserved() {
        alone.run(context -> assertThat(context).hasNotFailed().doesNotHaveBean(LeaseObservations.class));
    }

    @Test
    void withoutMicrometerNothingIsObserved() {
        alone.withClassLoader(new FilteredClassLoader("io.micrometer"))
                .run(context -> assertThat(context).hasNotFailed().doesNotHaveBean(LeaseObservations.class));
    }

    @Test
    void withoutALeaseNothingIsObserved() {
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        LeaseObservationAutoConfiguration.class,
                        ObservationAutoConfiguration.class,
                        MetricsAutoConfiguration.class))
                .withBean("simple", MeterRegistry.class, () -> simple)
                .run(context -> assertThat(context).hasNotFailed().doesNotHaveBean(LeaseObservations.class));
    }

    @Test
    void beansThatAreMadeLateDoNotComeTooLateForTheLease() {
        boot.withInitializer(context ->
                        context.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor()))
                .withBean("simple", MeterRegistry.class, () -> simple)
                .run(context -> {
                    assertThat(context.getBeanFactory().containsSingleton("leaseObservations"))
                            .isTrue();
                });
    }

    @Test
    void observationsOfTheApplicationsOwnComeFirst() {
        LeaseObservations own = new LeaseObservations(ObservationRegistry.create());
        boot.withBean("simple", MeterRegistry.class, () -> simple)
                .withBean("own", LeaseObservations.class, () -> own)
                .run(context ->
                        assertThat(context.getBean(LeaseObservations.class)).isSameAs(own));
    }
}
