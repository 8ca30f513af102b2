package io.leasehold.spring.internal.container;

import static io.leasehold.spring.internal.job.JobCluster.at;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.SurrenderReason;
import io.leasehold.TestClock;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.LeadershipAcquired;
import io.leasehold.spring.LeadershipLost;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.internal.job.JobCluster;
import io.leasehold.spring.internal.job.JobCluster.Instance;
import io.leasehold.spring.support.FakeContainer;
import io.leasehold.spring.support.ManualScheduler;
import io.leasehold.spring.support.Replica;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.leasehold.store.LeaseStore;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.ApplicationContext;
import org.springframework.context.event.ApplicationEventMulticaster;
import org.springframework.context.event.EventListener;
import org.springframework.context.event.SimpleApplicationEventMulticaster;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.annotation.Order;
import org.springframework.scheduling.annotation.Scheduled;

/** A listener of {@link LeadershipAcquired} throws. */
@NullMarked
class FailedPreparationTest {
    private final TestClock clock = TestClock.running();
    private final LeaseStore store = MemoryStores.lease();
    private final FakeContainer container = new FakeContainer("container");
    private final Cache cache = new Cache();

    static class Cache {
        final AtomicInteger attempts = new AtomicInteger();
        volatile boolean fails = true;

        @Order(0)
        @EventListener(LeadershipAcquired.class)
        void load() {
            attempts.incrementAndGet();
            if (fails) {
                throw new IllegalStateException("can't load");
            }
        }
    }

    private Replica start(Consumer<GenericApplicationContext> more) {
        return Replica.start(
                store,
                context -> {
                    clock.applyTo(context);
                    context.registerBean(Cache.class, () -> cache);
                    more.accept(context);
                },
                container);
    }

    @Test
    void noWorkBeginsUntilItSucceedsAndOnlyItIsRetried() {
        try (Replica leader = start(
                context -> TestPropertyValues.of("lease.start-attempts=1000").applyTo(context))) {
            clock.advanceUntil(Duration.ofMillis(100), () -> cache.attempts.get() > 2);
            assertThat(container.calls()).isEmpty();
            assertThat(leader.listeners().startFailure()).contains("A listener of LeadershipAcquired failed");

            cache.fails = false;
            clock.advanceUntil(Duration.ofMillis(100), container::isRunning);

            assertThat(leader.events().published()).hasExactlyElementsOfTypes(LeadershipAcquired.class);
            assertThat(leader.listeners().startFailure()).isNull();
        }
    }

    @Test
    void theLeaseGoesToAnInstanceThatCanPrepare() {
        try (Replica failing = start(Replica::restingAfterAnOffer);
                Replica healthy = Replica.start(store, new FakeContainer("container"))) {
            clock.advanceUntil(Duration.ofMillis(100), healthy.lease()::isHeld);

            assertThat(container.calls()).doesNotContain("start");
            assertThat(failing.events().published())
                    .last()
                    .extracting("reason")
                    .isEqualTo(SurrenderReason.LISTENER_FAILED);
        }
    }

    private ApplicationContextRunner twoLeases() {
        return new ApplicationContextRunner()
                .withConfiguration(StarterAutoConfigurations.all())
                .withInitializer(clock::applyTo)
                .withPropertyValues(
                        "lease.store=none",
                        "lease.state.store=none",
                        "lease.start-attempts=1000",
                        "lease.leases.orders.ttl=1h",
                        "lease.leases.reports.ttl=1h");
    }

