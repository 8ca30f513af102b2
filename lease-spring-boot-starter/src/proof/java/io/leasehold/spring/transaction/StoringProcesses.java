package io.leasehold.spring.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.faults.Signals;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The processes of a program whose leader stores the numbers 1, 2, 3 and so on, and a look at what they write. */
final class StoringProcesses implements AutoCloseable {
    private static final Duration PATIENCE = Duration.ofMinutes(4);
    private static final long POLL_MS = 100;

    /** Jars that the program doesn't need, and that would slow down its start. */
    private static final Pattern UNUSED =
            Pattern.compile("spring-boot-(?![0-9]|autoconfigure|jdbc|sql|transaction|persistence|jpa|hibernate)"
                    + "|spring-(amqp|cloud|data|integration|jms|kafka|pulsar|rabbit|web)"
                    + "|hibernate-validator|jakarta.validation"
                    + "|artemis|embedded-postgres|jooq|kafka|kubernetes|lettuce|netty|reactor|scala|tomcat|vertx");

    private final String name;
    private final Class<?> program;
    private final List<String> tables;
    private final String url;
    private final Path directory;
    private final Connection connection;
    private final List<Process> processes = new ArrayList<>();
    private Duration ttl = Duration.ofSeconds(3);

    /**
     * @param name of the lease and of the logs
     * @param tables each has a column {@code number}
     */
    StoringProcesses(String name, Class<?> program, List<String> tables, String url, Path directory)
            throws SQLException {
        this.name = name;
        this.program = program;
        this.tables = tables;
        this.url = url;
        this.directory = directory;
        this.connection = DriverManager.getConnection(url);
    }

    /** For a test whose terms have to outlast a pause of the machine. */
    void useTtl(Duration longer) {
        ttl = longer;
    }

    void execute(String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    /** @param options further properties of the program */
    void start(String... options) throws IOException {
        int number = processes.size();
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx160m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                classPath(),
                program.getName(),
                "--spring.datasource.url=" + url,
                "--spring.datasource.hikari.maximum-pool-size=6",
                "--spring.jpa.hibernate.ddl-auto=none",
                "--spring.task.scheduling.pool.size=4",
                "--lease.name=" + name,
                "--lease.store=jdbc",
                "--lease.jdbc.initialize-schema=always",
                "--lease.ttl=" + ttl,
                "--lease.drain-timeout=500ms",
                "--lease.holder-id=" + number));
        command.addAll(List.of(options));
        processes.add(new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve(name + "-" + number + ".log").toFile())
                .start());
    }

    /** The number of the process that leads, or did last, and its epoch. */
    private long[] leader() throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet found = statement.executeQuery(
                        "select holder, epoch from lease where name = '" + name + "' and sequence > 0")) {
            return found.next()
                    ? new long[] {Long.parseLong(found.getString(1).split("-", 2)[0]), found.getLong(2)}
                    : new long[] {-1, 0};
        }
    }

    private long rows() throws SQLException {
        long least = Long.MAX_VALUE;
        for (String table : tables) {
            least = Math.min(least, figures(table)[0]);
        }
        return least;
    }

    /** How many rows, how many numbers, and the highest one. */
    private long[] figures(String table) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet found = statement.executeQuery(
                        "select count(*), count(distinct number), coalesce(max(number), 0) from " + table)) {
            found.next();
            return new long[] {found.getLong(1), found.getLong(2), found.getLong(3)};
        }
    }

    /** Waits until a later term than the one given has written to every table. */
    void awaitSuccessor(long epoch) throws Exception {
        long untilNs = System.nanoTime() + PATIENCE.toNanos();
        while (leaderOrNobody()[1] <= epoch) {
            assertThat(processes).as(() -> log(0)).anyMatch(Process::isAlive);
            assertThat(System.nanoTime() - untilNs)
                    .as(() -> "nobody led after epoch " + epoch + ": " + log(0))
                    .isNegative();
            Thread.sleep(POLL_MS);
        }
        long before = rows();
        while (rows() < before + 10) {
            assertThat(System.nanoTime() - untilNs)
                    .as("%s wrote nothing after epoch %s", name, epoch)
                    .isNegative();
            Thread.sleep(POLL_MS);
        }
    }

    private long[] leaderOrNobody() {
        try {
            return leader();
        } catch (SQLException e) {
            return new long[] {-1, 0};
        }
    }

    /** There is none between a claim and its first renewal. */
    private long[] awaitLeader() {
        return await().atMost(PATIENCE).until(this::leader, leader -> leader[0] >= 0);
    }

    void kill() throws Exception {
        long[] leader = awaitLeader();
        processes.get((int) leader[0]).destroyForcibly().waitFor();
        awaitSuccessor(leader[1]);
    }

    /** Sends SIGKILL, and waits until the process has ended. */
    void kill(int number) throws InterruptedException {
        processes.get(number).destroyForcibly().waitFor();
    }

    /** Waits for a line in the log of a process that runs. */
    void awaitLog(int number, String text) {
        await().atMost(PATIENCE)
                .until(() ->
                        log(number).contains(text) || !processes.get(number).isAlive());
        assertThat(log(number)).contains(text);
    }

    /** Sends SIGTERM, and waits until the process has ended. */
    void terminate(int number) throws Exception {
        Signals.send("TERM", processes.get(number).pid());
        processes.get(number).waitFor();
    }

    void freeze() throws Exception {
        long[] leader = awaitLeader();
        Process process = processes.get((int) leader[0]);
        Signals.send("STOP", process.pid());
        awaitSuccessor(leader[1]);
        Signals.send("CONT", process.pid());
    }

    void check() throws SQLException {
        for (String table : tables) {
            long[] figures = figures(table);
            System.out.printf(
                    "%s, %s: %s rows, %s lost, %s twice; %s processes, last epoch %s%n",
                    name,
                    table,
                    figures[0],
                    figures[2] - figures[1],
                    figures[0] - figures[1],
                    processes.size(),
                    leader()[1]);
            assertThat(figures[1]).as("%s: numbers that were lost", table).isEqualTo(figures[2]);
            assertThat(figures[0])
                    .as("%s: numbers that were stored twice", table)
                    .isEqualTo(figures[1]);
        }
    }

    @Override
    public void close() throws Exception {
        for (Process process : processes) {
            process.destroyForcibly().waitFor();
        }
        connection.close();
    }

    private static String classPath() {
        String all = System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"));
        return Stream.of(all.split(File.pathSeparator))
                .filter(entry -> !UNUSED.matcher(new File(entry).getName()).lookingAt())
                .collect(Collectors.joining(File.pathSeparator));
    }

    String log(int number) {
        try {
            return Files.readString(directory.resolve(name + "-" + number + ".log"));
        } catch (IOException e) {
            return e.toString();
        }
    }
}
