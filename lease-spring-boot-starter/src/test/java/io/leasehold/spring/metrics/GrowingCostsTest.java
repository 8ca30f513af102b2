package io.leasehold.spring.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.LeaseSettings;
import io.leasehold.internal.LeaseClock;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.LeaseStores;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import io.leasehold.spring.internal.stream.Streams;
import io.leasehold.spring.support.FakeStream;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.boot.context.annotation.Configurations;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;

/** Counts the work that would grow with the square of an application's size. {@code ScaleBenchmark} has the times. */
@NullMarked
@Tag("slow")
class GrowingCostsTest {
    static class Job {
        @LeaderOnly
        @Scheduled(cron = "0 0 2 1 1 *")
        public void run() {}
    }

    @Configuration(proxyBeanMethods = false)
    @EnableScheduling
    static class Scheduling {}

    @Test
    void aMeterOfAJobAsksNoOtherJob() {
        try (Application few = jobs(2);
                Application many = jobs(20)) {
            assertThat(many.clockReadsOfAScrape()).isPositive().isEqualTo(10 * few.clockReadsOfAScrape());
        }
    }

    @Test
    void onlyTheMeterOfItsSilenceAsksAStreamForIt() {
        try (Application application =
                new Application(20, number -> context -> context.registerBean("stream" + number, FakeStream.class))) {
            assertThat(application.clockReadsOfAScrape()).isEqualTo(20);
        }
    }

    @Test
    void theSearchForNewMetersAsksNoJobForItsStatus() {
        try (Application application = jobs(2)) {
            application.clockReads = 0;

            application.refreshes.remove().run();

            assertThat(application.clockReads).isZero();
            assertThat(application.listings).isZero();
        }
    }

    @Test
    void theCloseListsTheMetersOnceForAllJobsAndOnceForAllLeases() {
        try (Application application = jobs(20)) {
            application.work.close();
            application.leases.close();

            assertThat(application.listings).isEqualTo(2);
            assertThat(application.registry.getMeters()).isEmpty();
        }
    }

    @Test
    void theStartInspectsAllBeansNoMoreOftenForMoreJobs() {
        try (Application few = jobs(2);
                Application many = jobs(20)) {
            assertThat(many.scansOfTheStart()).isPositive().isEqualTo(few.scansOfTheStart());
        }
    }

    @Test
    void theStartSearchesForLeasesAndStoresNoMoreOftenForMoreLeases() {
        try (Application few = leases(2);
                Application many = leases(20)) {
            for (Class<?> type : List.of(LeaseStore.class, StateStore.class, LeaderLease.class)) {
                assertThat(many.scansFor(type)).as(type.getName()).isPositive().isLessThan(few.scansFor(type) + 18);
            }
        }
    }

    private static Application jobs(int size) {
        return new Application(size, number -> context -> context.registerBean("job" + number, Job.class));
    }

    private static Application leases(int size) {
        return new Application(
                size,
                number -> context -> TestPropertyValues.of("lease.leases.lease" + number + ".ttl=1h")
                        .applyTo(context));
    }

    /** A leader. The status of a job and the silence of a stream read a clock, which counts the calls of the test's thread. */
    private static final class Application implements AutoCloseable, LeaseClock {
        /** A lookup by type that Spring doesn't cache. */
        private record Scan(Class<?> type, Thread thread) {}

        private final Thread tester = Thread.currentThread();
        private final Queue<Scan> scans = new ConcurrentLinkedQueue<>();
        private final AnnotationConfigApplicationContext context =
                new AnnotationConfigApplicationContext(new DefaultListableBeanFactory() {
                    @Override
                    public String[] getBeanNamesForType(@Nullable Class<?> type, boolean nonSingletons, boolean eager) {
                        if (type != null && !eager) {
                            scans.add(new Scan(type, Thread.currentThread()));
                        }
                        return super.getBeanNamesForType(type, nonSingletons, eager);
                    }
                });
        private final SimpleMeterRegistry registry = new SimpleMeterRegistry() {
            @Override
            public List<Meter> getMeters() {
                listings++;
                return super.getMeters();
            }
        };
        private final Queue<Runnable> refreshes = new ConcurrentLinkedQueue<>();
        private final WorkMetrics work;
        private final LeaseMetrics leases;
        private int clockReads;
        private int listings;

        Application(int size, IntFunction<Consumer<GenericApplicationContext>> unit) {
            TestPropertyValues.of("lease.name=orders", "lease.ttl=1h").applyTo(context);
            for (int number = 0; number < size; number++) {
                unit.apply(number).accept(context);
            }
            context.registerBean(LeaseStores.class, MemoryOnly::new);
            context.registerBean(
                    LeaseRuntime.class,
                    () -> new LeaseRuntime(this, LeaseRuntime.SYSTEM.workers(), LeaseRuntime.SYSTEM.timer()));
            context.registerBean("taskScheduler", ThreadPoolTaskScheduler.class, this::scheduler);
            context.register(Scheduling.class);
            context.register(Configurations.getClasses(StarterAutoConfigurations.all()));
            context.refresh();
            await().until(() -> context.getBeanProvider(LeaderLifecycle.class).stream()
                    .allMatch(lease -> lease.listeners().stage() == Stage.STARTED));
            work = new WorkMetrics(
                    context.getBeanProvider(LeaderLifecycle.class)::stream,
                    context.getBeanProvider(Streams.class)::stream,
                    refreshes::add);
            leases = context.getBean(LeaseMetrics.class);
            work.bindTo(registry);
            leases.bindTo(registry);
        }

        private ThreadPoolTaskScheduler scheduler() {
            ThreadPoolTaskScheduler scheduler = new ThreadPoolTaskScheduler();
            InstantSource counted = () -> {
                countRead();
                return Instant.parse("2030-06-01T00:00:00Z");
            };
            scheduler.setClock(counted.withZone(ZoneOffset.UTC));
            return scheduler;
        }

        private void countRead() {
            if (Thread.currentThread().equals(tester)) {
                clockReads++;
            }
        }

        int clockReadsOfAScrape() {
            clockReads = 0;
            assertThat(registry.getMetersAsString()).isNotEmpty();
            return clockReads;
        }

        /** Omits the other threads, which poll. */
        long scansOfTheStart() {
            return scans.stream().filter(scan -> scan.thread().equals(tester)).count();
        }

        long scansFor(Class<?> type) {
            return scans.stream().filter(scan -> scan.type().equals(type)).count();
        }

        @Override
        public long nanoTime() {
            countRead();
            return SYSTEM.nanoTime();
        }

        @Override
        public long currentTimeMillis() {
            return SYSTEM.currentTimeMillis();
        }

        @Override
        public void close() {
            context.close();
        }
    }

    private static final class MemoryOnly implements LeaseStores {
        @Override
        public LeaseStore leaseStore(LeaseSettings settings) {
            return MemoryStores.lease();
        }

        @Override
        public StateStore stateStore(LeaseSettings settings) {
            return MemoryStores.state();
        }
    }
}
