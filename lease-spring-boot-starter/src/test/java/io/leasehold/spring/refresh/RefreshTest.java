package io.leasehold.spring.refresh;

import static io.leasehold.spring.internal.job.JobCluster.at;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.leasehold.spring.JobStatus;
import io.leasehold.spring.autoconfigure.LeaseAutoConfiguration;
import io.leasehold.spring.internal.job.JobCluster;
import io.leasehold.spring.internal.job.JobCluster.Instance;
import io.leasehold.spring.refresh.RefreshedJobs.AnnotatedClass;
import io.leasehold.spring.refresh.RefreshedJobs.BoundByItsMethod;
import io.leasehold.spring.refresh.RefreshedJobs.BoundCron;
import io.leasehold.spring.refresh.RefreshedJobs.BoundMethod;
import io.leasehold.spring.refresh.RefreshedJobs.BoundSettings;
import io.leasehold.spring.refresh.RefreshedJobs.CatchUp;
import io.leasehold.spring.refresh.RefreshedJobs.Cron;
import io.leasehold.spring.refresh.RefreshedJobs.Hidden;
import io.leasehold.spring.refresh.RefreshedJobs.HiddenAndLazy;
import io.leasehold.spring.refresh.RefreshedJobs.Job;
import io.leasehold.spring.refresh.RefreshedJobs.OnEveryInstance;
import io.leasehold.spring.refresh.RefreshedJobs.PerThread;
import io.leasehold.spring.refresh.RefreshedJobs.Poller;
import io.leasehold.spring.refresh.RefreshedJobs.Prototype;
import io.leasehold.spring.refresh.RefreshedJobs.ProxiedCatchUp;
import io.leasehold.spring.refresh.RefreshedJobs.ScopedCron;
import io.leasehold.spring.refresh.RefreshedJobs.ScopedMethod;
import io.leasehold.spring.refresh.RefreshedJobs.ScopedStream;
import io.leasehold.spring.refresh.RefreshedJobs.Settings;
import io.leasehold.spring.refresh.RefreshedJobs.TaskBesideMethod;
import io.leasehold.spring.support.ManualScheduler;
import io.leasehold.store.LeaseConfigurationException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.cloud.autoconfigure.ConfigurationPropertiesRebinderAutoConfiguration;
import org.springframework.cloud.autoconfigure.RefreshAutoConfiguration;
import org.springframework.cloud.context.environment.EnvironmentChangeEvent;
import org.springframework.cloud.context.scope.refresh.RefreshScope;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.context.support.SimpleThreadScope;
import org.springframework.core.NestedExceptionUtils;

/** Refreshes an application as {@code /actuator/refresh} does. Each version of Spring and Spring Cloud takes other steps. */
@NullMarked
@Timeout(120)
class RefreshTest {
    private static final String NAME = "job.run";

    private final JobCluster cluster = new JobCluster();

    @EnableConfigurationProperties
    @Import({RefreshAutoConfiguration.class, ConfigurationPropertiesRebinderAutoConfiguration.class})
    static class Cloud {}

    @AfterEach
    void stop() {
        cluster.close();
    }

    @ParameterizedTest
    @ValueSource(classes = {ScopedCron.class, AnnotatedClass.class, Hidden.class, TaskBesideMethod.class})
    void aScopedJobIsRefusedBeforeTheElection(Class<?> bean) {
        assertRefused(() -> lead(bean), "is in the refresh scope and has a job", "Move the settings and @RefreshScope");

        assertThat(lead(Cron.class).lease().requireEpoch()).isOne();
    }

    @Test
    void aStandbyRefusesItToo() {
        lead(Cron.class);

        assertRefused(() -> cluster.standBy("01 00:00", ScopedCron.class, Cloud.class), "The bean 'job' is in the");
    }

    @Test
    void aScopedStreamIsRefused() {
        assertRefused(() -> lead(ScopedStream.class), "The bean 'job' is in the refresh scope and is a stream");
    }

    @Test
    void aJobThatAPropertyMakesRefreshableIsRefused() {
        cluster.set("spring.cloud.refresh.extra-refreshable=" + Cron.class.getName());

        assertRefused(() -> lead(Cron.class), "The bean 'job' is in the refresh scope", "extra-refreshable");
    }

    @Test
    void aLazyBeanThatHidesItsJobIsRefusedAtItsFirstUse() {
        Instance leader = lead(HiddenAndLazy.class);

        assertRefused(() -> leader.context().getBean("report", Job.class).use(), "The bean 'report' is in the");
        assertThat(leader.runUntil("01 03:00").jobs()).isEmpty();
    }

    @Test
    void aScopedJobInAChildContextIsRefused() {
        Instance leader = lead(Cron.class);

        new ApplicationContextRunner()
                .withParent(leader.context())
                .withConfiguration(AutoConfigurations.of(LeaseAutoConfiguration.class))
                .withBean(RefreshScope.class)
                .withUserConfiguration(Hidden.class)
                .run(child ->
                        assertThat(child).getFailure().hasStackTraceContaining("'report' is in the refresh scope"));
    }

    @Test
    void allRefusedBeansAreReportedTogether() {
        assertThatThrownBy(() ->
                        cluster.lead("01 00:00", ScopedCron.class, ScopedStream.class, BoundCron.class, Cloud.class))
                .hasStackTraceContaining("in the refresh scope and has a job")
                .hasStackTraceContaining("in the refresh scope and is a stream")
                .hasStackTraceContaining("has a job of the leader and @ConfigurationProperties");
    }

    @ParameterizedTest
    @ValueSource(classes = {BoundCron.class, BoundByItsMethod.class})
    void aJobThatSpringCloudWouldRebindIsRefused(Class<?> bean) {
        assertRefused(() -> lead(bean), "has a job of the leader and @ConfigurationProperties");
    }