    private static List<String> startedLeases(ApplicationContext context) {
        return context.getBeanProvider(LeaderLifecycle.class).stream()
                .map(ManagedLease.ACCESSOR::get)
                .filter(lease -> lease.group().hasTerm() && lease.group().supervisor() != null)
                .map(ManagedLease::name)
                .toList();
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void withSeveralLeasesItHoldsBackOnlyTheLeaseOfItsEvent(CapturedOutput log) {
        twoLeases()
                .withBean(ReportsCache.class, () -> new ReportsCache(cache::load))
                .run(context -> {
                    clock.advanceUntil(
                            Duration.ofMillis(100),
                            () -> cache.attempts.get() > 2
                                    && !startedLeases(context).isEmpty());
                    assertThat(startedLeases(context)).containsExactly("orders");
                    assertThat(log).contains("No work begins until it succeeds");

                    cache.fails = false;
                    clock.advanceUntil(
                            Duration.ofMillis(100), () -> startedLeases(context).size() == 2);
                });
    }

    /** Each lease would otherwise wait for the preparation of the other. */
    @Test
    void listenersThatNeedEachOthersLeaseBlockNone() {
        twoLeases().withUserConfiguration(Caches.class, Loader.class).run(context -> {
            clock.advanceUntil(
                    Duration.ofMillis(100), () -> startedLeases(context).size() == 2);

            assertThat(context.getBean(Caches.class).loaded()).containsExactlyInAnyOrder("orders", "reports");
        });
    }

    record ReportsCache(Runnable load) {
        @EventListener
        void on(LeadershipAcquired event) {
            if (event.name().equals("reports")) {
                load.run();
            }
        }
    }

    record Loader(Caches caches) {
        @EventListener(LeadershipAcquired.class)
        void loadOrders() {
            caches.loadOrders();
        }

        @EventListener(LeadershipAcquired.class)
        void loadReports() {
            caches.loadReports();
        }
    }

    static class Caches {
        private final Set<String> loaded = ConcurrentHashMap.newKeySet();

        @LeaderOnly(value = "orders", onStandby = LeaderOnly.OnStandby.THROW)
        void loadOrders() {
            loaded.add("orders");
        }

        @LeaderOnly(value = "reports", onStandby = LeaderOnly.OnStandby.THROW)
        void loadReports() {
            loaded.add("reports");
        }

        Set<String> loaded() {
            return loaded;
        }
    }

    /** Such a multicaster doesn't say which listener has failed, and no listener may get the event twice in a term. */
    @Test
    void withTheApplicationsOwnMulticasterTheNextTermRetriesAll() {
        try (Replica leader = start(context -> context.registerBean(
                "applicationEventMulticaster",
                ApplicationEventMulticaster.class,
                () -> new SimpleApplicationEventMulticaster()))) {
            await().until(() -> !leader.events().published().isEmpty());
            assertThat(leader.events().published()).hasExactlyElementsOfTypes(LeadershipLost.class);
            assertThat(container.calls()).doesNotContain("start");

            cache.fails = false;
            clock.advanceUntil(Duration.ofMinutes(5), container::isRunning);

            assertThat(cache.attempts).hasValue(2);
        }
    }

    @Test
    void aJobThatBecomesDueMeanwhileRunsOnceAfterwards() {
        try (JobCluster cluster = new JobCluster()) {
            cluster.set("lease.start-attempts=1000");
            Instance leader = cluster.start(new ManualScheduler(at("01 01:30")), Hourly.class, Cache.class);
            Cache failing = leader.context().getBean(Cache.class);
            await().until(() -> failing.attempts.get() > 0);
            leader.runUntil("01 03:10");
            assertThat(cluster.attempts()).isEmpty();

            failing.fails = false;
            leader.context()
                    .getBean(TestClock.class)
                    .advanceUntil(
                            Duration.ofMillis(100),
                            () -> leader.lifecycle().listeners().stage() == Stage.STARTED);
            leader.runUntil("01 03:20");

            assertThat(cluster.runs()).hasSize(1);
        }
    }

    static class Hourly {
        private final JobCluster.Work work;

        Hourly(JobCluster.Work work) {
            this.work = work;
        }

        @LeaderOnly
        @Scheduled(cron = "0 0 * * * *")
        public void run() throws Exception {
            work.run();
        }
    }
}
