package io.leasehold.spring.internal.job;

import static io.leasehold.spring.internal.job.JobCluster.at;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.job.JobCluster.Instance;
import io.leasehold.spring.support.ManualScheduler;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.SchedulingConfigurer;
import org.springframework.scheduling.config.ScheduledTaskRegistrar;

/** The records of new jobs share one commit, and each is stored before its job runs. */
@NullMarked
@Tag("slow")
class FirstRecordsTest {
    private static final int BEANS = 20;
    private static final int SCHEDULES = 3 * BEANS;

    @AutoClose
    private final JobCluster cluster = new JobCluster();

    static class Jobs extends JobCluster.WithWork {
        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = "${nightly:0 0 2 * * *}")
        public void caughtUp() throws Exception {
            work.run();
        }

        @LeaderOnly
        @Scheduled(cron = "0 0 3 * * *")
        @Scheduled(fixedDelay = 86_400_000, initialDelay = 86_400_000)
        public void regular() {}
    }

    static class NoJob {}

    @BeforeEach
    void stopThePolls() {
        cluster.stopLeaseClocks();
    }

    private Instance start(BiConsumer<Instance, ScheduledTaskRegistrar> beforeScheduling) {
        AnnotationConfigApplicationContext context = cluster.prepare(NoJob.class);
        ManualScheduler scheduler = new ManualScheduler(at("01 01:00"));
        for (int bean = 0; bean < BEANS; bean++) {
            context.registerBean("jobs" + bean, Jobs.class);
        }
        context.registerBean("taskScheduler", ManualScheduler.class, () -> scheduler);
        Instance instance = new Instance(context, scheduler);
        context.registerBean(
                "configurer", SchedulingConfigurer.class, () -> tasks -> beforeScheduling.accept(instance, tasks));
        context.refresh();
        return instance;
    }

    private Instance start() {
        return start((_, _) -> {});
    }

    /** A term that began while Spring schedules the jobs would commit the first ones separately. */
    private Instance lead() {
        return start((instance, _) -> instance.awaitLeading());
    }

    /** The commits of all terms. Each later term also raises the sequence when it opens the state. */
    private long commits() {
        return cluster.jdbc()
                .queryForList("select sequence - epoch + 1 from lease_state", Long.class)
                .getFirst();
    }

    private static List<String> records(Map<String, String> state) {
        return state.entrySet().stream()
                .filter(entry -> entry.getKey().startsWith(RecordEntry.keyOf("")))
                .map(Map.Entry::getValue)
                .toList();
    }

    @Test
    void aFirstStartCommitsOnce() {
        Instance leader = lead();

        assertThat(records(leader.stored())).hasSize(SCHEDULES);
        assertThat(commits()).isOne();
    }

    @Test
    void aStandbyWithNewJobsCommitsOnceWhenItTakesOver() {
        Instance old = cluster.lead("01 01:00", NoJob.class);
        Instance next = start();
        old.stop();

        assertThat(records(next.awaitLeading().stored())).hasSize(SCHEDULES);
        assertThat(commits()).isOne();
    }

    @Test
    void jobsThatAreSwitchedOffShareOneCommit() {
        lead().stop();
        cluster.set("nightly=-");

        Instance leader = lead();

        assertThat(records(leader.stored()))
                .filteredOn(text -> text.contains("cron -"))
                .hasSize(BEANS);
        assertThat(commits()).isEqualTo(2);
    }

    /** The last tasks never arrive, so the records wait for the lease's poll. */
    private Instance startWithoutTheLastTasks() {
        return start((_, tasks) -> removeIntervals(tasks)).awaitLeading();
    }

    private static void removeIntervals(ScheduledTaskRegistrar registrar) {
        registrar.setFixedDelayTasksList(new ArrayList<>());
    }

    @Test
    void aRunThatBeginsEarlierStoresItsRecordFirst() {
        Instance leader = startWithoutTheLastTasks();
        List<Integer> stored = new ArrayList<>();
        cluster.inEachRun(() -> stored.add(records(leader.stored()).size()));

        leader.runUntil("01 02:00");

        assertThat(stored).hasSize(BEANS);
        for (int run = 0; run < BEANS; run++) {
            assertThat(stored.get(run)).isGreaterThan(run);
        }
    }

    @Test
    void aStopWritesTheRecordsThatStillWait() {
        startWithoutTheLastTasks().stop();

        assertThat(records(cluster.lead("01 01:00", NoJob.class).stored())).hasSize(2 * BEANS);
    }
}
