package io.leasehold.spring.manual;

import static io.leasehold.spring.internal.job.JobCluster.at;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import io.leasehold.Requirements;
import io.leasehold.TestClock;
import io.leasehold.internal.Workers;
import io.leasehold.internal.term.Term;
import io.leasehold.internal.term.Terms;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.ScheduledTime;
import io.leasehold.spring.manual.ReportingService.Step;
import io.leasehold.spring.support.ManualScheduler;
import io.leasehold.spring.support.MockPubSub;
import io.leasehold.spring.support.PatientStores;
import io.leasehold.spring.transaction.Database;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Follows long-jobs.md with its own configurations and commands, in rolling updates. The test moves the jobs' clock. */
@NullMarked
@Tag("servers")
@ParameterizedClass
@ValueSource(strings = {"file", "jdbc"})
class LongJobsTest {
    private final String database = Database.POSTGRESQL.create();
    private final JdbcTemplate jdbc = new JdbcTemplate(new DriverManagerDataSource(database));
    private final TestClock clock = TestClock.stoppedAt(at("01 00:00"));
    private final List<ConfigurableApplicationContext> instances = new ArrayList<>();
    private final List<Instant> nights = new CopyOnWriteArrayList<>();
    private final String store;
    private volatile CompletableFuture<Boolean> reportEnds = CompletableFuture.completedFuture(true);

    @TempDir
    Path directory;

    LongJobsTest(String store) throws Exception {
        this.store = store;
        jdbc.execute(ReportingService.TABLE);
    }

    @AfterEach
    void close() {
        reportEnds.complete(true);
        instances.forEach(ConfigurableApplicationContext::close);
    }

    /** One night passes before the second deployment, one during it, and one after it. */
    @Test
    void aJobMovesWithoutAMissedOrRepeatedRun() throws Exception {
        start(Step.ONE_LEASE);
        awaitLeading("orders").lease().state().commit("last-report", "16");
        workAt("01 02:00");
        start(Step.TWO_LEASES);
        workAt("01 03:00");
        stopOldest();

        assertThat(run("pause", "")).contains("has finished");
        assertThat(run("entries", "")).contains("\"last-report\":\"17\"");
        workAt("02 02:00");
        start(Step.JOB_MOVED);
        workAt("03 02:00");
        stopOldest();
        workAt("04 02:00");
        for (String night : List.of("02 02:00", "03 02:00", "04 02:00")) {
            assertThat(run("$TIME", at(night).toString())).contains("runs for");
            runDue();
            assertThat(run("$TIME", at(night).toString())).contains("already completed");
        }
        run("resume", "");
        workAt("04 03:00");
        workAt("05 02:00");

        assertThat(nights)
                .containsExactly(at("01 02:00"), at("02 02:00"), at("03 02:00"), at("04 02:00"), at("05 02:00"));
        assertThat(ReportingService.done(jdbc, "report")).containsExactly(17L, 18L, 19L, 20L, 21L);
        List<Long> quick = ReportingService.done(jdbc, "quick");
        assertThat(quick)
                .isEqualTo(LongStream.rangeClosed(1, quick.size()).boxed().toList());
    }

    @Test
    void theOtherWorkMovesOnWhileAShutdownWaitsForTheLongJob() {
        start(Step.JOB_MOVED);
        awaitLeading("orders");
        awaitLeading("reports");
        start(Step.JOB_MOVED);
        var old = instances.remove(0);
        reportEnds = new CompletableFuture<>();
        clock.skipTo(at("01 02:00"));
        Workers.SHARED.execute(old.getBean(ManualScheduler.class)::runDue);
        await().until(() -> !nights.isEmpty());

        CompletableFuture<Void> shutdown = CompletableFuture.runAsync(old::close, Workers.SHARED);
        workAt("01 02:01");
        assertThat(shutdown).isNotDone();

        reportEnds.complete(true);
        shutdown.join();
        awaitLeading("reports");
        workAt("01 02:05");
        assertThat(nights).containsExactly(at("01 02:00"));
        assertThat(ReportingService.done(jdbc, "report")).containsExactly(1L);
    }

