package io.leasehold.spring.compatibility;

import static io.leasehold.spring.internal.job.JobCluster.at;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.spring.autoconfigure.LeaseAutoConfiguration;
import io.leasehold.spring.support.ManualScheduler;
import io.leasehold.upgrade.FileStorage;
import io.leasehold.upgrade.Fixture;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.expression.spel.standard.SpelExpressionParser;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.util.function.ThrowingConsumer;

/** All recorded pauses and requested runs still apply, and they pass between the release and this build. */
@NullMarked
class PausesTest {
    static final String FIXTURE = "pauses";

    /** The commits of all previews and releases that have recorded this fixture. */
    static Stream<String> recorded() throws IOException {
        return JobFixtureRecorder.commitsWith(FIXTURE);
    }

    @ParameterizedTest
    @MethodSource("recorded")
    void storedPausesAndRequestsStillApply(String commit, @TempDir Path directory) throws Exception {
        new FileStorage(JobRecordsTest.leases(directory)).load(Fixture.read(commit, FIXTURE));

        run(Build.current(), directory, "01 04:00", PausesTest::continueAfterTheOperator);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theyApplyAfterARollingUpdateOrRollback(boolean rollback, @TempDir Path directory) throws Exception {
        Build first = rollback ? Build.current() : Build.release();
        Build second = rollback ? Build.release() : Build.current();

        run(first, directory, "01 00:00", leader -> {
            leader.awaitLeading();
            run(second, directory, "01 04:00", standby -> {
                operate(leader);
                assertThat(standby.call("lease().isHeld()")).isEqualTo("false");
                leader.context().close();
                continueAfterTheOperator(standby);
            });
        });
    }

    /** Leaves the stream and two jobs paused. One of the jobs has run for 02:00 on request. */
    static void operate(Instance leader) {
        leader.awaitLeading();
        await().until(() -> leader.done().contains("event 1"));
        Stream.of("*", "feed", "reports.cron", "reports.rate").forEach(name -> leader.call("pause('" + name + "')"));
        leader.call("resume('*')");
        leader.runUntil("01 03:00");
        assertThat(leader.requestCron()).isEqualTo("STARTED");
        leader.runUntil("01 03:00");
        assertThat(leader.done()).contains("cron " + at("01 02:00"));
    }

    private static void continueAfterTheOperator(Instance next) {
        String failing = "failing " + at("01 02:00");
        next.awaitLeading();
        next.runUntil("01 05:00");
        assertThat(next.done()).containsExactly(failing);
        assertThat(next.requestCron()).isEqualTo("ALREADY_COMPLETED");

        Stream.of("feed", "reports.cron", "reports.rate").forEach(name -> next.call("resume('" + name + "')"));
        next.runUntil("01 06:00");
        await().untilAsserted(() ->
                assertThat(next.done()).containsExactlyInAnyOrder(failing, "rate " + at("01 02:00"), "event 2"));
    }

    static void run(Build build, Path directory, String time, ThrowingConsumer<Instance> steps) throws Exception {
        ManualScheduler scheduler = new ManualScheduler(at(time));
        build.withApplication()
                .call(
                        directory,
                        loader -> new ApplicationContextRunner()
                                .withClassLoader(loader)
                                .withUserConfiguration(
                                        loader.loadClass(OrderApplication.class.getName()),
                                        loader.loadClass(LeaseAutoConfiguration.class.getName()))
                                .withBean("taskScheduler", TaskScheduler.class, () -> scheduler)
                                .withPropertyValues(
                                        "lease.name=orders",
                                        "lease.file.path=" + JobRecordsTest.leases(directory),
                                        "lease.ttl=1h",
                                        "lease.renew-interval=1s")
                                .run(context -> steps.accept(new Instance(context, scheduler))));
    }

    /** Its classes come from another class loader, so it is operated by expressions. */
    record Instance(ConfigurableApplicationContext context, ManualScheduler scheduler) {
        String call(String expression) {
            return String.valueOf(new SpelExpressionParser()
                    .parseExpression(expression)
                    .getValue(context.getBean("leasehold.leaderLifecycle")));
        }

        void awaitLeading() {
            await().until(() -> call("listeners().stage()").equals("STARTED"));
        }

        String requestCron() {
            return call("runJob('reports.cron', T(java.time.Instant).parse('" + at("01 03:00") + "')).outcome()");
        }

        void runUntil(String time) {
            scheduler.runUntil(at(time));
        }

        List<String> done() {
            List<?> done = (List<?>) ReflectionTestUtils.getField(context.getBean("reports"), "done");
            return requireNonNull(done).stream().map(String::valueOf).toList();
        }
    }
}
