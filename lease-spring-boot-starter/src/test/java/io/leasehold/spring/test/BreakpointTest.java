package io.leasehold.spring.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.TestClock;
import io.leasehold.partition.Partition;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.LeadershipLost;
import io.leasehold.spring.autoconfigure.LeaseAutoConfiguration;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.PayloadApplicationEvent;
import org.springframework.test.context.TestPropertySource;

/** A process that resumes after a breakpoint or a suspend finds that its clocks have jumped. */
class BreakpointTest {
    private static final Duration PAUSE = Duration.ofMinutes(1);

    private final TestClock clock = TestClock.stopped();
    private final ApplicationContextRunner application = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(LeaseAutoConfiguration.class))
            .withInitializer(clock::applyTo)
            .withPropertyValues("lease.name=orders");

    @ParameterizedTest
    @ValueSource(strings = {"@LeaseTest", "none"})
    void theTermsOutlastEveryPause(String store) {
        with(store)
                .withPropertyValues("lease.leases.a.holder-id=a", "lease.leases.b.holder-id=b")
                .run(context -> {
                    List<Lease> terms = List.of(lead(context, "a"), lead(context, "b"));

                    // Stepping in a debugger leaves no time for a renewal in between.
                    for (Duration pause : List.of(Duration.ofSeconds(5), PAUSE, PAUSE, Duration.ofDays(3))) {
                        clock.skip(pause);
                        assertThat(terms).noneMatch(Lease::isSurrendering);
                    }

                    clock.advance(PAUSE);
                    for (Lease term : terms) {
                        awaitRenewal(context.getBean(term.name() + "Lease", LeaderLease.class));
                        term.state().commit("last", "1");
                        assertThat(term.isSurrendering()).isFalse();
                    }
                });
    }

    @ParameterizedTest
    @ValueSource(strings = {"@LeaseTest", "none"})
    void partitionsOutlastAPause(String store) {
        BeanPostProcessor onTheClock = new BeanPostProcessor() {
            @Override
            public Object postProcessBeforeInitialization(Object bean, String name) {
                if (bean instanceof Partitions partitions) {
                    clock.drive(partitions);
                }
                return bean;
            }
        };
        with(store)
                .withPropertyValues("lease.leases.feeds.partitions=2")
                .withInitializer(context -> context.getBeanFactory().addBeanPostProcessor(onTheClock))
                .run(context -> {
                    Partitions partitions = context.getBean(Partitions.class);
                    clock.advanceUntil(
                            Duration.ofMillis(200), () -> partitions.held().size() == 2);
                    List<Partition> before = partitions.held();

                    for (int i = 0; i < 20; i++) {
                        clock.advance(PAUSE);
                        String position = Integer.toString(i);
                        before.forEach(partition -> partition.state().commit("position", position));
                    }

                    assertThat(partitions.held()).isEqualTo(before);
                });
    }

    @Test
    void aPauseChangesNeitherTheTtlNorTheTimeOfDay() {
        with("none").run(context -> {
            Lease term = lead(context, "orders");
            LeaderLease lease = context.getBean(LeaderLease.class);

            clock.advance(Duration.ofHours(8));
            awaitRenewal(lease);

            assertThat(lease.settings().ttl()).isEqualTo(Duration.ofSeconds(30));
            assertThat(term.remaining()).isEqualTo(Duration.ofMillis(29_400));
        });
    }

    @Test
    void anOutageAfterAPauseLastsAsLongAsWithoutIt() {
        with("@LeaseTest").run(context -> {
            Lease term = lead(context, "orders");
            clock.skip(PAUSE);

            context.getBean(TestLease.class).freeze();
            clock.skip(Duration.ofSeconds(1));
            assertThat(term.isHeld()).isTrue();

            clock.skip(Duration.ofSeconds(2));
            assertThat(term.isHeld()).isFalse();
        });
    }

    @Test
    void aStepDownAfterAPauseWaitsForTheWorkUpToItsLimit() {
        CompletableFuture<Void> stopped = new CompletableFuture<>();
        with("none")
                .withInitializer(context -> context.addApplicationListener(event -> {
                    if (event instanceof PayloadApplicationEvent<?> published
                            && published.getPayload() instanceof LeadershipLost) {
                        stopped.join();
                    }
                }))
                .run(context -> {
                    Lease term = lead(context, "orders");
                    try {
                        clock.skip(PAUSE);
                        context.getBean(LeaderLease.class).stepDown();
                        assertThat(term.isHeld()).isTrue();

                        clock.skip(Duration.ofHours(1));
                        assertThat(term.isHeld()).isFalse();
                    } finally {
                        stopped.complete(null);
                    }
                });
    }

    @Test
    void aPauseStillEndsATermThatOthersCanClaim(@TempDir Path directory) {
        application.withPropertyValues("lease.file.path=" + directory).run(context -> {
            Lease term = lead(context, "orders");

            clock.skip(PAUSE);

            assertThat(term.isHeld()).isFalse();
        });
    }

    private ApplicationContextRunner with(String store) {
        return store.equals("none")
                ? application.withPropertyValues("lease.store=none")
                : application
                        .withUserConfiguration(TestLeaseConfiguration.class)
                        .withPropertyValues(LeaseTest.class
                                .getAnnotation(TestPropertySource.class)
                                .properties());
    }

    private static Lease lead(ApplicationContext context, String name) {
        context.getBeanProvider(TestLeases.class)
                .ifAvailable(leases -> leases.lease(name).grant());
        LeaderLease lease = context.getBeanProvider(LeaderLease.class).stream()
                .filter(each -> each.settings().name().equals(name))
                .findFirst()
                .orElseThrow();
        await().until(lease::isHeld);
        return lease.current().orElseThrow();
    }

    private void awaitRenewal(LeaderLease lease) {
        Instant now = Instant.ofEpochMilli(clock.currentTimeMillis());
        await().until(() -> now.equals(lease.status().lastConfirmed()));
    }
}
