package io.leasehold.spring.internal.job;

import static io.leasehold.spring.LeaderOnly.OnStandby.SKIP;
import static io.leasehold.spring.internal.job.JobCluster.at;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.internal.Workers;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.internal.job.JobCluster.Instance;
import io.leasehold.spring.support.Hold;
import io.leasehold.spring.support.SetupOutcome;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.SchedulingConfigurer;
import org.springframework.scheduling.concurrent.SimpleAsyncTaskScheduler;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import org.springframework.scheduling.support.NoOpTaskScheduler;

/** The thread of a job with {@code longRunning}, its times, and where the attribute is refused. */
@NullMarked
@Tag("slow")
@ExtendWith(OutputCaptureExtension.class)
class LongJobTest {
    private static final String WARNING = "can't be given another thread";

    private final Probe probe = new Probe();
    private final ApplicationContextRunner application = new ApplicationContextRunner()
            .withConfiguration(StarterAutoConfigurations.all())
            .withPropertyValues("lease.name=orders", "lease.store=none", "lease.ttl=1h")
            .withBean(Probe.class, () -> probe)
            .withBean(Quick.class);

    static final class Probe {
        final Hold hold = new Hold(1);
        final AtomicInteger quickRuns = new AtomicInteger();
        final List<Thread> longRuns = new CopyOnWriteArrayList<>();
        volatile Runnable afterHold = () -> {};

        void runLong() {
            longRuns.add(Thread.currentThread());
            hold.pass();
            afterHold.run();
        }
    }

    abstract static class WithProbe {
        @Autowired
        @SuppressWarnings("NullAway.Init")
        Probe probe;
    }

    @EnableScheduling
    static class Quick extends WithProbe {
        @LeaderOnly
        @Scheduled(fixedDelay = 5)
        void run() {
            probe.quickRuns.incrementAndGet();
        }
    }

    static class Delay extends WithProbe {
        @LeaderOnly(longRunning = true)
        @Scheduled(fixedDelay = 5)
        void run() {
            probe.runLong();
        }
    }

    static class Rate extends WithProbe {
        @LeaderOnly(longRunning = true)
        @Scheduled(fixedRate = 5)
        void run() {
            probe.runLong();
        }
    }

    static class Cron extends WithProbe {
        @LeaderOnly(longRunning = true)
        @Scheduled(cron = "* * * * * *")
        void run() {
            probe.runLong();
        }
    }

    static class CaughtUp extends WithProbe {
        @LeaderOnly(longRunning = true, catchUp = "1h")
        @Scheduled(fixedDelay = 5)
        void run() {
            probe.runLong();
        }
    }

    @LeaderOnly(longRunning = true)
    static class Once extends WithProbe {
        @Scheduled(initialDelay = 0)
        void run() {
            probe.runLong();
        }
    }

    static class Requested extends WithProbe {
        @LeaderOnly(longRunning = true)
        @Scheduled(initialDelay = 3_600_000, fixedDelay = 3_600_000)
        void run() {
            probe.runLong();
        }
    }

    static class Qualified extends WithProbe {
        @LeaderOnly(longRunning = true)
        @Scheduled(fixedDelay = 5, scheduler = "reports")
        void run() {
            probe.runLong();
        }
    }

    @SuppressWarnings("ImmutableEnumChecker")
    enum Scheduler {
        POOL(runner -> runner.withBean(ThreadPoolTaskScheduler.class)),
        VIRTUAL(runner -> runner.withBean(SimpleAsyncTaskScheduler.class, () -> {
            SimpleAsyncTaskScheduler scheduler = new SimpleAsyncTaskScheduler();
            scheduler.setVirtualThreads(true);
            return scheduler;
        })),
        EXECUTOR(runner -> runner.withBean(ScheduledExecutorService.class, () -> Executors.newScheduledThreadPool(1))),
        /** As with Spring Cloud GCP. Spring then starts a thread of its own. */
        AMBIGUOUS(runner -> runner.withBean("publisher", ThreadPoolTaskScheduler.class)
                .withBean("subscriber", ThreadPoolTaskScheduler.class));

        final UnaryOperator<ApplicationContextRunner> beans;

        Scheduler(UnaryOperator<ApplicationContextRunner> beans) {
            this.beans = beans;
        }
    }

    static Stream<Arguments> schedulersAndJobs() {
        return Stream.of(Scheduler.values())
                .flatMap(scheduler -> Stream.of(
                                Delay.class, Rate.class, Cron.class, CaughtUp.class, Once.class, Requested.class)
                        .map(job -> Arguments.of(scheduler, job)));
    }

    private void duringARun(ApplicationContextRunner runner, Class<?> job, Consumer<ApplicationContext> steps) {
        runner.withBean("job", job).run(context -> {
            try (Hold hold = probe.hold) {
                LeaderLifecycle leader = context.getBean(LeaderLifecycle.class);
                await().until(() -> leader.listeners().stage() == Stage.STARTED);
                if (job == Requested.class) {
                    leader.runJob("job.run");
                }
                hold.awaitBlocked();
                steps.accept(context);
            }
        });
    }

    private void awaitQuickRuns() {
        int before = probe.quickRuns.get();
        await().until(() -> probe.quickRuns.get() > before + 5);
    }

    @ParameterizedTest
    @MethodSource("schedulersAndJobs")
    void itBlocksNoOtherJobAndLeavesNoThreadBehind(Scheduler scheduler, Class<?> job, CapturedOutput log) {
        duringARun(scheduler.beans.apply(application), job, _ -> {
            awaitQuickRuns();

            assertThat(probe.longRuns).hasSize(1);
        });

        await().until(() -> probe.longRuns.stream().noneMatch(Thread::isAlive));
        assertThat(log).doesNotContain(WARNING);
    }

