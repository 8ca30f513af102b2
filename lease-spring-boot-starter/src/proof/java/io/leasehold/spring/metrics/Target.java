package io.leasehold.spring.metrics;

import io.leasehold.LeaderLease;
import io.leasehold.TestClock;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.simulation.ThreadsAccess;
import io.leasehold.spring.support.ManualScheduler;
import io.leasehold.spring.support.Replica;
import io.micrometer.core.instrument.Clock;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.observation.DefaultMeterObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.scheduling.concurrent.CustomizableThreadFactory;

/** One instance of an application with the default timings, and with its own clock, threads and Prometheus registry. */
@NullMarked
final class Target {
    private record Waiter(BooleanSupplier condition, CompletableFuture<Boolean> released) {}

    final AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
    final String labels;

    private final ThreadGroup group = new ThreadGroup("sim");
    private final ExecutorService workers;
    private final TestClock clock;
    private final ManualScheduler scheduler;
    private final PrometheusMeterRegistry registry;
    private final Set<Waiter> waiters = ConcurrentHashMap.newKeySet();
    private final List<ProblemGauges> problems = new CopyOnWriteArrayList<>();
    private volatile boolean serving;
    private volatile boolean closing;

    Target(String job, String instance, Instant now) {
        labels = "job=\"%s\",instance=\"%s\"".formatted(job, instance);
        CustomizableThreadFactory factory = new CustomizableThreadFactory("sim-" + instance + "-");
        factory.setThreadGroup(group);
        factory.setDaemon(true);
        workers = Executors.newCachedThreadPool(factory);
        clock = TestClock.stoppedAt(now, workers);
        // A real clock has always passed the time of the job that it runs.
        scheduler = new ManualScheduler(now.plusMillis(1));
        registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT, new PrometheusRegistry(), new MeterClock());
        ObservationRegistry observations = ObservationRegistry.create();
        observations
                .observationConfig()
                .observationHandler(
                        DefaultMeterObservationHandler.builder(registry).build());
        context.registerBean(ObservationRegistry.class, () -> observations);
        context.registerBean("taskScheduler", ManualScheduler.class, () -> scheduler);
        context.registerBean(Target.class, () -> this);
        context.getBeanFactory().addBeanPostProcessor(new PartitionsOnClock());
        clock.applyTo(context);
        Replica.awaitingTheElection(context);
        with("lease.name=orders", "lease.holder-id=" + instance);
    }

    Target with(String... properties) {
        TestPropertyValues.of(properties).applyTo(context);
        return this;
    }

    Target with(Class<?>... beans) {
        context.register(beans);
        return this;
    }

    /** For an instance that can't get its share of the work. Its start would last until the election timeout. */
    void skipElectionWait() {
        Replica.setElectionTimeout(context, Duration.ZERO);
    }

    CompletableFuture<Void> start() {
        return CompletableFuture.runAsync(
                () -> {
                    context.register(Replica.Application.class);
                    context.refresh();
                    context.getBeansOfType(MeterBinder.class).values().forEach(meters -> meters.bindTo(registry));
                    // The starter refreshes these gauges in real time.
                    context.getBeansOfType(Partitions.class)
                            .values()
                            .forEach(partitions -> problems.add(new ProblemGauges(partitions, registry, task -> {})));
                    serving = true;
                },
                workers);
    }

    LeaderLease lease() {
        return context.getBean(LeaderLease.class);
    }

    /** Empty if the instance doesn't answer. */
    String scrape() {
        if (!serving) {
            return "";
        }
        problems.forEach(ProblemGauges::refresh);
        return registry.scrape();
    }

    void skip(Duration time) {
        clock.skip(time);
        scheduler.clock().skip(time);
    }

    /** Does all that is due: first the leases, then the waiting work, then the jobs. */
    void catchUp(ThreadsAccess threads) {
        threads.catchUp(group, clock);
        for (Waiter waiter : List.copyOf(waiters)) {
            if (closing || waiter.condition.getAsBoolean()) {
                waiters.remove(waiter);
                waiter.released.complete(true);
                threads.awaitRest();
            }
        }
        while (serving && scheduler.dispatchNext(workers)) {
            threads.awaitRest();
        }
    }

    /** Blocks a thread of the application until the condition holds or the application closes. Ignores interrupts. */
    void await(BooleanSupplier condition) {
        Waiter waiter = new Waiter(condition, new CompletableFuture<>());
        waiters.add(waiter);
        waiter.released.join();
    }

    void sleep(Duration time) {
        Instant end = now().plus(time);
        await(() -> !now().isBefore(end));
    }

    Instant now() {
        return clock.instant();
    }

    CompletableFuture<Void> close() {
        serving = false;
        closing = true;
        return CompletableFuture.runAsync(context::close, workers);
    }

    void endThreads() {
        workers.shutdown();
    }

    private final class PartitionsOnClock implements BeanPostProcessor {
        @Override
        public Object postProcessBeforeInitialization(Object bean, String name) {
            if (bean instanceof Partitions partitions) {
                clock.drive(partitions);
            }
            return bean;
        }
    }

    private final class MeterClock implements Clock {
        @Override
        public long wallTime() {
            return clock.currentTimeMillis();
        }

        @Override
        public long monotonicTime() {
            return clock.nanoTime();
        }
    }
}
