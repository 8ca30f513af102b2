package io.leasehold.spring.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.Requirements;
import io.leasehold.TestClock;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.LeaderStream;
import io.leasehold.spring.ScheduledTime;
import io.leasehold.spring.support.BootModules;
import io.leasehold.spring.support.ManualScheduler;
import io.leasehold.spring.support.PatientStores;
import io.leasehold.spring.transaction.Database;
import io.leasehold.state.LeaderState;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.annotation.Transactional;

/**
 * Runs the commands of operations.md with curl, against three instances on PostgreSQL behind a load balancer. A stream and
 * two jobs count upwards meanwhile, so that lost or repeated work shows.
 */
@NullMarked
@Tag("full")
@Tag("servers")
class RunbookTest {
    private static final Page RUNBOOK = Manual.page("operations.md");
    private static final long BAD_EVENT = 42;

    /** Half a day ago, so that no second night begins during the test. */
    private final Instant lastNight = Instant.now().minus(Duration.ofHours(12)).truncatedTo(ChronoUnit.HOURS);

    private final String database = Database.POSTGRESQL.create();
    private final JdbcTemplate jdbc = new JdbcTemplate(new DriverManagerDataSource(database));
    private final RoundRobin balancer = new RoundRobin();
    private final List<ConfigurableApplicationContext> instances = new CopyOnWriteArrayList<>();
    private final ScheduledExecutorService threads = Executors.newScheduledThreadPool(8);
    private final Faults faults = new Faults();
    private final TestClock leaseClock = TestClock.running();
    private volatile Duration jobsLag = Duration.ofDays(1);
    private final TestClock jobClock = TestClock.stoppedAt(Instant.now().minus(jobsLag));
    private final Path directory;

    RunbookTest(@TempDir Path directory) throws Exception {
        this.directory = directory;
    }

    @AfterEach
    void close() throws IOException {
        faults.released.complete(true);
        stopAll();
        threads.shutdownNow();
        balancer.close();
    }

    @Test
    void theCommandsLoseNothingAndDoNothingTwice() throws Exception {
        Requirements.require(Files.isExecutable(Path.of("/usr/bin/curl")), "curl is not installed");
        jdbc.execute("create table done (id bigserial, work text, number bigint)");
        Future<?> unused = threads.scheduleWithFixedDelay(this::dispatchJobs, 0, 10, TimeUnit.MILLISECONDS);
        startThree("lease.store=jdbc", "lease.jdbc.initialize-schema=always");

        skipTheBadEvent();
        runTheReport();
        long rewoundAt = rewindDuringAPauseOfTheStream();
        replaceTheHangingLeader();
        moveToAnotherStore();
        stopAll();

        assertThat(done("invoices")).isEqualTo(range(1, last("invoices")).toList());
        assertThat(done("events"))
                .isEqualTo(range(1, last("events"))
                        .filter(number -> number != BAD_EVENT)
                        .toList());
        assertThat(done("last-order"))
                .isEqualTo(Stream.concat(range(1, rewoundAt), range(11, last("last-order")))
                        .toList());
        assertThat(done("reports"))
                .hasSize(2)
                .startsWith(lastNight.getEpochSecond())
                .doesNotHaveDuplicates();
    }

    private void skipTheBadEvent() throws Exception {
        await().until(() -> last("events") == BAD_EVENT - 1);
        assertThat(succeed(command("expected=41"))).contains("{\"stream.orderStream\":\"41\"}");
        awaitProgress("events");
        assertThat(repeatOnLeader(command("expected=41"))).contains("error: 412");
    }

    private void runTheReport() throws Exception {
        jobsLag = Duration.ZERO;
        await().until(() -> !faults.reportFails.get());
        awaitReports(0);
        balancer.loseNextSuccess();
        assertThat(succeed(RUNBOOK.code("shell", "reports.send")))
                .contains("error: 409", "already", leader().status().holder());
        awaitReports(1);
        assertThat(succeed(RUNBOOK.code("shell", "reports.send"))).contains("runs for");
        awaitReports(2);
    }

