package io.leasehold.spring.metrics;

import static io.leasehold.spring.internal.job.JobCluster.at;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.job.JobCluster;
import io.leasehold.spring.internal.job.JobCluster.Instance;
import io.leasehold.spring.internal.job.JobCluster.Work;
import io.leasehold.spring.internal.stream.Streams;
import io.leasehold.spring.support.FakeStream;
import io.leasehold.spring.support.ManualScheduler;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Lazy;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.config.ScheduledTask;
import org.springframework.scheduling.config.ScheduledTaskHolder;

/** The meters of jobs and streams. The test refreshes the set of meters by hand. */
@NullMarked
@Tag("slow")
class WorkMetricsTest {
    private final JobCluster cluster = new JobCluster();
    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private final Queue<Runnable> refreshes = new ArrayDeque<>();

    static class Nightly {
        private final Work work;

        Nightly(Work work) {
            this.work = work;
        }

        @LeaderOnly
        @Scheduled(cron = "0 0 2 * * *")
        public void run() throws Exception {
            work.run();
        }
    }

    @Lazy
    static class Late {
        @LeaderOnly
        @Scheduled(cron = "0 0 2 * * *")
        public void run() {}
    }

    static class Plain {}

    @AfterEach
    void close() {
        cluster.close();
    }

    private WorkMetrics bind(Instance instance) {
        ApplicationContext context = instance.context();
        WorkMetrics metrics = new WorkMetrics(
                context.getBeanProvider(LeaderLifecycle.class)::stream,
                context.getBeanProvider(Streams.class)::stream,
                refreshes::add);
        metrics.bindTo(registry);
        return metrics;
    }

    private double value(String meter, String... tags) {
        return registry.get(meter)
                .tags(tags)
                .meter()
                .measure()
                .iterator()
                .next()
                .getValue();
    }

    private static double seconds(String time) {
        return (double) at(time).getEpochSecond();
    }

    private void failEachRun() {
        cluster.inEachRun(() -> {
            throw new IllegalStateException("The mail server is down");
        });
    }

    @Test
    void anApplicationWithoutJobsOrStreamsHasNoneOfTheirMeters() {
        bind(cluster.lead("01 01:00", Plain.class));
        refreshes.remove().run();
        assertThat(registry.getMeters()).isEmpty();
    }

    @Test
    void aStandbyExportsCountersAsZeroAndUnknownValuesAsNaN() {
        cluster.lead("01 01:00", Nightly.class, FakeStream.class).runUntil("01 02:00");
        bind(cluster.start(new ManualScheduler(at("01 03:00")), Nightly.class, FakeStream.class));

        assertThat(registry.scrape().lines().filter(line -> !line.startsWith("#")))
                .containsExactlyInAnyOrder(
                        "lease_paused_seconds{name=\"jobs\",work=\"job.run\"} 0.0",
                        "lease_paused_seconds{name=\"jobs\",work=\"fakeStream\"} 0.0",
                        "lease_job_last_run_seconds{name=\"jobs\",task=\"job.run\"} NaN",
                        "lease_job_last_failed{name=\"jobs\",task=\"job.run\"} NaN",
                        "lease_job_next_run_seconds{name=\"jobs\",task=\"job.run\"} " + seconds("02 02:00"),
                        "lease_job_overdue_seconds{name=\"jobs\",task=\"job.run\"} NaN",
                        "lease_job_running{name=\"jobs\",task=\"job.run\"} 0.0",
                        "lease_job_runs_total{name=\"jobs\",outcome=\"success\",task=\"job.run\"} 0.0",
                        "lease_job_runs_total{name=\"jobs\",outcome=\"failure\",task=\"job.run\"} 0.0",
                        "lease_job_missed_total{name=\"jobs\",task=\"job.run\"} 0.0",
                        "lease_stream_readings{name=\"jobs\",stream=\"fakeStream\"} 0.0",
                        "lease_stream_failing{name=\"jobs\",stream=\"fakeStream\"} 0.0",
                        "lease_stream_silence_seconds{name=\"jobs\",stream=\"fakeStream\"} NaN",
                        "lease_stream_handled_total{name=\"jobs\",stream=\"fakeStream\"} 0.0",
                        "lease_stream_reconnects_total{name=\"jobs\",stream=\"fakeStream\"} 0.0",
                        "lease_stream_failures_total{name=\"jobs\",stream=\"fakeStream\"} 0.0",
                        "lease_stream_positions_forgotten_total{name=\"jobs\",stream=\"fakeStream\"} 0.0");
    }

