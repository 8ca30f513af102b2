package io.leasehold.spring.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.manual.ReportingService.Step;
import io.leasehold.spring.support.JavaProcess;
import io.leasehold.spring.support.PubSubClient;
import io.leasehold.spring.support.PubSubEmulator;
import io.leasehold.spring.transaction.Database;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.util.function.ThrowingSupplier;

/**
 * Measures the longest gaps of a listener and a quick job if their leader gets SIGTERM during a job of three minutes.
 * It uses real processes and Google's emulator. Runs only when it is named: {@code -Dtest=LongJobsBenchmark}.
 *
 * <p>Each set-up runs once, with a message every half second, a quick job every 5 seconds, and no crash detection. The
 * standby is already running. The shutdown timeout is 5 minutes. The baseline has all work on one lease.
 */
@NullMarked
class LongJobsBenchmark {
    private static final Duration LONG_JOB = Duration.ofMinutes(3);
    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    private final String database = Database.POSTGRESQL.create();
    private final JdbcTemplate jdbc = new JdbcTemplate(new DriverManagerDataSource(database));
    private final PubSubEmulator emulator = new PubSubEmulator();
    private final ScheduledExecutorService publisher = Executors.newSingleThreadScheduledExecutor();
    private final List<Process> processes = new ArrayList<>();

    LongJobsBenchmark() throws Exception {
        jdbc.execute(ReportingService.TABLE);
        emulator.create("orders");
    }

    @AfterEach
    void close() {
        publisher.shutdownNow();
        processes.forEach(process -> process.destroyForcibly().onExit().join());
        emulator.close();
    }

    /** The single lease is the baseline. */
    @ParameterizedTest
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    @CsvSource({"ONE_LEASE, jdbc", "LONG_RUNNING, jdbc", "JOB_MOVED, jdbc", "JOB_MOVED, file"})
    void rollingUpdate(Step step, String store, @TempDir Path directory) throws Exception {
        Process leader = start(step, store, directory);
        start(step, store, directory);
        AtomicLong sent = new AtomicLong();
        Future<?> publishing = publisher.scheduleAtFixedRate(
                () -> emulator.publish("orders", List.of(ReportingService.message(sent.incrementAndGet()))),
                0,
                500,
                TimeUnit.MILLISECONDS);
        awaitMore("message", 10);
        leader.getOutputStream().close();
        awaitMore("quick", 2);

        leader.destroy();
        assertThat(leader.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
        awaitMore("quick", 3);
        publishing.cancel(false);
        awaitThat(() -> Set.copyOf(ReportingService.done(jdbc, "message")).size() == sent.get());

        assertThat(ReportingService.done(jdbc, "report")).containsExactly(1L);
        assertThat(ReportingService.done(jdbc, "quick")).doesNotHaveDuplicates();
        System.out.printf(
                "Longest gaps, %s on %s: listener %s s, quick job %s s%n", step, store, gap("message"), gap("quick"));
    }

    private @Nullable Double gap(String work) {
        return jdbc.queryForObject(
                "select round(extract(epoch from max(gap))::numeric, 1)"
                        + " from (select at - lag(at) over (order by at) as gap from done where work = ?) gaps",
                Double.class,
                work);
    }

    private void awaitMore(String work, int count) {
        int before = ReportingService.done(jdbc, work).size();
        awaitThat(() -> ReportingService.done(jdbc, work).size() >= before + count);
    }

    private static void awaitThat(Callable<Boolean> condition) {
        await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(500)).until(condition);
    }

    private Process start(Step step, String store, Path directory) throws IOException {
        Path log = Path.of("target", "long-jobs-" + step + "-" + store + "-" + processes.size() + ".log");
        Process process = JavaProcess.start(
                Program.class, log, step.name(), store, directory.toString(), database, "127.0.0.1:" + emulator.port());
        processes.add(process);
        awaitThat(() -> !process.isAlive() || Files.readString(log).contains(Program.READY));
        assertThat(log).content().contains(Program.READY);
        return process;
    }

    /** One instance. It begins the long job when its input ends. */
    public static final class Program {
        static final String READY = "The instance is ready";

        private Program() {}

        public static void main(String[] args) throws IOException {
            ApplicationContextInitializer<GenericApplicationContext> beans = context -> {
                PubSubClient.connect(context, args[4]);
                context.registerBean(ReportWriter.class, () -> writer(context.getBean(JdbcTemplate.class)));
            };
            Step step = Step.valueOf(args[0]);
            var service = ReportingService.of(step, args[1], Path.of(args[2]), args[3])
                    .properties("spring.lifecycle.timeout-per-shutdown-phase=" + TIMEOUT)
                    .initializers(beans)
                    .run();
            System.out.println(READY);
            System.in.transferTo(OutputStream.nullOutputStream());
            service.getBean(
                            step.hasOneLease() ? "leasehold.leaderLifecycle" : "leasehold.reports.leaderLifecycle",
                            LeaderLifecycle.class)
                    .runJob("reports.send");
        }

        private static ReportWriter writer(JdbcTemplate jdbc) {
            return last -> ThrowingSupplier.of(() -> {
                        Thread.sleep(LONG_JOB.toMillis());
                        ReportingService.insert(jdbc, "report", last + 1);
                        return last + 1;
                    })
                    .get();
        }
    }
}