    private long rewindDuringAPauseOfTheStream() throws Exception {
        pause("orders/orderStream");
        long events = last("events");
        await().until(() -> last("last-order") > 10);
        String rewind = "EPOCH=" + leader().requireEpoch() + "; " + command("last-order");
        String previous = succeed(rewind).replaceAll("(?s).*\"last-order\":\"([0-9]+)\".*", "$1");
        awaitProgress("last-order");
        assertThat(repeatOnLeader(rewind)).contains("error: 412");
        assertThat(last("events")).isEqualTo(events);
        succeed(command("orders/orderStream", "resume"));
        awaitProgress("events");
        return Long.parseLong(previous);
    }

    private void replaceTheHangingLeader() throws Exception {
        faults.invoiceHangs.set(true);
        await().until(() -> !faults.invoiceHangs.get());
        long epoch = leader().requireEpoch();
        String stepDown = "EPOCH=" + epoch + "; " + command("step-down");
        assertThat(succeed(stepDown)).contains("can overlap");
        leaseClock.advanceUntil(
                Duration.ofMinutes(5),
                () -> leases().flatMap(lease -> lease.current().stream()).anyMatch(term -> term.epoch() > epoch));
        awaitProgress("invoices");
        faults.released.complete(true);
        assertThat(repeatOnLeader(stepDown)).contains("had already ended");
        assertThat(succeed("INSTANCE=" + leaderUrl() + "; " + command("$INSTANCE")))
                .contains("rests for 2h");
    }

    private void moveToAnotherStore() throws Exception {
        pause("orders/*");
        succeed(command("-o state.json"));
        stopAll();
        startThree(
                "lease.file.path=" + directory.resolve("lease"),
                "lease.state.path=" + directory.resolve("state"),
                "lease.state.store=file",
                "lease.state.begin-empty=true",
                "lease.start-paused=true");
        long events = last("events");
        balancer.loseNextSuccess();
        succeed(command("@state.json"));
        assertThat(last("events")).isEqualTo(events);
        succeed(command("orders/*", "resume"));
        Stream.of("events", "invoices", "last-order").forEach(this::awaitProgress);
    }

    private void pause(String path) {
        await().until(() -> succeed(command(path, "pause")).contains("has finished"));
    }

    private static String command(String... parts) {
        return RUNBOOK.code("shell", parts[0])
                .lines()
                .filter(line -> Stream.of(parts).allMatch(line::contains))
                .findFirst()
                .orElseThrow();
    }

    /** Sends what curl would send after a lost answer, without the further retries. */
    private String repeatOnLeader(String command) throws Exception {
        return succeed("URL=" + leaderUrl() + "; " + command + " --retry 0 || true");
    }

    private String succeed(String command) throws Exception {
        ProcessBuilder shell = new ProcessBuilder("bash", "-c", RUNBOOK.code("shell", "actuator()") + command)
                .directory(directory.toFile())
                .redirectErrorStream(true);
        shell.environment().putAll(Map.of("URL", balancer.url(), "no_proxy", "localhost"));
        long begunNs = System.nanoTime();
        Process process = shell.start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        System.out.printf("Took %d ms: %s%n%s%n", (System.nanoTime() - begunNs) / 1_000_000, command, output);
        assertThat(process.waitFor()).as(output).isZero();
        return output;
    }

    private void startThree(String... properties) {
        for (int i = 0; i < 3; i++) {
            ConfigurableApplicationContext instance = new SpringApplicationBuilder(Shop.class, PatientStores.class)
                    .properties(RUNBOOK.code("yaml", "UNRESTRICTED").lines().toArray(String[]::new))
                    .properties(
                            "lease.name=orders",
                            "lease.ttl=1h",
                            "lease.renew-interval=1s",
                            "lease.step-down-timeout=300d",
                            "lease.start-attempts=1000",
                            "night=0 0 " + lastNight.atZone(ZoneOffset.UTC).getHour() + " * * *",
                            "spring.datasource.url=" + database,
                            "spring.datasource.hikari.minimum-idle=1",
                            "spring.main.banner-mode=off",
                            "server.port=0",
                            BootModules.forActuator("jdbc", "transaction"))
                    .properties(properties)
                    .initializers(created -> {
                        leaseClock.applyTo(created);
                        created.getBeanFactory().registerSingleton("faults", faults);
                        created.getBeanFactory()
                                .registerSingleton("taskScheduler", new ManualScheduler(jobClock, ZoneOffset.UTC));
                    })
                    .run();
            instances.add(instance);
            balancer.ports.add(instance.getEnvironment().getRequiredProperty("local.server.port", Integer.class));
        }
    }