    @Test
    void withoutTheRefreshAJobMayHaveConfigurationProperties() {
        cluster.set("spring.cloud.refresh.enabled=false");

        lead(BoundCron.class).runUntil("01 03:00");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
    }

    @Test
    void withoutTheRebinderAJobMayHaveConfigurationProperties() {
        cluster.lead("01 00:00", BoundCron.class).runUntil("01 03:00");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"job", "io.leasehold.spring.refresh.RefreshedJobs$BoundCron"})
    void aJobThatIsNeverRefreshableMayHaveConfigurationProperties(String name) {
        cluster.set("spring.cloud.refresh.never-refreshable=other," + name);
        Instance leader = refresh(refresh(lead(BoundCron.class))).runUntil("01 03:00");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
        assertThat(leader.jobs()).extracting(JobStatus::name).containsExactly(NAME);
    }

    @Test
    void aScopedTaskOfEveryInstanceRuns() {
        use(refresh(lead(OnEveryInstance.class))).runUntil("01 03:00");

        assertThat(cluster.runs()).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(classes = {ScopedMethod.class, BoundMethod.class})
    void aRefreshedMethodWithoutAScheduleRunsOnlyOnTheLeader(Class<?> bean) throws Exception {
        Instance leader = refresh(lead(bean));
        Instance standby = refresh(cluster.standBy("01 00:00", bean, Cloud.class));

        standby.context().getBean("job", Job.class).run();
        assertThat(cluster.runs()).isEmpty();
        leader.context().getBean("job", Job.class).run();
        assertThat(cluster.runs()).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(classes = {Cron.class, CatchUp.class, Poller.class})
    void aSingletonJobRunsOnceAndSeesItsRefreshedSettings(Class<?> job) {
        Class<?>[] beans = {job, Settings.class, BoundSettings.class, Cloud.class};
        Instance leader = cluster.lead("01 00:00", beans);
        Instance standby = cluster.standBy("01 00:00", beans);
        Settings scoped = leader.context().getBean(Settings.class);
        BoundSettings bound = leader.context().getBean(BoundSettings.class);
        List<String> sizes = new ArrayList<>();
        cluster.inEachRun(() -> sizes.add(scoped.size() + " " + bound.getSize()));

        for (int day = 1; day <= 3; day++) {
            for (Instance instance : List.of(leader, standby)) {
                refresh(refresh(instance, "report.size=" + day)).runUntil("0" + day + " 03:00");
            }
        }

        assertThat(sizes).containsExactly("1 1", "2 2", "3 3");
        assertThat(leader.jobs())
                .extracting(JobStatus::name, JobStatus::successes)
                .containsExactly(tuple(NAME, 3L));
        assertThat(standby.jobs())
                .extracting(JobStatus::name, JobStatus::successes)
                .containsExactly(tuple(NAME, 0L));
    }

    @ParameterizedTest
    @ValueSource(classes = {Cron.class, CatchUp.class})
    void aRefreshDuringARunDoesNotRepeatIt(Class<?> job) {
        Instance leader = cluster.lead("01 00:00", job, Settings.class, BoundSettings.class, Cloud.class);
        duringRun(leader, "01 02:00", () -> refresh(leader).runUntil("01 02:10"));
        leader.runUntil("02 03:00");

        assertThat(cluster.attempts()).containsExactly(at("01 02:00"), at("02 02:00"));
        assertThat(cluster.runs()).isEqualTo(cluster.attempts());
    }

    @Test
    void aJobRunsOnceAfterARestartOfItsContext() {
        // Spring Cloud's own refresh at a restart needs a SpringApplication.
        cluster.set("spring.cloud.refresh.on-restart.enabled=false");
        Instance leader = cluster.lead("01 00:00", CatchUp.class, Settings.class, BoundSettings.class, Cloud.class);
        leader.runUntil("01 03:00").context().stop();
        refresh(leader).context().start();
        leader.awaitLeading().runUntil("02 03:00");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"), at("02 02:00"));
    }

    /** The thread scope stands in for the refresh scope. Spring names the target of each scoped proxy in the same way. */
    @Test
    void aJobThatLeavesAScopeKeepsItsNameAndRecord() {
        AnnotationConfigApplicationContext before = cluster.prepare(ProxiedCatchUp.class);
        ManualScheduler scheduler = new ManualScheduler(at("01 00:00"));
        before.registerBean("taskScheduler", ManualScheduler.class, () -> scheduler);
        before.getBeanFactory().registerScope("thread", new SimpleThreadScope());
        before.refresh();
        use(new Instance(before, scheduler).awaitLeading()).runUntil("01 03:00").stop();

        Instance leader = cluster.lead("02 03:00", CatchUp.class, Settings.class, Cloud.class)
                .runUntil("02 04:00");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"), at("02 02:00"));
        assertThat(leader.stored().keySet())
                .filteredOn(key -> key.contains("job/"))
                .containsExactly("@leasehold/job/" + NAME);
    }

    @Test
    void theApplicationsOwnCopiesWorkBesideTheSingleton() {
        Instance leader = lead(Cron.class);
        var beans = leader.context().getBeanFactory();
        beans.createBean(Cron.class);
        Cron extra = new Cron();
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

    private Instance lead(Class<?> job) {
        return cluster.lead("01 00:00", job, Cloud.class);
    }

    private static void assertRefused(ThrowingCallable start, String... texts) {
        assertThatThrownBy(start)
                .satisfies(failure -> assertThat(NestedExceptionUtils.getMostSpecificCause(failure))
                        .isInstanceOf(LeaseConfigurationException.class)
                        .hasMessageContainingAll(texts));
    }

    static Instance refresh(Instance instance, String... properties) {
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
