package io.leasehold.upgrade;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.Release;
import io.leasehold.faults.Signals;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.awaitility.core.ConditionFactory;
import tools.jackson.databind.json.JsonMapper;

/** A JVM that runs {@link ReleaseProgram}. It serves one test after another, because its start takes most of the time. */
final class ReleaseProcess implements AutoCloseable {
    private final String name;
    private final Path code;
    private final Process process;
    private final PrintStream commands;
    private final BufferedReader answers;
    private final ExecutorService reader = Executors.newSingleThreadExecutor();

    private ReleaseProcess(String name, Path code) throws Exception {
        this.name = name;
        this.code = code.toRealPath();
        StringJoiner classPath = new StringJoiner(File.pathSeparator).add(code.toString());
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            if (Files.exists(Path.of(entry)) && !Files.isSameFile(Path.of(entry), currentCode())) {
                classPath.add(entry);
            }
        }
        process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UseSerialGC",
                        "-XX:-UsePerfData",
                        "-Xlog:disable",
                        "-cp",
                        classPath.toString(),
                        ReleaseProgram.class.getName(),
                        name)
                .redirectError(ProcessBuilder.Redirect.appendTo(new File("target", "upgrade-" + name + ".log")))
                .start();
        commands = new PrintStream(process.getOutputStream(), true, UTF_8);
        answers = process.inputReader(UTF_8);
    }

    static ReleaseProcess release() throws Exception {
        return new ReleaseProcess(Release.commit(), Release.coreJar());
    }

    static ReleaseProcess current() throws Exception {
        return new ReleaseProcess("current", currentCode());
    }

    private static Path currentCode() throws Exception {
        return Path.of(LeaderLease.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toURI());
    }

    String name() {
        return name;
    }

    void connect(Storage storage, Path journal) {
        assertThat(ask("connect", storage.address(), journal.toString()))
                .as("the library of %s", name)
                .isEqualTo(code.toString());
    }

    /** Runs a command. Throws an {@link AssertionError} if the command throws. */
    Object ask(String... words) {
        commands.println(JsonMapper.shared().writeValueAsString(words));
        Map<?, ?> answer;
        try {
            answer = JsonMapper.shared()
                    .readValue(reader.submit(answers::readLine).get(2, TimeUnit.MINUTES), Map.class);
        } catch (Exception e) {
            close();
            throw new IllegalStateException(name + " did not answer " + List.of(words), e);
        }
        assertThat(answer.get("failure"))
                .as("failure of %s in %s", List.of(words), name)
                .isNull();
        return requireNonNull(answer.get("result"));
    }

    long number(String query) {
        return ((Number) ask(query)).longValue();
    }

    /** Returns the epoch. */
    long awaitLeadership() {
        return waiting().until(() -> number("epoch"), epoch -> epoch > 0);
    }

    /** Waits until the process has had several chances to claim the lease. */
    void awaitStandby() {
        long before = number("polls");
        waiting().until(() -> number("epoch") == 0 && number("polls") >= before + 3);
        assertThat(number("epoch")).as("epoch of the standby %s", name).isZero();
    }

    void awaitPartitions(int count) {
        waiting().until(() -> number("partitions") == count);
    }

    ConditionFactory waiting() {
        return await(name)
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(20))
                .atMost(StoreClient.TIMEOUT);
    }

    void signal(String signal) throws IOException, InterruptedException {
        Signals.send(signal, process.pid());
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
        reader.shutdownNow();
    }
}