    private synchronized void dispatchJobs() {
        jobClock.skipTo(Instant.now().minus(jobsLag));
        instances.forEach(instance -> instance.getBean(ManualScheduler.class).dispatchNext(threads));
    }

    private synchronized void stopAll() {
        instances.forEach(ConfigurableApplicationContext::close);
        instances.clear();
        balancer.ports.clear();
    }

    private Stream<LeaderLease> leases() {
        return instances.stream().map(instance -> instance.getBean(LeaderLease.class));
    }

    private LeaderLease leader() {
        return await().until(() -> leases().filter(LeaderLease::isHeld).findAny(), Optional::isPresent)
                .orElseThrow();
    }

    private String leaderUrl() {
        return "http://localhost:" + balancer.ports.get(leases().toList().indexOf(leader()));
    }

    private void awaitReports(int count) {
        await().until(() -> done("reports").size() == count
                && instances.stream()
                        .flatMap(instance -> instance.getBean(LeaderLifecycle.class).jobs().stream())
                        .noneMatch(job -> job.name().equals("reports.send") && job.running()));
    }

    private void awaitProgress(String work) {
        int before = done(work).size();
        await().until(() -> done(work).size() > before + 2);
    }

    private List<Long> done(String work) {
        return jdbc.query("select number from done where work = ? order by id", (row, index) -> row.getLong(1), work);
    }

    private long last(String work) {
        return done(work).stream().reduce(0L, (earlier, later) -> later);
    }

    private static Stream<Long> range(long first, long last) {
        return LongStream.rangeClosed(first, last).boxed();
    }

    private static void insert(JdbcTemplate jdbc, String work, long number) {
        jdbc.update("insert into done (work, number) values (?, ?)", work, number);
    }

    /** Each flag is cleared when its fault happens. */
    static final class Faults {
        final AtomicBoolean reportFails = new AtomicBoolean(true);
        final AtomicBoolean invoiceHangs = new AtomicBoolean();
        final CompletableFuture<Boolean> released = new CompletableFuture<>();
    }

    @EnableAutoConfiguration
    @EnableScheduling
    static class Shop {
        @Bean
        Jobs reports(JdbcTemplate jdbc, LeaderState state, Faults faults) {
            return new Jobs(jdbc, state, faults);
        }

        @Bean
        LeaderStream orderStream(JdbcTemplate jdbc) {
            return reading -> {
                while (true) {
                    long next = reading.position().map(Long::parseLong).orElse(0L) + 1;
                    reading.handle(Long.toString(next), () -> {
                        insert(jdbc, "events", next);
                        if (next == BAD_EVENT) {
                            throw new IllegalStateException("A bad event");
                        }
                    });
                    // The rate of the source.
                    Thread.sleep(20);
                }
            };
        }
    }

    @Transactional
    static class Jobs {
        private final JdbcTemplate jdbc;
        private final LeaderState state;
        private final Faults faults;

        Jobs(JdbcTemplate jdbc, LeaderState state, Faults faults) {
            this.jdbc = jdbc;
            this.state = state;
            this.faults = faults;
        }

        @LeaderOnly(catchUp = "20h")
        @Scheduled(cron = "${night}", zone = "UTC")
        public void send() {
            insert(jdbc, "reports", ScheduledTime.current().orElseThrow().getEpochSecond());
            if (faults.reportFails.getAndSet(false)) {
                throw new IllegalStateException("The mail server is down");
            }
        }

        @LeaderOnly
        @Scheduled(fixedDelay = 50)
        public void export() {
            count("last-order");
        }

        @LeaderOnly
        @Scheduled(fixedDelay = 50)
        public void invoice() {
            count("invoices");
            if (faults.invoiceHangs.getAndSet(false)) {
                assertThat(faults.released.join()).isTrue();
            }
        }

        private void count(String work) {
            long next = state.get(work).map(Long::parseLong).orElse(0L) + 1;
            insert(jdbc, work, next);
            state.commit(work, Long.toString(next));
        }
    }
}