    @Test
    void itKeepsTheErrorHandlerTheDecoratorAndTheObservation() {
        ThreadLocal<@Nullable String> tenant = new ThreadLocal<>();
        CompletableFuture<Throwable> handled = new CompletableFuture<>();
        ThreadPoolTaskScheduler scheduler = new ThreadPoolTaskScheduler();
        scheduler.setErrorHandler(handled::complete);
        scheduler.setTaskDecorator(task -> () -> {
            tenant.set("shop");
            task.run();
            tenant.remove();
        });
        ObservationRegistry observations = ObservationRegistry.create();
        observations.observationConfig().observationHandler(_ -> true);
        probe.afterHold = () -> {
            Observation observation = observations.getCurrentObservation();
            throw new IllegalStateException(tenant.get() + " "
                    + (observation == null ? "" : observation.getContext().getName()));
        };
        ApplicationContextRunner runner = application
                .withBean(ThreadPoolTaskScheduler.class, () -> scheduler)
                .withBean(SchedulingConfigurer.class, () -> tasks -> tasks.setObservationRegistry(observations));

        duringARun(runner, Once.class, _ -> {
            probe.hold.open();

            assertThat(handled.join()).hasMessage("shop tasks.scheduled.execution");
        });
    }

    @Test
    void theOtherTasksGetNoSecondThreadAfterTheRun() {
        duringARun(Scheduler.POOL.beans.apply(application), Once.class, context -> {
            ThreadPoolTaskScheduler scheduler = context.getBean(ThreadPoolTaskScheduler.class);
            List<String> order = new CopyOnWriteArrayList<>();
            try (Hold first = new Hold(1)) {
                scheduler.execute(() -> {
                    first.pass();
                    order.add("first");
                });
                first.awaitBlocked();
                scheduler.execute(() -> order.add("second"));

                probe.hold.open();
                await().until(() -> scheduler.getPoolSize() == 1);
            }

            await().until(() -> order.size() == 2);
            assertThat(order).containsExactly("first", "second");
            awaitQuickRuns();
            scheduler.setPoolSize(4);
        });
    }

    @Test
    void itRunsOnTheSchedulerThatItNames() {
        ApplicationContextRunner runner = application
                .withBean("taskScheduler", ThreadPoolTaskScheduler.class)
                .withBean("reports", ThreadPoolTaskScheduler.class);

        duringARun(
                runner,
                Qualified.class,
                _ -> assertThat(probe.longRuns.getFirst().getName()).startsWith("reports-"));
    }

    @Test
    void aSchedulerThatCannotGrowIsReported(CapturedOutput log) {
        ApplicationContextRunner runner =
                application.withBean(ScheduledExecutorService.class, Executors::newSingleThreadScheduledExecutor);

        duringARun(runner, Delay.class, _ -> assertThat(log).contains("job.run", WARNING));
    }

    @Test
    void aSchedulerThatRunsNothingIsLeftAlone(CapturedOutput log) {
        application
                .withBean(NoOpTaskScheduler.class)
                .withBean(Delay.class)
                .run(context -> assertThat(context).hasNotFailed());

        assertThat(log).doesNotContain(WARNING);
    }

    static class Nightly extends JobCluster.WithWork {
        @LeaderOnly(longRunning = true)
        @Scheduled(cron = "0 0 2 * * *")
        void run() throws Exception {
            work.run();
        }
    }

    static class NightlyCaughtUp extends JobCluster.WithWork {
        @LeaderOnly(longRunning = true, catchUp = "1h")
        @Scheduled(cron = "0 0 2 * * *")
        void run() throws Exception {
            work.run();
        }
    }

    static class Called {
        final Hold hold = new Hold(1);

        Hold hold() {
            return hold;
        }

        @LeaderOnly(longRunning = true, onStandby = SKIP)
        @Scheduled(cron = "-")
        void run() {
            hold.pass();
        }
    }

    @ParameterizedTest
    @ValueSource(classes = {Nightly.class, NightlyCaughtUp.class})
    void theNextLeaderRunsATimeThatFellIntoTheWait(Class<?> job) {
        try (JobCluster cluster = new JobCluster()) {
            Instance leader = cluster.lead("01 01:59", job, Called.class);
            Instance standby = cluster.standBy("01 01:59", job, Called.class);
            Called called = leader.context().getBean(Called.class);
            try (Hold hold = called.hold()) {
                Workers.SHARED.execute(called::run);
                hold.awaitBlocked();
                leader.lease().rest(Duration.ofDays(1));

                leader.runUntil("01 02:01");
                standby.runUntil("01 02:01");
                assertThat(cluster.runs()).isEmpty();
            }

            standby.awaitLeading().runUntil("01 02:02");
            assertThat(cluster.runs()).containsExactly(at("01 02:00"));
        }
    }

    static class NoJob {
        @LeaderOnly(longRunning = true, onStandby = SKIP)
        void run() {}
    }

    @LeaderOnly(longRunning = true)
    static class ClassWithoutJob {
        @LeaderOnly(onStandby = SKIP)
        void run() {}
    }

    @ParameterizedTest
    @ValueSource(classes = {NoJob.class, ClassWithoutJob.class})
    void itIsRefusedWithoutAJob(Class<?> type) {
        assertThat(SetupOutcome.problemsOf(application.withBean(type)))
                .singleElement()
                .asString()
                .contains("longRunning = true", type.getName(), "only to @Scheduled methods");
    }
}
