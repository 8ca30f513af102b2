package io.leasehold.spring.internal.container;

import static io.leasehold.spring.LeaderOnly.OnStandby.SKIP;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.LeaseStatus.Phase;
import io.leasehold.TestClock;
import io.leasehold.internal.Workers;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.context.LifecycleAutoConfiguration;
import org.springframework.boot.autoconfigure.task.TaskSchedulingAutoConfiguration;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;

/**
 * Work that outlasts the ttl, with the default lease settings and a lease in the application's database. Spring's timeouts are in
 * real time, so they are either an hour or a millisecond.
 */
@Tag("slow")
class PlannedStopTest {
    private static final String SPRING_WAITS = "spring.lifecycle.timeout-per-shutdown-phase=1h";
    private static final String SPRING_GIVES_UP = "spring.lifecycle.timeout-per-shutdown-phase=1ms";
    private static final Duration TTL = Duration.ofSeconds(30);
    private static final Duration RENEW = Duration.ofSeconds(5);
    private static final Duration STEP_DOWN_TIMEOUT = Duration.ofMinutes(1);

    private final TestClock clock = TestClock.stopped();
    private final String url = "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1";
    private final JdbcTemplate database = new JdbcTemplate(new DriverManagerDataSource(url, "sa", ""));
    private final List<LeaderLease> memberLeases = new CopyOnWriteArrayList<>();
    private Consumer<ConfigurableApplicationContext> customizer = context -> {};
    private final CountDownLatch begun = new CountDownLatch(1);
    private final CompletableFuture<Boolean> finish = new CompletableFuture<>();

    enum Work {
        JOB("lease.name=orders"),
        PARTITION("lease.leases.orders.partitions=1");

        final String property;

        Work(String property) {
            this.property = property;
        }
    }

    @EnableScheduling
    static class Scheduling {}

    static class Service {
        @LeaderOnly(value = "orders", onStandby = SKIP)
        public void call(Runnable work) {
            work.run();
        }
    }

    /** The application, and the lease whose work is running. */
    private interface Scenario {
        void run(ConfigurableApplicationContext context, LeaderLease lease) throws Exception;
    }

    @AfterEach
    void endTheWork() {
        finish.complete(true);
    }

    private void working(Work work, Scenario scenario, String... properties) {
        Runnable ignoringInterrupts = () -> {
            begun.countDown();
            finish.join();
        };
        working(work, ignoringInterrupts, scenario, properties);
    }

    private void working(Work kind, Runnable work, Scenario scenario, String... properties) {
        ApplicationContextRunner runner = new ApplicationContextRunner()
                .withConfiguration(StarterAutoConfigurations.all())
                .withConfiguration(AutoConfigurations.of(
                        DataSourceAutoConfiguration.class,
                        LifecycleAutoConfiguration.class,
                        TaskSchedulingAutoConfiguration.class))
                .withUserConfiguration(Scheduling.class)
                .withInitializer(clock::applyTo)
                .withInitializer(this::driveMemberLeases)
                .withInitializer(context -> customizer.accept(context))
                .withPropertyValues(
                        "lease.store=jdbc",
                        "lease.jdbc.initialize-schema=always",
                        "lease.step-down-timeout=" + STEP_DOWN_TIMEOUT,
                        "spring.datasource.url=" + url,
                        kind.property)
                .withPropertyValues(properties);
        (kind == Work.JOB ? runner.withBean(Service.class) : runner).run(context -> {
            try {
                LeaderLease lease = kind == Work.JOB ? beginJob(context, work) : beginAction(context, work);
                begun.await();
                scenario.run(context.getSourceApplicationContext(), lease);
            } finally {
                finish.complete(true);
            }
        });
    }

    private void driveMemberLeases(ConfigurableApplicationContext context) {
        context.getBeanFactory().addBeanPostProcessor(new BeanPostProcessor() {
            @Override
            public Object postProcessBeforeInitialization(Object bean, String name) {
                if (bean instanceof Partitions partitions) {
                    partitions.prepareLeases(((Consumer<LeaderLease>) clock::drive).andThen(memberLeases::add));
                }
                return bean;
            }
        });
    }

    private LeaderLease beginJob(ConfigurableApplicationContext context, Runnable work) {
        LeaderLifecycle lifecycle = context.getBeanProvider(LeaderLifecycle.class).stream()
                .filter(each -> each.lease().settings().name().equals("orders"))
                .findFirst()
                .orElseThrow();
        await().until(() -> lifecycle.listeners().stage() == Stage.STARTED);
        Service service = context.getBean(Service.class);
        context.getBean(ThreadPoolTaskScheduler.class).execute(() -> service.call(work));
        return lifecycle.lease();
    }