    @Test
    void theMetersOfAJobFollowItsRuns() {
        Instance leader = cluster.lead("01 01:00", Nightly.class);
        bind(leader);
        assertThat(value("lease.job.last.run")).isNaN();
        assertThat(value("lease.job.next.run")).isEqualTo(seconds("01 02:00"));

        leader.runUntil("01 02:20");
        assertThat(value("lease.job.last.run")).isEqualTo(seconds("01 02:00"));
        assertThat(value("lease.job.last.failed")).isZero();
        assertThat(value("lease.job.next.run")).isEqualTo(seconds("02 02:00"));
        assertThat(value("lease.job.overdue")).isZero();
        assertThat(value("lease.job.runs", "outcome", "success")).isOne();
        assertThat(value("lease.job.runs", "outcome", "failure")).isZero();

        failEachRun();
        leader.runUntil("02 02:20");
        assertThat(value("lease.job.last.run")).isEqualTo(seconds("02 02:00"));
        assertThat(value("lease.job.last.failed")).isOne();
        assertThat(value("lease.job.overdue")).isEqualTo(20 * 60);
        assertThat(value("lease.job.runs", "outcome", "failure")).isOne();
    }

    @Test
    void aFailedRunStaysOverdueOnTheNextLeaderUntilARunCompletes() {
        failEachRun();
        Instance first = cluster.lead("01 01:00", Nightly.class).runUntil("01 02:20");
        bind(first);
        first.rest();
        assertThat(value("lease.job.overdue")).isNaN();

        Instance next = cluster.lead("01 02:30", Nightly.class);
        bind(next);
        assertThat(value("lease.job.overdue")).isEqualTo(30 * 60);
        assertThat(value("lease.job.last.failed")).isOne();

        cluster.inEachRun(() -> {});
        next.runUntil("02 02:30");
        assertThat(value("lease.job.overdue")).isZero();
    }

    @Test
    void aMissedRunIsCountedAndOverdue() {
        cluster.lead("01 01:00", Nightly.class).runUntil("01 02:00").stop();

        bind(cluster.lead("02 02:20", Nightly.class));

        assertThat(value("lease.job.missed")).isOne();
        assertThat(value("lease.job.overdue")).isEqualTo(1200);
    }

    @Test
    void aJobHasMetersOnlyWhileItIsScheduledAndNoCounterFallsBeforeTheyGo() {
        Instance leader = cluster.lead("01 01:00", Late.class);
        bind(leader);
        assertThat(registry.getMeters()).isEmpty();

        leader.context().getBean(Late.class);
        refreshes.remove().run();
        leader.runUntil("01 02:00");
        assertThat(value("lease.job.runs", "outcome", "success")).isOne();

        leader.context().getBean(ScheduledTaskHolder.class).getScheduledTasks().forEach(ScheduledTask::cancel);
        assertThat(value("lease.job.runs", "outcome", "success")).isOne();
        refreshes.remove().run();
        assertThat(registry.getMeters()).isEmpty();
    }

    @Test
    void theCloseRemovesOnlyItsOwnMetersAndEndsTheRefresh() {
        WorkMetrics earlier = bind(cluster.lead("01 01:00", Nightly.class));
        WorkMetrics later = bind(cluster.start(new ManualScheduler(at("01 01:00")), Nightly.class));

        refreshes.remove().run();
        earlier.close();
        assertThat(value("lease.job.overdue")).as("the standby's").isNaN();

        later.close();
        refreshes.remove().run();
        refreshes.remove().run();
        assertThat(registry.getMeters()).isEmpty();
        assertThat(refreshes).isEmpty();
    }

    @Test
    void theMetersOfAStreamFollowItsReadings() {
        cluster.set("lease.start-attempts=1000");
        Instance leader = cluster.lead("01 01:00", FakeStream.class);
        FakeStream stream = leader.context().getBean(FakeStream.class);
        bind(leader);

        stream.reading(0).handle("1", () -> {});
        stream.reading(0).handle("2", () -> {});
        stream.reading(0).forgetPosition();
        assertThat(value("lease.stream.readings")).isOne();
        assertThat(value("lease.stream.handled")).isEqualTo(2);
        assertThat(value("lease.stream.positions.forgotten")).isOne();
        await().until(() -> value("lease.stream.silence") > 0);

        stream.disconnect(0);
        await().until(() -> value("lease.stream.reconnects") == 1);
        assertThat(value("lease.stream.failures")).isZero();

        stream.fail(0);
        await().until(() -> value("lease.stream.failures") > 0
                && value("lease.stream.failing") == 1
                && value("lease.stream.readings") == 0);
    }

    @Test
    void theMetersOfAPartitionedStreamCoverAllPartitions() {
        cluster.set("lease.leases.feeds.partitions=3");
        Instance instance = cluster.start(new ManualScheduler(at("01 01:00")), FakeStream.class);
        FakeStream stream = instance.context().getBean(FakeStream.class);
        bind(instance);

        stream.reading(0).handle("1", () -> {});
        stream.reading(2).handle("1", () -> {});

        assertThat(value("lease.stream.handled", "name", "feeds", "stream", "job"))
                .isEqualTo(2);
        await().until(() -> value("lease.stream.readings") == 3);
    }
}
