package io.leasehold.spring.internal.job;

import static io.leasehold.spring.internal.job.JobCluster.at;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.job.JobCluster.Instance;
import io.leasehold.spring.internal.job.JobCluster.Work;
import io.leasehold.spring.support.ManualScheduler;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInterceptor;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.micrometer.metrics.autoconfigure.MetricsAutoConfiguration;
import org.springframework.boot.micrometer.observation.autoconfigure.ObservationAutoConfiguration;
import org.springframework.boot.micrometer.observation.autoconfigure.ScheduledTasksObservationAutoConfiguration;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.SchedulingConfigurer;
import org.springframework.scheduling.config.ScheduledTaskHolder;
import org.springframework.scheduling.config.TaskExecutionOutcome.Status;
import org.springframework.scheduling.support.ScheduledMethodRunnable;

/** What Spring's own monitoring and the OpenTelemetry agent see of a job. Each job is due once between 01:00 and 02:00. */
@NullMarked
@Tag("slow")
class JobObservationTest {
    @AutoClose
    private final JobCluster cluster = new JobCluster();

    abstract static class Job {
        @Autowired
        @SuppressWarnings("NullAway.Init")
        Work work;

        abstract void run() throws Exception;
    }

    static class Cron extends Job {
        @Override
        @LeaderOnly
        @Scheduled(cron = "0 0 * * * *")
        public void run() throws Exception {
            work.run();
        }
    }

    static class Rate extends Job {
        @Override
        @LeaderOnly
        @Scheduled(fixedRateString = "1h", initialDelayString = "1h")
        public void run() throws Exception {
            work.run();
        }
    }

    static class Delay extends Job {
        @Override
        @LeaderOnly
        @Scheduled(fixedDelayString = "1h", initialDelayString = "1h")
        public void run() throws Exception {
            work.run();
        }
    }

    static class CaughtUp extends Job {
        @Override
        @LeaderOnly(catchUp = "30m")
        @Scheduled(cron = "0 0 * * * *")
        public void run() throws Exception {
            work.run();
        }
    }

    static class OnceEverywhere extends Job {
        @Override
        @Scheduled(initialDelayString = "1h")
        public void run() throws Exception {
            work.run();
        }
    }

    @LeaderOnly
    static class Once extends OnceEverywhere {}

    static class CronEverywhere extends Job {
        @Override
        @Scheduled(cron = "0 0 * * * *")
        public void run() throws Exception {
            work.run();
        }
    }

    @LeaderOnly
    static class InheritedCron extends CronEverywhere {}

    private Instance start(Class<?>... jobs) {
        Stream<Class<?>> monitoring = Stream.of(
                SimpleMeterRegistry.class,
                ObservationAutoConfiguration.class,
                MetricsAutoConfiguration.class,
                ScheduledTasksObservationAutoConfiguration.class);
        return cluster.start(
                new ManualScheduler(at("01 01:00")),
                Stream.concat(Stream.of(jobs), monitoring).toArray(Class<?>[]::new));
    }

    /** The samples of Spring's timer, by class, method, outcome and exception. */
    private static Map<String, Long> samples(Instance instance) {
        return instance.context().getBean(MeterRegistry.class).find("tasks.scheduled.execution").timers().stream()
                .collect(Collectors.toMap(
                        timer -> List.of("code.namespace", "code.function", "outcome", "exception").stream()
                                .map(timer.getId()::getTag)
                                .collect(Collectors.joining(" ")),
                        Timer::count));
    }

    private static double skipped(Instance instance) {
        return instance.context()
                .getBean(MeterRegistry.class)
                .get("lease.calls.skipped")
                .functionCounter()
                .count();
    }

    /** What the endpoint {@code scheduledtasks} shows. */
    private static List<Status> lastExecutions(Instance instance) {
        return instance.context().getBean(ScheduledTaskHolder.class).getScheduledTasks().stream()
                .map(task -> task.getTask().getLastExecutionOutcome().status())
                .toList();
    }

    @ParameterizedTest
    @ValueSource(classes = {Cron.class, Rate.class, Delay.class, CaughtUp.class, Once.class})
    void aFailingLeaderIsNotHiddenByAStandby(Class<?> job) {
        Instance leader = start(job).awaitLeading();
        Instance standby = start(job);
        cluster.inEachRun(() -> {
            throw new IllegalStateException();
        });

        standby.runUntil("01 02:00");
        leader.runUntil("01 02:00");

        assertThat(samples(standby)).isEmpty();
        assertThat(lastExecutions(standby)).containsExactly(Status.NONE);
        assertThat(skipped(standby)).isEqualTo(job == CaughtUp.class ? 0 : 1);
        assertThat(samples(leader)).isEqualTo(Map.of(job.getCanonicalName() + " run ERROR IllegalStateException", 1L));
        assertThat(lastExecutions(leader)).containsExactly(Status.ERROR);
        assertThat(skipped(leader)).isZero();
    }

