package io.leasehold.spring.refresh;

import static io.leasehold.spring.internal.job.JobCluster.at;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import io.leasehold.spring.JobStatus;
import io.leasehold.spring.internal.job.JobCluster;
import io.leasehold.spring.internal.job.JobCluster.Instance;
import io.leasehold.spring.refresh.RefreshedJobs.BoundCatchUp;
import io.leasehold.spring.refresh.RefreshedJobs.BoundCron;
import io.leasehold.spring.refresh.RefreshedJobs.Cron;
import io.leasehold.spring.refresh.RefreshedJobs.DelayedPoller;
import io.leasehold.spring.refresh.RefreshedJobs.Job;
import io.leasehold.spring.refresh.RefreshedJobs.LateRetry;
import io.leasehold.spring.refresh.RefreshedJobs.Overlapping;
import io.leasehold.spring.refresh.RefreshedJobs.PerThread;
import io.leasehold.spring.refresh.RefreshedJobs.Prototype;
import io.leasehold.spring.refresh.RefreshedJobs.ScopedCatchUp;
import io.leasehold.spring.refresh.RefreshedJobs.ScopedCron;
import io.leasehold.spring.refresh.RefreshedJobs.ScopedPoller;
import io.leasehold.spring.refresh.RefreshedJobs.Settings;
import io.leasehold.spring.refresh.RefreshedJobs.SeveralSchedules;
import io.leasehold.spring.refresh.RefreshedJobs.WithOrdinaryTask;
import io.leasehold.spring.support.ManualScheduler;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.cloud.autoconfigure.ConfigurationPropertiesRebinderAutoConfiguration;
import org.springframework.cloud.autoconfigure.RefreshAutoConfiguration;
import org.springframework.cloud.context.environment.EnvironmentChangeEvent;
import org.springframework.cloud.context.scope.refresh.RefreshScope;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.context.support.SimpleThreadScope;

/** Refreshes an application as {@code /actuator/refresh} does. Each version of Spring and Spring Cloud takes other steps. */
@NullMarked
@Timeout(120)
class RefreshTest {
    private static final String NAME = "job.run";

    /** Whether Spring cancels the tasks of a destroyed proxy, which cuts off their runs. */
    private static final boolean SPRING_CANCELS =
            !SpringBootVersion.getVersion().matches("3\\..*|4\\.0\\.0");

    private final JobCluster cluster = new JobCluster();

    @Import({RefreshAutoConfiguration.class, ConfigurationPropertiesRebinderAutoConfiguration.class})
    static class Cloud {}