    private LeaderLease beginAction(ConfigurableApplicationContext context, Runnable work) {
        Partitions partitions = context.getBean(Partitions.class);
        await().until(() -> !partitions.held().isEmpty());
        partitions.forEach("work", context.getBean(ThreadPoolTaskScheduler.class), partition -> work.run());
        return memberLeases.get(0);
    }

    private static CompletableFuture<Void> stopping(Runnable stop, LeaderLease lease) {
        CompletableFuture<Void> stopped = CompletableFuture.runAsync(stop, Workers.SHARED);
        await().until(() -> lease.status().phase() == Phase.DRAINING);
        return stopped;
    }

    /** Fails if the leader leaves out a renewal. */
    private void renewFor(Duration time, LeaderLease lease) {
        for (long i = 0; i < time.dividedBy(RENEW); i++) {
            clock.advance(RENEW);
            await().pollInterval(Duration.ofMillis(2))
                    .until(() ->
                            lease.isHeld() && lease.status().sinceConfirmed().isZero());
        }
    }

    /** Gives the leader its chance to renew at each interval. */
    private void assertExpires(LeaderLease lease) {
        Lease term = lease.current().orElseThrow();
        // One more, because a step that was still running may renew at the first.
        for (long i = 0; i <= TTL.dividedBy(RENEW); i++) {
            clock.advance(RENEW);
            await().until(() -> lease.status().sinceConfirmed().isZero() || electionIsAtRest());
        }
        assertThat(term.isHeld()).isFalse();
        assertThat(isReleased()).isFalse();
    }

    private static boolean electionIsAtRest() {
        return Thread.getAllStackTraces().values().stream()
                .flatMap(Stream::of)
                .noneMatch(frame -> frame.getClassName().endsWith(".ElectionRunner")
                        && frame.getMethodName().equals("step"));
    }

    private boolean isReleased() {
        return database.queryForList("select released from lease where name in ('orders', 'orders-0')", Boolean.class)
                .equals(List.of(true));
    }

    @ParameterizedTest
    @EnumSource
    void aShutdownRenewsForAsLongAsSpringWaits(Work work) {
        working(
                work,
                (context, lease) -> {
                    CompletableFuture<Void> closed = stopping(context::close, lease);

                    renewFor(STEP_DOWN_TIMEOUT.multipliedBy(2), lease);

                    assertThat(closed).isNotDone();
                    finish.complete(true);
                    closed.get();
                    assertThat(isReleased()).isTrue();
                },
                SPRING_WAITS);
    }

    @ParameterizedTest
    @EnumSource
    void aShutdownRenewsWhileTheSchedulerAwaitsItsTermination(Work work) {
        working(
                work,
                (context, lease) -> {
                    ThreadPoolTaskScheduler scheduler = context.getBean(ThreadPoolTaskScheduler.class);
                    CompletableFuture<Void> closed = stopping(context::close, lease);
                    await().until(scheduler.getScheduledExecutor()::isShutdown);

                    renewFor(STEP_DOWN_TIMEOUT.multipliedBy(2), lease);

                    finish.complete(true);
                    closed.get();
                    assertThat(isReleased()).isTrue();
                },
                SPRING_GIVES_UP,
                "spring.task.scheduling.shutdown.await-termination=true",
                "spring.task.scheduling.shutdown.await-termination-period=1h");
    }

    @Test
    void aTimeThatASchedulerAwaitsInCodeNeedsTheStepDownTimeout() {
        ThreadPoolTaskScheduler scheduler = new ThreadPoolTaskScheduler();
        scheduler.setWaitForTasksToCompleteOnShutdown(true);
        scheduler.setAwaitTerminationSeconds(3600);
        customizer = context -> ((GenericApplicationContext) context)
                .registerBean("taskScheduler", ThreadPoolTaskScheduler.class, () -> scheduler);
        working(
                Work.JOB,
                (context, lease) -> {
                    CompletableFuture<Void> closed = stopping(context::close, lease);
                    await().until(scheduler.getScheduledExecutor()::isShutdown);

                    renewFor(STEP_DOWN_TIMEOUT.multipliedBy(2), lease);

                    finish.complete(true);
                    closed.get();
                    assertThat(isReleased()).isTrue();
                },
                SPRING_GIVES_UP,
                "lease.step-down-timeout=1h");
    }

    @ParameterizedTest
    @CsvSource({"JOB, 0", "PARTITION, 0", "JOB, 1"})
    void aShutdownThatHangsWhileItDestroysBeansLosesTheLease(Work work, int awaitedMinutes) {
        CountDownLatch destroying = new CountDownLatch(1);
        DisposableBean client = () -> {
            destroying.countDown();
            finish.join();
        };
        customizer = context -> ((GenericApplicationContext) context)
                .registerBean(DisposableBean.class, () -> client, bean -> bean.setDependsOn("taskScheduler"));
        working(
                work,
                (context, lease) -> {
                    CompletableFuture<Void> unused = stopping(context::close, lease);
                    destroying.await();

                    renewFor(STEP_DOWN_TIMEOUT.plusMinutes(awaitedMinutes), lease);

                    assertExpires(lease);
                },
                SPRING_GIVES_UP,
                "spring.task.execution.shutdown.await-termination-period=" + awaitedMinutes + "m");
    }