    @ParameterizedTest
    @ValueSource(classes = {Cron.class, Rate.class, Delay.class, CaughtUp.class})
    void aRunThatIsSkippedForARunningCallIsNotObserved(Class<?> job) throws Exception {
        Instance leader = start(job).awaitLeading();
        cluster.inEachRun(() -> {
            cluster.inEachRun(() -> {});
            CompletableFuture.runAsync(() -> leader.runUntil("01 02:00"), task -> new Thread(task).start())
                    .join();
        });

        leader.context().getBean(Job.class).run();

        assertThat(samples(leader)).isEmpty();
        assertThat(skipped(leader)).isOne();
        assertThat(samples(leader.runUntil("01 03:00")).values()).containsExactly(job == CaughtUp.class ? 2L : 1L);
    }

    @Test
    void aStandbyRunsTheBeansWithoutTheAnnotationThatShareAMethodWithAJob() {
        start(Cron.class).awaitLeading();

        Instance standby = start(Once.class, OnceEverywhere.class, CronEverywhere.class, InheritedCron.class)
                .runUntil("01 02:00");

        assertThat(cluster.runs()).hasSize(2);
        assertThat(skipped(standby)).isEqualTo(2);
    }

    @Test
    void aFormerLeaderKeepsTheOutcomeOfItsLastRun() {
        Instance leader = start(Cron.class).awaitLeading().runUntil("01 02:00");
        cluster.inEachRun(() -> {
            throw new IOException();
        });

        leader.runUntil("01 03:00").rest().runUntil("01 05:00");

        String job = Cron.class.getCanonicalName();
        assertThat(samples(leader))
                .isEqualTo(Map.of(job + " run SUCCESS none", 1L, job + " run ERROR UndeclaredThrowableException", 1L));
        assertThat(lastExecutions(leader)).containsExactly(Status.ERROR);
        assertThat(skipped(leader)).isEqualTo(2);
    }

    /** The agent wraps the tasks that have a trigger or a period, and asks for their method before each call. */
    @ParameterizedTest
    @ValueSource(classes = {Cron.class, Rate.class, Delay.class, CaughtUp.class})
    void theSchedulersTaskNamesTheMethodOnlyOnTheLeader(Class<?> job) throws Exception {
        List<String> spans = new CopyOnWriteArrayList<>();
        ManualScheduler scheduler = new ManualScheduler(at("01 01:00"));
        ProxyFactory agent = new ProxyFactory(TaskScheduler.class, (MethodInterceptor) call -> {
            Object[] arguments = call.getArguments().clone();
            boolean isOneTime = arguments.length == 2 && arguments[1] instanceof Instant;
            if (arguments.length > 0 && !isOneTime && arguments[0] instanceof ScheduledMethodRunnable task) {
                arguments[0] = (Runnable) () -> {
                    spans.add(task.getMethod().getDeclaringClass().getSimpleName() + "."
                            + task.getMethod().getName());
                    task.run();
                };
            }
            return call.getMethod().invoke(scheduler, arguments);
        });
        AnnotationConfigApplicationContext context = cluster.prepare(job);
        context.registerBean(SchedulingConfigurer.class, () -> tasks -> tasks.setScheduler(agent.getProxy()));
        context.refresh();
        Instance instance = new Instance(context, scheduler).awaitLeading();

        instance.runUntil("01 02:00");
        assertThat(spans).containsExactly(job.getSimpleName() + ".run");

        spans.clear();
        instance.rest().runUntil("01 03:00");
        assertThat(spans).isEqualTo(job == CaughtUp.class ? List.of() : List.of("Standby.skip"));
    }

    /** Code around the scheduler that recognizes the method may refuse its call, as ShedLock's proxy does. */
    @Test
    void aCaughtUpJobRunsLateAfterTheSchedulerHasDroppedACall() {
        Instance leader = start(CaughtUp.class).awaitLeading();

        leader.scheduler().dropNextCall();
        leader.runUntil("01 04:00");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"), at("01 03:00"), at("01 04:00"));
    }
}