    static List<Class<?>> jobs() {
        return List.of(ScopedCron.class, ScopedCatchUp.class, BoundCron.class, BoundCatchUp.class);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @ParameterizedTest
    @MethodSource("jobs")
    void aJobKeepsItsNameRecordCountsAndPause(Class<?> job) {
        Instance leader = lead(job).runUntil("01 03:00");
        refresh(refresh(refresh(leader))).runUntil("02 03:00");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"), at("02 02:00"));
        assertThat(leader.jobs())
                .extracting(JobStatus::name, JobStatus::successes, JobStatus::missed)
                .containsExactly(tuple(NAME, 2L, 0L));
        assertThat(leader.stored().keySet())
                .filteredOn(key -> key.contains("job/"))
                .hasSize(1);

        leader.lifecycle().pause(NAME);
        refresh(refresh(leader).runUntil("03 12:00")).lifecycle().resume(NAME);
        leader.runUntil("04 03:00");
        assertThat(cluster.runs()).containsExactly(at("01 02:00"), at("02 02:00"), at("04 02:00"));
    }

    @ParameterizedTest
    @MethodSource("jobs")
    void aRefreshDuringARunDoesNotRepeatIt(Class<?> job) {
        Instance leader = lead(job);
        duringRun(leader, "01 02:00", () -> refresh(leader).runUntil("01 02:10"));
        duringRun(leader, "02 02:00", () -> refreshWithoutUse(leader));
        use(leader).runUntil("03 03:00");

        assertThat(cluster.attempts()).containsExactly(at("01 02:00"), at("02 02:00"), at("03 02:00"));
        assertThat(cluster.runs()).isEqualTo(cluster.attempts());
        assertThat(leader.job().missed()).isZero();
    }

    @ParameterizedTest
    @MethodSource("jobs")
    void aChangedCronExpressionTakesEffectAndReachesTheNextLeader(Class<?> job) {
        Instance leader = lead(job);
        refresh(leader, "report.cron=0 0 4 * * *").runUntil("01 03:00");
        duringRun(leader, "01 04:00", () -> refresh(leader.runUntil("01 06:00"), "report.cron=0 0 5 * * *"));
        assertThat(leader.runUntil("01 07:00").job().nextRun()).isEqualTo(at("02 05:00"));
        leader.stop();
        cluster.set("report.cron=0 0 5 * * *");
        Instance next = cluster.lead("01 07:00", job, Cloud.class).runUntil("02 07:00");

        assertThat(cluster.runs()).containsExactly(at("01 04:00"), at("02 05:00"));
        assertThat(next.job().missed()).isZero();
    }

    @ParameterizedTest
    @MethodSource("jobs")
    void aScheduleCanBeSwitchedOffAndOn(Class<?> job) {
        Instance leader = lead(job).runUntil("01 03:00");
        assertThat(refresh(leader, "report.cron=-").runUntil("02 03:00").jobs()).isEmpty();
        refresh(leader, "report.cron=0 0 2 * * *").runUntil("03 03:00");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"), at("03 02:00"));
        assertThat(leader.jobs())
                .extracting(JobStatus::name, JobStatus::successes, JobStatus::missed)
                .containsExactly(tuple(NAME, 2L, 0L));
    }

    @ParameterizedTest
    @MethodSource("jobs")
    void aFailedRunIsRepeatedOnceByAQueuedRequestAndARefresh(Class<?> job) {
        Instance leader = lead(job);
        cluster.inEachRun(() -> {
            throw new IllegalStateException("The report has failed");
        });
        leader.runUntil("01 02:20");
        assertThat(cluster.attempts()).hasSize(1);

        cluster.inEachRun(() -> {});
        leader.lifecycle().runJob(NAME);
        refresh(leader).runUntil("01 03:00");
        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
    }

    /** A bean's {@code @PreDestroy} can break its run before Spring cancels the task. */
    @ParameterizedTest
    @MethodSource("jobs")
    void aRunThatFailedBeforeTheRefreshIsRetriedOnlyByAScopedJobWithCatchUp(Class<?> job) {
        Instance leader = lead(job);
        cluster.inEachRun(() -> {
            throw new IllegalStateException("The bean's executor is shut down");
        });
        refresh(leader.runUntil("01 02:10")).runUntil("01 02:20");
        cluster.inEachRun(() -> {});
        refresh(refresh(leader).runUntil("01 02:30")).runUntil("01 03:00");

        boolean retries = SPRING_CANCELS && job == ScopedCatchUp.class;
        assertThat(cluster.attempts()).hasSize(retries ? 3 : 1);
        assertThat(cluster.runs()).hasSize(retries ? 1 : 0);
    }

    @Test
    void aRefreshNeitherRepeatsNorReportsARunThatAnOperatorHasMadeUpFor() {
        Instance leader = lead(ScopedCatchUp.class);
        cluster.inEachRun(() -> {
            cluster.inEachRun(() -> {});
            throw new IllegalStateException("The report has failed");
        });
        leader.runUntil("01 02:10").lifecycle().runJob(NAME);
        refresh(leader.runUntil("01 12:00")).runUntil("02 03:00");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"), at("02 02:00"));
        assertThat(leader.job().missed()).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aRetryWaitsForTheOutcomeOfAnOperatorsRun(boolean requestFails) {
        Instance leader = lead(Overlapping.class);
        cluster.inEachRun(() -> {
            int attempt = cluster.attempts().size();
            if (attempt == 2) {
                inThread(() -> refresh(leader).runUntil("01 02:20")).join();
            }
            if (attempt == 1 || (attempt == 2 && requestFails)) {
                throw new IllegalStateException("The report has failed");
            }
        });
        leader.runUntil("01 02:10").lifecycle().runJob(NAME);
        leader.scheduler().dispatchNext(Runnable::run);
        leader.runUntil("01 03:00");

        assertThat(cluster.runs()).hasSize(SPRING_CANCELS || !requestFails ? 1 : 0);
    }

    @Test
    void aLateAttemptOnTheOldBeanDoesNotCommitASecondTime() {
        Instance leader = cluster.lead("01 00:00", ScopedCatchUp.class, LateRetry.class, Cloud.class);
        cluster.inEachRun(() -> {
            throw cluster.attempts().size() == 1 ? new IllegalStateException("Rolls back") : new IOException("Commits");
        });
        refresh(leader.runUntil("01 02:10")).runUntil("01 02:20");
        assertThatException().isThrownBy(leader.context().getBean(LateRetry.class)::attempt);
        leader.runUntil("01 03:00");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
    }

    @Test
    void aRetryThatAnotherRefreshCutsOffIsRetriedToo() {
        Instance leader = lead(ScopedCatchUp.class);
        cluster.inEachRun(() -> {
            if (cluster.attempts().size() < 3) {
                inThread(() -> refresh(leader)).join();
                throw new IOException("The bean's client is closed");
            }
        });
        leader.runUntil("01 03:00");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
    }

    @Test
    void aTimeThatPassesWithoutABeanIsCaughtUpAlsoInALaterTerm() {
        Instance leader = lead(ScopedCatchUp.class);
        use(refreshWithoutUse(leader).runUntil("01 03:00")).runUntil("01 04:00");
        use(refreshWithoutUse(leader).rest().runUntil("02 03:00").resume()).runUntil("02 04:00");
        refresh(leader.rest()).runUntil("03 03:00").resume().runUntil("03 04:00");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"), at("02 02:00"), at("03 02:00"));
    }

    @Test
    void aRunThatTheDestructionOfItsBeanRollsBackIsCaughtUp() {
        Instance leader = lead(ScopedCatchUp.class);
        cluster.inEachRun(() -> {
            cluster.inEachRun(() -> {});
            CompletableFuture.runAsync(() -> refreshWithoutUse(leader), RefreshTest::inThread)
                    .join();
            throw new IOException("The bean's client is closed");
        });
        use(leader.runUntil("01 02:10")).runUntil("01 03:00");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
    }

    @ParameterizedTest
    @ValueSource(classes = {ScopedCatchUp.class, BoundCatchUp.class})
    void aRunThatFailsOnAReplacedBeanCommitsOnce(Class<?> job) {
        Instance leader = lead(job);
        cluster.inEachRun(() -> {
            cluster.inEachRun(() -> {});
            inThread(() -> refresh(leader)).join();
            throw new IOException("The bean's client is closed");
        });
        leader.runUntil("01 03:00");

        assertThat(cluster.attempts()).hasSize(SPRING_CANCELS ? 2 : 1);
        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
    }

    @ParameterizedTest
    @ValueSource(classes = {BoundCron.class, BoundCatchUp.class})
    void aRunThatWaitsForAThreadSurvivesAChangeOfTheSchedule(Class<?> job) {
        Instance leader = lead(job);
        leader.scheduler().clock().skipTo(at("01 02:10"));
        refresh(leader, "report.cron=0 0 4 * * *").runUntil("02 03:00");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"), at("01 04:00"));
    }

    @Test
    void aJobThatReplacesItsBeanAndThenFailsBacksOffUntilItsCatchUpEnds() {
        Instance leader = lead(BoundCatchUp.class);
        cluster.inEachRun(() -> {
            refresh(leader);
            throw new IllegalStateException("The report has failed");
        });
        leader.runUntil("01 09:00");

        // The pauses double nine times, and then stay at five minutes.
        assertThat(cluster.attempts()).hasSize(SPRING_CANCELS ? 80 : 1);
        assertThat(leader.job().missed()).isEqualTo(SPRING_CANCELS ? 1 : 0);
    }

    @Test
    void aPollerKeepsItsInterval() {
        Instance leader = lead(ScopedPoller.class);
        duringRun(leader, "01 00:00", () -> refresh(leader));
        refresh(refresh(leader.runUntil("01 00:20")).runUntil("01 00:40")).runUntil("01 01:30");

        assertThat(cluster.runs()).containsExactly(at("01 00:00"), at("01 01:00"));
    }

    @Test
    void aChangedInitialDelayIsIgnored() {
        refresh(lead(DelayedPoller.class).runUntil("01 00:10"), "report.first=PT1H")
                .runUntil("01 03:00");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
    }

    @Test
    void aPollerKeepsItsDelayAfterALongRun() {
        Instance leader = lead(ScopedPoller.class);
        duringRun(leader, "01 00:00", () -> refresh(leader.runUntil("01 00:20")).runUntil("01 02:00"));
        leader.runUntil("01 02:30");
        duringRun(leader, "01 03:00", () -> refreshWithoutUse(leader.runUntil("01 05:00")));
        use(leader.runUntil("01 05:30")).runUntil("01 06:30");

        assertThat(cluster.runs()).containsExactly(at("01 00:00"), at("01 03:00"), at("01 06:00"));
    }

    @Test
    void aPollerDoesNotOverlapItsEarlierInstanceAndGetsItsNewDelay() {
        Instance leader = lead(ScopedPoller.class);
        duringRun(leader, "01 00:00", () -> refresh(leader, "report.delay=PT2H").runUntil("01 00:10"));
        leader.runUntil("01 04:30");

        assertThat(cluster.attempts()).containsExactly(at("01 00:00"), at("01 02:00"), at("01 04:00"));
    }

    @ParameterizedTest
    @ValueSource(classes = {ScopedCron.class, BoundCron.class})
    void aCallOfTheNewInstanceWaitsForTheRunOfTheOldOne(Class<?> job) throws Exception {
        Instance leader = lead(job);
        FutureTask<Boolean> call = new FutureTask<>(() -> {
            leader.context().getBean("job", Job.class).run();
            return true;
        });
        duringRun(leader, "01 02:00", () -> {
            refresh(leader);
            Thread caller = inThread(call);
            await().until(() -> call.isDone() || caller.getState() == Thread.State.WAITING);
            assertThat(cluster.attempts()).hasSize(1);
        });

        assertThat(call.get()).isTrue();
        assertThat(cluster.runs()).containsExactly(at("01 02:00"), Instant.EPOCH);
    }

    @Test
    void severalSchedulesOfAMethodKeepTheirNumbers() {
        Instance leader = lead(SeveralSchedules.class);
        List<JobStatus> before = leader.jobs();
        assertThat(refresh(leader.runUntil("01 01:00")).jobs()).hasSize(3).isEqualTo(before);
        assertThat(refresh(leader, "report.cron=-").jobs()).isEqualTo(before.subList(1, 3));
        leader.runUntil("01 06:00");

        assertThat(cluster.runs()).containsExactly(at("01 03:00"), at("01 05:00"));
    }

    @Test
    void aJobThatIsSwitchedOnReplacesARecordFromTheFuture() {
        cluster.lead("20 00:00", ScopedCatchUp.class, Cloud.class)
                .runUntil("20 03:00")
                .stop();
        cluster.set("report.cron=-");
        Instance leader = lead(ScopedCatchUp.class);

        refresh(leader, "report.cron=0 0 2 * * *").runUntil("01 03:00");

        assertThat(leader.stored().get("@leasehold/job/" + NAME)).contains("completed=" + at("01 02:00"));
    }

    @Test
    void anOrdinaryTaskOfTheSameBeanIsNotMultiplied() {
        refresh(refresh(lead(WithOrdinaryTask.class))).runUntil("01 03:00");

        assertThat(cluster.runs()).containsExactly(Instant.EPOCH, at("01 02:00"));
    }

    @Test
    void twoBeansOfAClassStayTwoJobs() {
        Instance leader = refresh(leadWithTwo(ScopedCron.class));
        leader.context().getBean("other", Job.class).use();
        duringRun(leader, "01 02:00", () -> leader.runUntil("01 02:10"));

        assertThat(leader.jobs())
                .extracting(JobStatus::name, JobStatus::successes)
                .containsExactly(tuple(NAME, 1L), tuple("other.run", 1L));
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void twoReboundBeansOfAClassKeepTheirNamesOrAreReported(CapturedOutput log) {
        Instance leader = refresh(leadWithTwo(BoundCron.class)).runUntil("01 03:00");

        assertThat(cluster.runs()).hasSize(2);
        assertThat(log.getAll().contains("One of the beans [job, other] was copied without its name"))
                .isEqualTo(!leader.job().name().equals(NAME));
    }

    @Test
    void theApplicationsOwnCopiesWorkBesideTheSingleton() {
        Instance leader = lead(BoundCron.class);
        var beans = leader.context().getBeanFactory();
        beans.createBean(BoundCron.class);
        BoundCron extra = new BoundCron();
        beans.autowireBean(extra);
        beans.initializeBean(extra, "job");

        assertThat(leader.runUntil("01 03:00").jobs())
                .extracting(JobStatus::successes)
                .containsExactly(1L, 1L, 1L);
    }

    @ParameterizedTest
    @ValueSource(classes = {Prototype.class, PerThread.class})
    void instancesOfOtherScopesWorkSideBySide(Class<?> job) throws InterruptedException {
        Instance leader = lead(job);
        leader.context().getBeanFactory().registerScope("thread", new SimpleThreadScope());
        use(leader);
        inThread(() -> use(leader)).join();
        duringRun(leader, "01 02:00", () -> leader.runUntil("01 02:10"));

        assertThat(leader.jobs())
                .extracting(JobStatus::name, JobStatus::successes)
                .containsExactly(tuple(NAME, 1L), tuple(NAME + "#2", 1L));
    }

    @Test
    void aSingletonJobSeesItsRefreshedSettings() {
        Instance leader = cluster.lead("01 00:00", Cron.class, Settings.class, Cloud.class);
        Settings settings = leader.context().getBean(Settings.class);
        List<Integer> sizes = new ArrayList<>();
        cluster.inEachRun(() -> sizes.add(settings.size()));
        refreshWithoutUse(leader.runUntil("01 03:00"), "report.size=2").runUntil("02 03:00");

        assertThat(sizes).containsExactly(1, 2);
    }

    private Instance lead(Class<?> job) {
        return cluster.lead("01 00:00", job, Cloud.class);
    }

    private Instance leadWithTwo(Class<?> job) {
        ManualScheduler scheduler = new ManualScheduler(at("01 00:00"));
        AnnotationConfigApplicationContext context = cluster.prepare(job, Cloud.class);
        context.registerBean("other", job);
        context.registerBean("taskScheduler", ManualScheduler.class, () -> scheduler);
        context.refresh();
        return new Instance(context, scheduler).awaitLeading();
    }

    static Instance refresh(Instance instance, String... properties) {
        return use(refreshWithoutUse(instance, properties));
    }

    private static Instance refreshWithoutUse(Instance instance, String... properties) {
        TestPropertyValues.of(properties).applyTo(instance.context());
        instance.context().publishEvent(new EnvironmentChangeEvent(instance.context(), Set.of()));
        instance.context().getBean(RefreshScope.class).refreshAll();
        return instance;
    }

    private static Instance use(Instance instance) {
        instance.context().getBean("job", Job.class).use();
        return instance;
    }

    /** Begins the run that is due, and lets it end once another thread has performed the action. */
    private void duringRun(Instance leader, String time, Runnable action) {
        List<CompletableFuture<Void>> outcomes = new ArrayList<>();
        cluster.inEachRun(() -> {
            cluster.inEachRun(() -> {});
            outcomes.add(CompletableFuture.runAsync(action, RefreshTest::inThread));
            outcomes.get(0).join();
        });
        leader.scheduler().clock().skipTo(at(time));
        leader.scheduler().dispatchNext(Runnable::run);
        assertThat(outcomes).hasSize(1);
        outcomes.get(0).join();
    }

    private static Thread inThread(Runnable task) {
        Thread thread = new Thread(task);
        thread.start();
        return thread;
    }
}
