package io.leasehold.spring.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.Requirements;
import io.leasehold.faults.Ports;
import io.leasehold.faults.Signals;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A private MQTT broker that keeps its sessions on disk. It has several ports, so that its log tells the clients apart. */
final class Mosquitto implements AutoCloseable {
    private static final Path PROGRAM = Path.of("/usr/sbin/mosquitto");

    private final List<Integer> ports;
    private final Path configuration;
    private final Path log;
    private Process process;

    Mosquitto(Path directory, int listeners) throws IOException {
        Requirements.require(Files.isExecutable(PROGRAM), "mosquitto is not installed");
        ports = Stream.generate(Ports::reserve).limit(listeners).toList();
        log = directory.resolve("mosquitto.log");
        configuration = Files.writeString(
                directory.resolve("mosquitto.conf"),
                String.join(
                        "\n",
                        "user " + System.getProperty("user.name"),
                        "allow_anonymous true",
                        "set_tcp_nodelay true",
                        "persistence true",
                        "persistence_location " + directory + "/",
                        "log_type all",
                        ports.stream()
                                .map(port -> "listener " + port + " 127.0.0.1\n")
                                .collect(Collectors.joining())));
        process = start();
    }

    private Process start() throws IOException {
        Process started = new ProcessBuilder(PROGRAM.toString(), "-c", configuration.toString())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        await().until(() -> count(" running") > 0 || !started.isAlive());
        assertThat(started.isAlive()).as(Files.readString(log)).isTrue();
        return started;
    }

    String uri(int listener) {
        return "tcp://127.0.0.1:" + ports.get(listener);
    }

    long connections(int listener) throws IOException {
        return count("New connection from .* on port " + ports.get(listener));
    }

    void awaitSubscription() {
        await().atMost(RecipeProcesses.PATIENCE).until(() -> count("Sending SUBACK") > 0);
    }

    /** How many messages a client has acknowledged. */
    long acknowledgements(String client) throws IOException {
        return count("Received PUBACK from " + client);
    }

    void signal(String signal) throws IOException {
        Signals.send(signal, process.pid());
    }

    Path log() {
        return log;
    }

    private long count(String pattern) throws IOException {
        return Files.readAllLines(log).stream()
                .filter(Pattern.compile(pattern).asPredicate())
                .count();
    }

    /** The broker saves its sessions on SIGTERM. */
    void restart() throws IOException {
        process.destroy();
        process.onExit().join();
        process = start();
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