    @ParameterizedTest
    @EnumSource
    void theLeaseIsReleasedIfSpringsInterruptEndsTheWork(Work work) {
        Runnable untilInterrupted = () -> {
            begun.countDown();
            try {
                new CountDownLatch(1).await();
            } catch (InterruptedException e) {
                finish.complete(true);
            }
        };
        working(
                work,
                untilInterrupted,
                (context, lease) -> {
                    context.close();

                    assertThat(isReleased()).isTrue();
                },
                SPRING_GIVES_UP);
    }

    @ParameterizedTest
    @EnumSource
    @Tag("full")
    void aCloseDoesNotWaitForWorkThatSpringHasGivenUpOn(Work work) {
        working(
                work,
                (context, lease) -> {
                    context.close();

                    assertExpires(lease);
                },
                SPRING_GIVES_UP);
    }

    @ParameterizedTest
    @EnumSource
    void renewalsEndWhenAPauseHasStoppedWaiting(Work work) {
        working(
                work,
                (context, lease) -> {
                    context.pause();
                    await().until(() -> lease.status().phase() == Phase.DRAINING);

                    assertExpires(lease);
                },
                SPRING_GIVES_UP);
    }

    @Test
    void aShutdownThatHangsLosesTheLeaseAStepDownTimeoutAfterSpringsTimeouts() {
        working(
                Work.JOB,
                (context, lease) -> {
                    CompletableFuture<Void> unused = stopping(context.getBean(LeaderLifecycle.class)::stop, lease);

                    renewFor(STEP_DOWN_TIMEOUT.plusMinutes(1).minus(RENEW), lease);

                    assertExpires(lease);
                },
                "spring.lifecycle.timeout-per-shutdown-phase=30s");
    }

    @Test
    void aShutdownLengthensAStepDownThatIsUnderWay() {
        working(
                Work.JOB,
                (context, lease) -> {
                    ThreadPoolTaskScheduler scheduler = context.getBean(ThreadPoolTaskScheduler.class);
                    lease.stepDown();
                    renewFor(TTL, lease);
                    CompletableFuture<Void> closed = stopping(context::close, lease);
                    await().until(() -> !scheduler.isRunning());

                    renewFor(STEP_DOWN_TIMEOUT, lease);

                    finish.complete(true);
                    closed.get();
                },
                SPRING_WAITS);
    }

    @Test
    void aStopRenewsALeaseThatTheSpreadHasMadeStepDown() {
        working(
                Work.JOB,
                (context, lease) -> {
                    CompletableFuture<Void> stopped = stopping(context::stop, lease);

                    renewFor(STEP_DOWN_TIMEOUT.multipliedBy(2), lease);

                    finish.complete(true);
                    stopped.get();
                },
                SPRING_WAITS,
                "lease.name=shop",
                "lease.spread=true",
                "lease.leases.orders.ttl=30s",
                "lease.leases.invoices.ttl=30s");
    }

    @Test
    void aStopIsReportedOnlyAfterTheStepDownTimeoutAndTheLeaseThenExpires() {
        working(Work.JOB, (context, lease) -> {
            MeterRegistry meters = new SimpleMeterRegistry();
            context.getBeanProvider(MeterBinder.class).forEach(binder -> binder.bindTo(meters));
            HealthIndicator health = context.getBean(HealthIndicator.class);
            lease.stepDown();

            renewFor(STEP_DOWN_TIMEOUT.minus(RENEW), lease);
            assertThat(meters.get("lease.listeners.stop.unconfirmed").gauge().value())
                    .isZero();
            assertThat(health.health()).extracting("status").isEqualTo(Status.UP);

            assertExpires(lease);
            clock.advanceUntil(
                    () -> meters.get("lease.listeners.stop.unconfirmed").gauge().value() == 1);
            assertThat(health.health()).extracting("status").isEqualTo(Status.DOWN);
        });
    }

    @Test
    void workThatOutlivesItsTermIsReportedBeforeTheStepDownTimeout() {
        working(
                Work.JOB,
                (context, lease) -> {
                    LeaderLifecycle lifecycle = context.getBean(LeaderLifecycle.class);
                    clock.advance(TTL);
                    await().until(() -> lifecycle.listeners().stage() == Stage.STOPPING);

                    clock.advanceUntil(() -> lifecycle.listeners().stage() == Stage.STOP_NOT_CONFIRMED);
                },
                "lease.step-down-timeout=300d");
    }
}
