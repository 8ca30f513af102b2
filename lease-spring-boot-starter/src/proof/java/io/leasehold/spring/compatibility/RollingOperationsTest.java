package io.leasehold.spring.compatibility;

import static io.leasehold.spring.internal.job.JobCluster.at;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.Release;
import io.leasehold.internal.Workers;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.autoconfigure.LeaseAutoConfiguration;
import io.leasehold.spring.support.ManualScheduler;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.util.StringUtils;

/** An operator pauses and runs work, and the lease then passes to a running instance of an earlier release, and back. */
@ExtendWith(OutputCaptureExtension.class)
@Tag("full")
class RollingOperationsTest {

    @TempDir
    Path directory;

    @Test
    void theReleaseRepeatsNoRequestedRunAndKeepsThePausesThatItIgnores(CapturedOutput log) {
        ManualScheduler first = new ManualScheduler(at("01 00:00"));
        current(first).run(context -> {
            LeaderLifecycle lifecycle = awaitLeading(context);
            List<String> done = context.getBean(OrderApplication.class).done;
            await().until(() -> !done.isEmpty());
            await().until(() -> lifecycle.pause(LeaderLifecycle.ALL_WORK));
            first.runUntil(at("01 03:00"));
            FutureTask<List<String>> old = new FutureTask<>(
                    () -> JobRecordsTest.lead(Build.of(Release.TYPED_CHECKPOINTS), directory, "01 04:00", "01 05:00"));
            Workers.SHARED.execute(old);
            await().until(() -> StringUtils.countOccurrencesOf(log.getAll(), "joined the leader election") == 2);

            for (String job : List.of("cron", "rate", "rate", "failing")) {
                lifecycle.runJob("reports." + job);
                first.runDue();
            }
            assertThat(done)
                    .containsExactly(
                            "event 1",
                            "cron " + at("01 02:00"),
                            "rate " + at("01 02:00"),
                            "rate " + at("01 03:00"),
                            "failing " + at("01 02:00"));

            lifecycle.lease().rest(Duration.ofDays(1));
            assertThat(old.get()).containsExactly("event 2", "failing " + at("01 02:00"));
        });

        ManualScheduler second = new ManualScheduler(at("02 01:00"));
        current(second).run(context -> {
            LeaderLifecycle lifecycle = awaitLeading(context);
            List<String> done = context.getBean(OrderApplication.class).done;
            second.runUntil(at("02 03:00"));
            assertThat(done).isEmpty();

            lifecycle.resume(LeaderLifecycle.ALL_WORK);
            second.runDue();
            await().untilAsserted(() -> assertThat(done)
                    .containsExactlyInAnyOrder(
                            "event 3",
                            "cron " + at("02 02:00"),
                            "rate " + at("02 02:00"),
                            "failing " + at("02 02:00")));
        });
    }

    private ApplicationContextRunner current(ManualScheduler scheduler) {
        return new ApplicationContextRunner()
                .withUserConfiguration(OrderApplication.class, LeaseAutoConfiguration.class)
                .withBean("taskScheduler", TaskScheduler.class, () -> scheduler)
                .withPropertyValues(
                        "lease.name=orders", "lease.file.path=" + JobRecordsTest.leases(directory), "lease.ttl=1h");
    }

    private static LeaderLifecycle awaitLeading(ApplicationContext context) {
        LeaderLifecycle lifecycle = context.getBean(LeaderLifecycle.class);
        await().until(() -> lifecycle.listeners().stage() == Stage.STARTED);
        return lifecycle;
    }
}
