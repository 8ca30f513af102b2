package io.leasehold.spring.metrics;

import io.leasehold.spring.metrics.Site.Backup;
import io.leasehold.spring.metrics.Site.Feed;
import io.leasehold.spring.metrics.Site.Queue;
import io.leasehold.spring.metrics.Site.Report;
import io.leasehold.spring.metrics.Site.Source;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The recorded meters of healthy applications fire no alert. */
@NullMarked
@Tag("full")
class HealthyRecordingsTest extends RecordedTest {
    private static final Set<String> OF_PARTITIONS = Set.of("Partitions", "Problems of partitions");

    @Test
    void aRollingDeployIsQuietAndFillsEachPanel() throws Exception {
        Consumer<Target> application = site.inMemory(Queue.class, Feed.class, Report.class);
        List<Target> old = start(2, application);
        incident();
        old.get(0).lease().stepDown();
        deploy(old, application, "new");
        recorder.run(LIMIT);

        for (String title : MonitoringFiles.panels()) {
            if (!OF_PARTITIONS.contains(title)) {
                expectPanel(title, ">= 0");
            }
        }
        expectPanel("Share of unverified renewals", "== 0");
        verify();
    }

    @Test
    void aRollingDeployOfPartitionsIsQuietAndFillsTheirPanels() throws Exception {
        List<Target> old = start(2, site.withPartitions());
        incident();
        deploy(old, site.withPartitions(), "new");
        recorder.run(minutes(5));

        for (String title : OF_PARTITIONS) {
            expectPanel(title, ">= 0");
        }
        verify();
    }

    @Test
    void deploysThatAddAndRemoveAJobAreQuiet() throws Exception {
        List<Target> old = start(2, site.inMemory());
        incident();
        List<Target> withJob = deploy(List.of(old.get(1), old.get(0)), site.inMemory(Report.class), "added");
        deploy(withJob, site.inMemory(), "removed");
        recorder.run(LIMIT);

        verify();
    }

    @Test
    void aDayOfStagingAndProductionIsQuiet() throws Exception {
        recorder.start("staging", "test", otherSite.inMemory(Queue.class));
        start(2, site.inMemory(Queue.class, Feed.class, Report.class));
        recorder.run(minutes(3));
        // A full day of three instances exceeds the samples that promtool allows for a query.
        recorder.recording.extend(Duration.ofHours(23));

        String whoLeads = MonitoringFiles.panel("Who leads").get(0);
        expectAtEnd("count(" + MonitoringFiles.asGrafana(whoLeads, JOB) + ") == 2");
        verify();
    }

    @Test
    void anApplicationThatIsScrapedAsTwoJobsIsQuiet() throws Exception {
        Target web = recorder.start("web", "web", site.inMemory(Report.class));
        start(1, site.inMemory(Report.class));
        recorder.run(LIMIT);
        web.lease().stepDown();
        recorder.run(minutes(1));
        recorder.recording.extend(minutes(20));

        verify();
    }

    @Test
    void instancesThatAreNoCandidatesAreQuietInAnyScrapeJob() throws Exception {
        start(1, site.inMemory(Report.class));
        recorder.start(JOB, "command", site.inMemory().andThen(NO_CANDIDATE));
        recorder.start("web", "web", site.inMemory().andThen(NO_CANDIDATE));
        recorder.run(minutes(1));
        recorder.recording.extend(minutes(20));

        expectAtEnd("count(lease_role + lease_standby == 0) == 2");
        verify();
    }

    @Test
    void aScrapeJobWithoutCandidatesForPartitionsIsQuiet() throws Exception {
        start(1, site.withPartitions());
        recorder.start("web", "web", site.withPartitions().andThen(NO_CANDIDATE));
        recorder.run(minutes(2));
        recorder.recording.extend(LIMIT);

        expectAtEnd("lease_partitions_held{job='web'} == 0");
        verify();
    }

    @Test
    void aLongNightlyJobWithItsOwnLimitIsQuiet() throws Exception {
        start(1, site.inMemory(Backup.class));
        recorder.run(minutes(20));

        expectPanel("Oldest running call", "> 14 * 60");
        verify();
    }

    @Test
    void oneFailedRunOfAFrequentJobIsQuiet() throws Exception {
        start(1, site.inMemory(Report.class).andThen(target -> target.with("report.cron=0 */5 * * * *")));
        site.failingRuns.set(1);
        recorder.run(minutes(16));

        expectAtEnd("lease_job_runs_total{outcome='failure'} == 1");
        verify();
    }

    @Test
    void aRunThatCommitsForLongerThanItsIntervalIsQuiet() throws Exception {
        start(1, site.inMemory(Report.class));
        site.runCommits = true;
        site.runTime = minutes(15);
        incident();
        site.runTime = Duration.ZERO;
        recorder.run(minutes(20));

        expectPanel("Overdue jobs", "> 12 * 60");
        verify();
    }

    @Test
    void aShortOutageOfTheBrokerAndOfAStreamsSourceIsQuiet() throws Exception {
        start(2, site.inMemory(Queue.class, Feed.class));
        incident();
        site.brokerDown = true;
        site.source = Source.REFUSES;
        recorder.run(minutes(3));
        site.brokerDown = false;
        site.source = Source.HEALTHY;
        recorder.run(LIMIT);

        verify();
    }

    /** Replaces one instance after the other, in two minutes each. */
    private List<Target> deploy(List<Target> old, Consumer<Target> application, String version) {
        return old.stream()
                .map(replaced -> {
                    Target next = recorder.start(JOB, version + "-" + old.indexOf(replaced), application);
                    recorder.run(minutes(1));
                    recorder.remove(replaced);
                    recorder.run(minutes(1));
                    return next;
                })
                .toList();
    }
}