    @Test
    void theLeadersOtherWorkGoesOnWhileAShutdownWaitsForTheLongJob() {
        start(Step.LONG_RUNNING);
        Term term = Terms.of(awaitLeading("orders").lease().current().orElseThrow());
        start(Step.LONG_RUNNING);
        var old = instances.getFirst();
        ManualScheduler scheduler = old.getBean(ManualScheduler.class);
        MockPubSub pubSub = old.getBean(MockPubSub.class);
        reportEnds = new CompletableFuture<>();
        clock.skipTo(at("01 02:00"));
        await().until(() -> !scheduler.dispatchNext(Workers.SHARED) && !nights.isEmpty());

        CompletableFuture<Void> shutdown = CompletableFuture.runAsync(old::close, Workers.SHARED);
        await().until(term::isHandingOver);
        assertThat(pubSub.deliver("orders", ReportingService.message(1))).isEqualTo("ack");
        assertThat(shutdown).isNotDone();

        reportEnds.complete(true);
        shutdown.join();
        instances.removeFirst();
        workAt("01 02:05");
        assertThat(nights).containsExactly(at("01 02:00"));
        assertThat(ReportingService.done(jdbc, "report")).containsExactly(1L);
    }

    /** Runs the jobs that are due, and checks that exactly one instance listens and runs the quick job. */
    private void workAt(String time) {
        awaitLeading("orders");
        int before = ReportingService.done(jdbc, "quick").size();
        clock.skipTo(at(time));
        runDue();
        assertThat(ReportingService.done(jdbc, "quick")).hasSize(before + 1);
        assertThat(instances.stream()
                        .map(instance -> instance.getBean(MockPubSub.class))
                        .filter(pubSub -> !pubSub.open().isEmpty())
                        .map(pubSub -> pubSub.deliver("orders", ReportingService.message(before))))
                .containsExactly("ack");
    }

    private void runDue() {
        instances.forEach(instance -> instance.getBean(ManualScheduler.class).runDue());
    }

    private LeaderLifecycle awaitLeading(String lease) {
        return await().until(
                        () -> instances.get(0).getBeanProvider(LeaderLifecycle.class).stream()
                                .filter(each -> each.lease().settings().name().equals(lease))
                                .filter(each -> each.listeners().stage() == Stage.STARTED)
                                .findAny(),
                        Optional::isPresent)
                .orElseThrow();
    }

    private void stopOldest() {
        instances.remove(0).close();
        awaitLeading("orders");
        awaitLeading("reports");
    }

    private void start(Step step) {
        MockPubSub pubSub = new MockPubSub();
        ApplicationContextInitializer<GenericApplicationContext> beans = context -> {
            context.registerBean(MockPubSub.class, () -> pubSub);
            context.registerBean(PubSubTemplate.class, () -> pubSub.template);
            context.registerBean(
                    "taskScheduler", ManualScheduler.class, () -> new ManualScheduler(clock, ZoneOffset.UTC));
            context.registerBean(ReportWriter.class, () -> writer(context.getBean(JdbcTemplate.class)));
        };
        instances.add(ReportingService.of(step, store, directory, database)
                .sources(PatientStores.class)
                .properties("lease.ttl=1h", "lease.renew-interval=1s", "spring.lifecycle.timeout-per-shutdown-phase=5m")
                .initializers(beans)
                .run());
    }

    private ReportWriter writer(JdbcTemplate inTransaction) {
        return last -> {
            nights.add(ScheduledTime.current().orElseThrow());
            reportEnds.join();
            ReportingService.insert(inTransaction, "report", last + 1);
            return last + 1;
        };
    }

    /** Runs the recipe's block of commands that contains a text. */
    private String run(String text, String time) throws Exception {
        Requirements.require(Files.isExecutable(Path.of("/usr/bin/curl")), "curl is not installed");
        String script =
                Manual.page("operations.md").code("shell", "actuator()") + ReportingService.RECIPE.code("shell", text);
        ProcessBuilder shell = new ProcessBuilder("bash", "-ec", script).redirectErrorStream(true);
        String port = instances.get(0).getEnvironment().getRequiredProperty("local.server.port");
        shell.environment().putAll(Map.of("URL", "http://localhost:" + port, "TIME", time, "no_proxy", "localhost"));
        Process process = shell.start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        return output;
    }
}
