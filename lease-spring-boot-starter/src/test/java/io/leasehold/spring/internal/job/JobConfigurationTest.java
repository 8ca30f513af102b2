package io.leasehold.spring.internal.job;

import static io.leasehold.spring.internal.job.JobCluster.at;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.mockito.Mockito.mock;

import io.leasehold.TestClock;
import io.leasehold.spring.JobStatus;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.job.JobCluster.WithWork;
import io.leasehold.spring.internal.wiring.LeaderOnlyPostProcessor;
import io.leasehold.spring.support.ManualScheduler;
import io.leasehold.store.LeaseConfigurationException;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.concurrent.SimpleAsyncTaskScheduler;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import org.springframework.scheduling.support.CronTrigger;

@NullMarked
@ExtendWith(OutputCaptureExtension.class)
@Tag("slow")
class JobConfigurationTest {
    @AutoClose
    private final JobCluster cluster = new JobCluster();

    static class Nightly extends WithWork {
        @LeaderOnly(catchUp = "${late:6h}")
        @Scheduled(cron = "0 0 2 * * *", scheduler = "${scheduler:}")
        public void run() throws Exception {
            work.run();
        }
    }

    static class Unscheduled extends WithWork {
        @LeaderOnly(catchUp = "6h")
        public void run() throws Exception {
            work.run();
        }
    }

    @LeaderOnly(catchUp = "6h")
    static class Once extends WithWork {
        @Scheduled(initialDelay = 1)
        public void run() throws Exception {
            work.run();
        }
    }

    static class EverySecond extends WithWork {
        @LeaderOnly
        @Scheduled(cron = "* * * * * *")
        public void run() throws Exception {
            work.run();
        }
    }

    @LeaderOnly(catchUp = "6h")
    static class WholeClass extends WithWork {
        @Scheduled(cron = "0 0 2 * * *")
        public void run() throws Exception {
            work.run();
        }

        public String other() {
            return "runs everywhere";
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"six hours", "6", "0s", "-1h", "500ms", "367d", "99999999999999999999d", ""})
    void aWrongCatchUpFailsTheStart(String text) {
        cluster.set("late=" + text);

        assertThatThrownBy(() -> cluster.lead("01 01:00", Nightly.class))
                .rootCause()
                .isInstanceOf(LeaseConfigurationException.class)
                .hasMessageContainingAll(
                        "Nightly.run", "'" + text + "' isn't a duration from 1s to 366d", "such as 30m");
    }

    @ParameterizedTest
    @ValueSource(classes = {Unscheduled.class, Once.class})
    void aCatchUpWithoutEffectFailsTheStart(Class<?> job) {
        assertThatThrownBy(() -> cluster.lead("01 01:00", job)).hasStackTraceContaining("it needs @Scheduled");
    }

    @Test
    void aCatchUpWithoutAStateFailsTheStart() {
        cluster.set("lease.state.store=none");

        assertThatThrownBy(() -> cluster.lead("01 01:00", Nightly.class))
                .hasStackTraceContaining("keeps the job's record in the state, and the lease 'jobs' has none");
    }

    @Test
    void theCatchUpOfAClassAppliesToItsScheduledMethods() {
        cluster.lead("01 01:00", WholeClass.class).stop();

        cluster.lead("01 03:00", WholeClass.class).runUntil("01 03:00");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
    }

    @Test
    void aMissedRunUsesTheSchedulerAndTheClockThatTheAnnotationNames() {
        cluster.lead("01 01:00", Nightly.class).stop();
        cluster.set("scheduler=reports");
        List<String> threads = new CopyOnWriteArrayList<>();
        cluster.inEachRun(() -> threads.add(Thread.currentThread().getName()));
        AnnotationConfigApplicationContext context = cluster.prepare(Nightly.class);
        context.registerBean("taskScheduler", ThreadPoolTaskScheduler.class, () -> new ThreadPoolTaskScheduler());
        context.registerBean("reports", ThreadPoolTaskScheduler.class, () -> {
            ThreadPoolTaskScheduler scheduler = new ThreadPoolTaskScheduler();
            scheduler.setClock(TestClock.stoppedAt(at("01 03:00")).withZone(ZoneOffset.UTC));
            return scheduler;
        });

        context.refresh();

        await().until(() -> threads.equals(List.of("reports-1")));
        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
    }

    @ParameterizedTest
    @ValueSource(classes = {ThreadPoolTaskScheduler.class, SimpleAsyncTaskScheduler.class})
    void theSchedulersOfSpringPassEachCronTimeOnce(Class<?> scheduler) {
        AnnotationConfigApplicationContext context = cluster.prepare(EverySecond.class);
        context.registerBean("taskScheduler", scheduler);

        context.refresh();

        await().until(() -> cluster.runs().size() >= 2);
        assertThat(cluster.runs())
                .doesNotHaveDuplicates()
                .allMatch(time -> time.toEpochMilli() % 1000 == 0)
                .doesNotContain(Instant.EPOCH);
    }

