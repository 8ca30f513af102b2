package io.leasehold.spring.manual;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.faults.Signals;
import io.leasehold.spring.support.JavaProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import org.awaitility.Awaitility;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/**
 * The JVMs of a {@link RecipeProgram} on an empty database, and the numbers that they have stored. A slow machine can
 * cause further hand-overs, so the methods look up who leads. {@code .ci/test-debezium} also uses this class.
 */
final class RecipeProcesses implements AutoCloseable {
    static final Duration PATIENCE = Duration.ofMinutes(3);

    /** A standby logs the same words, but after "on standby". */
    private static final Pattern TERM = Pattern.compile("Lease orders: \\S+ leads with epoch (\\d+)");

    private static final int BACKLOG = 100;
    private static final int BURST = 10;

    /** Sends the numbers of a range, including both ends, to the recipe's source. */
    interface Source {
        void send(long first, long last) throws Exception;
    }

    record Term(int process, long epoch) {}

    private final Class<?> program;
    private final String url;
    private final Path directory;
    private final Source source;
    private final SingleConnectionDataSource database;
    private final JdbcClient jdbc;
    private final List<Process> processes = new ArrayList<>();
    private long sent;

    RecipeProcesses(Class<?> program, String url, Path directory, Source source) {
        this.program = program;
        this.url = url;
        this.directory = directory;
        this.source = source;
        this.database = new SingleConnectionDataSource(url, true);
        this.jdbc = JdbcClient.create(database);
        jdbc.sql("create table numbers (id serial primary key, number bigint, process int, epoch bigint not null)")
                .update();
    }

    /** Starts the next process. The first has the number 0. */
    void start(String... properties) throws IOException {
        List<String> arguments = new ArrayList<>(List.of(
                "--spring.datasource.url=" + url,
                "--spring.datasource.hikari.maximum-pool-size=5",
                "--logging.level.io.leasehold=info",
                "--lease.name=orders",
                "--lease.store=jdbc",
                "--lease.jdbc.initialize-schema=always",
                "--lease.holder-id=" + processes.size()));
        arguments.addAll(List.of(properties));
        processes.add(JavaProcess.start(program, logFile(processes.size()), arguments.toArray(String[]::new)));
    }

    void send(int count) throws Exception {
        source.send(sent + 1, sent + count);
        sent += count;
    }

    /** Keeps the source busy until a term after the epoch has stored some numbers, and returns the latest term. */
    Term awaitWorkAfter(long epoch) throws IOException {
        long before = count("select coalesce(max(id), 0) from numbers");
        await(() -> {
            if (sent - count("select count(distinct number) from numbers") < BACKLOG) {
                send(BURST);
            }
            return count("select count(*) from numbers where id > " + before + " and epoch > " + epoch) >= 2 * BURST;
        });
        return latestTerm();
    }

    /** Returns once the process has begun to step down, or has turned out to be a standby. */
    void stepDown(int process) {
        ask(process, "step down");
    }

    void kill(int process) {
        processes.get(process).destroyForcibly().onExit().join();
    }

    void signal(String signal, int process) throws IOException {
        Signals.send(signal, processes.get(process).pid());
    }

    Term latestTerm() throws IOException {
        Term latest = new Term(0, 0);
        for (int process = 0; process < processes.size(); process++) {
            for (long epoch : epochs(process)) {
                latest = epoch > latest.epoch() ? new Term(process, epoch) : latest;
            }
        }
        return latest;
    }

    /** The terms in which the process has led. */
    List<Long> epochs(int process) throws IOException {
        return TERM.matcher(log(process))
                .results()
                .map(match -> Long.valueOf(match.group(1)))
                .toList();
    }

    /** Whether the name of one of the process's threads contains a match. */
    boolean hasThread(int process, String pattern) {
        return Pattern.compile(pattern)
                .matcher(ask(process, UUID.randomUUID().toString()))
                .find();
    }

    private String ask(int process, String command) {
        try {
            int before = log(process).length();
            var input = processes.get(process).getOutputStream();
            input.write((command + "\n").getBytes(UTF_8));
            input.flush();
            Pattern answer = Pattern.compile("Answer to " + command + ": \\[(.*)]\n");
            Callable<Optional<String>> find = () -> answer.matcher(log(process).substring(before))
                    .results()
                    .map(match -> match.group(1))
                    .findFirst();
            return Awaitility.await()
                    .atMost(PATIENCE)
                    .until(find, Optional::isPresent)
                    .orElseThrow();
        } catch (IOException e) {
            throw new IllegalStateException("Process " + process + " has ended", e);
        }
    }

    void awaitLog(int process, String text) {
        await(() -> log(process).contains(text));
    }

    /** In the order in which they were stored. */
    List<Long> stored() {
        return jdbc.sql("select number from numbers order by id")
                .query((row, index) -> row.getLong(1))
                .list();
    }

    List<Long> sent() {
        return LongStream.rangeClosed(1, sent).boxed().toList();
    }

    /** Waits for the last number. Both sources keep the order, so an earlier one that is missing then is lost. */
    void assertNothingIsLost() throws IOException {
        await(() -> stored().contains(sent));
        List<Long> stored = stored();
        System.out.printf(
                "Result: %d sent, %d repeated, %d terms%n",
                sent,
                stored.size() - stored.stream().distinct().count(),
                latestTerm().epoch());
        assertThat(stored).containsAll(sent());
    }

    void assertOnlyLeadersHaveStored() throws IOException {
        for (int process = 0; process < processes.size(); process++) {
            var epochs = jdbc.sql("select distinct epoch from numbers where process = " + process)
                    .query((row, index) -> row.getLong(1));
            assertThat(epochs.list())
                    .as("The terms in which process %d has stored", process)
                    .isSubsetOf(epochs(process));
        }
    }

    long count(String query) {
        return jdbc.sql(query).query(Long.class).single();
    }

    void await(Callable<Boolean> condition) {
        Awaitility.await()
                .atMost(PATIENCE)
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(50))
                .until(condition);
    }

    String log(int process) throws IOException {
        return new String(Files.readAllBytes(logFile(process)), UTF_8);
    }

    private Path logFile(int process) {
        return directory.resolve("process-" + process + ".log");
    }

    /** Copies the logs into the test's own. */
    @Override
    public void close() throws IOException {
        processes.forEach(process -> process.destroyForcibly().onExit().join());
        database.destroy();
        for (int process = 0; process < processes.size(); process++) {
            System.out.printf("The log of process %d:%n%s%n", process, log(process));
        }
    }
}
