package io.leasehold.spring.refresh;

import static io.leasehold.spring.internal.job.JobCluster.at;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.spring.LeaderStream;
import io.leasehold.spring.internal.job.JobCluster;
import io.leasehold.spring.internal.job.JobCluster.Instance;
import io.leasehold.spring.refresh.RefreshTest.Cloud;
import io.leasehold.spring.refresh.RefreshedJobs.Cron;
import io.leasehold.spring.refresh.RefreshedJobs.Settings;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Refreshes an application while a stream reads. */
@NullMarked
@Timeout(120)
class StreamRefreshTest {
    @AutoClose
    private final JobCluster cluster = new JobCluster();

    static class Feed {
        final BlockingQueue<String> events = new LinkedBlockingQueue<>();
        final List<String> steps = new CopyOnWriteArrayList<>();

        void awaitSteps(String... expected) {
            await().untilAsserted(() -> assertThat(List.copyOf(steps)).startsWith(expected));
        }
    }

    record WithScopedSettings(Feed feed, Settings settings) implements LeaderStream {
        @Override
        public void read(Reading reading) throws InterruptedException {
            int size = settings.size();
            feed.steps.add("open " + size);
            while (settings.size() == size) {
                feed.steps.add("wait");
                reading.handle(feed.events.take(), () -> feed.steps.add("handle " + settings.size()));
            }
        }
    }

    @Test
    void withScopedSettingsTheRefreshReturnsAndJobsContinue() {
        Instance leader =
                cluster.lead("01 00:00", Cron.class, WithScopedSettings.class, Settings.class, Feed.class, Cloud.class);
        Feed feed = leader.context().getBean(Feed.class);
        feed.awaitSteps("open 1", "wait");

        RefreshTest.refresh(leader, "report.size=2").runUntil("01 03:00");
        feed.events.add("1");

        feed.awaitSteps("open 1", "wait", "handle 2", "open 2");
        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
    }
}