    @Test
    void aCallThatTheSchedulerDropsDoesNotShiftTheLaterTimes() {
        ManualScheduler scheduler = new ManualScheduler(at("01 01:00"));
        JobCluster.Instance leader = cluster.start(scheduler, EverySecond.class).awaitLeading();

        scheduler.dropNextCall();
        leader.runUntil("01 01:00:03");

        assertThat(cluster.runs()).containsExactly(at("01 01:00:02"), at("01 01:00:03"));
    }

    static class Polling {
        @LeaderOnly
        @Scheduled(fixedDelayString = "#{T(java.lang.System).nanoTime() % 1000000000 + 1}")
        public void run() {}
    }

    @Test
    void beansThatShareAMethodMayHaveDifferentSchedules() {
        AnnotationConfigApplicationContext context = cluster.prepare(Polling.class);
        context.registerBean("second", Polling.class);

        context.refresh();

        assertThat(context.getBean(LeaderLifecycle.class).jobs())
                .extracting(JobStatus::name)
                .containsExactly("job.run", "second.run");
    }

    @Test
    void aJobOfAChildContextIsCaughtUpUnderTheLeaseOfItsParent() {
        JobCluster.Instance parent = cluster.lead("01 01:00", EverySecond.class);
        for (String time : List.of("01 01:00", "01 03:00", "01 04:00")) {
            try (AnnotationConfigApplicationContext child = new AnnotationConfigApplicationContext()) {
                ManualScheduler scheduler = new ManualScheduler(at(time));
                child.setParent(parent.context());
                child.registerBean(ManualScheduler.class, () -> scheduler);
                child.registerBean("nightly", Nightly.class);
                child.register(LeaderOnlyPostProcessor.class, JobCluster.Scheduling.class);
                child.refresh();

                scheduler.runDue();

                assertThat(parent.jobs()).extracting(JobStatus::name).containsExactly("job.run", "nightly.run");
            }
        }
        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
    }

    @Test
    void aTimeThatPassesWhileTheContextIsStoppedIsCaughtUp() {
        JobCluster.Instance leader = cluster.lead("01 01:00", Nightly.class);

        leader.context().stop();
        leader.runUntil("01 03:00").context().start();

        leader.awaitLeading().scheduler().runDue();
        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
    }

    @Test
    void aMockedSchedulerIsAccepted() {
        AnnotationConfigApplicationContext context = cluster.prepare(Polling.class, EverySecond.class, Nightly.class);
        context.registerBean("taskScheduler", TaskScheduler.class, () -> mock(TaskScheduler.class));

        context.refresh();

        assertThat(context.getBean(LeaderLifecycle.class).jobs()).hasSize(3);
    }

    @Test
    void aJobWhoseSchedulerIsReplacedIsReported(CapturedOutput log) {
        AnnotationConfigApplicationContext context = cluster.prepare(Nightly.class);
        context.addBeanFactoryPostProcessor(beans -> beans.addBeanPostProcessor(new BeanPostProcessor() {
            @Override
            public Object postProcessBeforeInitialization(Object bean, String name) {
                if (name.equals("job")) {
                    beans.registerSingleton("last", new ManualScheduler(at("01 01:00")));
                }
                return bean;
            }
        }));
        context.refresh();

        context.getBean(JobConfigurer.class).warnOfMissingJobs();

        assertThat(log).contains("The runs of the jobs [job.run] aren't recorded or caught up");
    }

    @Test
    void theLastTimeIsFoundAsByCountingThemAll() {
        Random random = new Random(29);
        for (String expression : List.of("* * * * * *", "*/7 * 2 * * *", "0 30 2 * * *", "0 0 0 L * *")) {
            Schedule cron = new Schedule.Cron(new CronTrigger(expression), ZoneId.of("Europe/Berlin"));
            for (int round = 0; round < 40; round++) {
                Instant due = cron.first(Instant.parse(round % 2 == 0 ? "2030-03-30T23:00:00Z" : "2030-10-26T23:00:00Z")
                        .plusSeconds(random.nextInt(7200)));
                Instant now = due.plusMillis(random.nextInt(expression.startsWith("* ") ? 600_000 : 200_000_000));
                Instant last = due;
                while (!cron.first(last).isAfter(now)) {
                    last = cron.first(last);
                }

                assertThat(cron.latest(due, now))
                        .as("%s from %s to %s", expression, due, now)
                        .isEqualTo(last);
            }
        }
    }

    @Test
    void aStoredRecordStaysReadable() {
        String stored = "schedule=cron 0 0 2 * * * from 2001-01-01T02:00:00Z;updated=2030-06-01T02:00:05Z"
                + ";next=2030-06-02T02:00:00Z;completed=2030-06-01T02:00:00Z;last=2030-06-01T02:00:00Z;failed=false";
        JobRecord expected = new JobRecord(
                new Schedule.Cron(new CronTrigger("0 0 2 * * *"), ZoneOffset.UTC).id(),
                at("01 02:00:05"),
                at("02 02:00"),
                at("01 02:00"),
                at("01 02:00"),
                false);

        assertThat(JobRecord.parse(stored + ";later=field")).isEqualTo(expected);
        assertThat(expected.format()).isEqualTo(stored);
    }
}
