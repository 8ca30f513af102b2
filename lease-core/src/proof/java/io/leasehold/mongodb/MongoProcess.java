package io.leasehold.mongodb;

import com.mongodb.MongoException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.leasehold.Requirements;
import io.leasehold.faults.Ports;
import io.leasehold.faults.Signals;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.bson.Document;

/** One real {@code mongod} on the loopback address. Without further options it is a standalone server. */
final class MongoProcess implements AutoCloseable {
    static final String USER = "dummy";
    static final String PASSWORD = "dummy-password";

    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final Duration POLL = Duration.ofMillis(20);

    private final int port = Ports.reserve();
    private final Path directory;
    private final Process process;
    private MongoClient client;

    /** Doesn't wait for the server. */
    MongoProcess(List<String> options) {
        List<String> command = new ArrayList<>(
                List.of(Requirements.serverProgram("mongodb", "mongod").toString()));
        try {
            directory = Files.createTempDirectory("mongod");
            command.addAll(List.of(
                    "--dbpath=" + directory,
                    "--bind_ip=127.0.0.1",
                    "--port=" + port,
                    "--nounixsocket",
                    "--wiredTigerCacheSizeGB=0.25",
                    "--setParameter=enableTestCommands=1",
                    // The server's own election after a step-down would compete with the one that the test starts.
                    "--setParameter=enableElectionHandoff=false",
                    "--setParameter=diagnosticDataCollectionEnabled=false"));
            command.addAll(options);
            process = new ProcessBuilder(command)
                    .redirectErrorStream(true)
                    .redirectOutput(directory.resolve("log").toFile())
                    .start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        Runtime.getRuntime().addShutdownHook(new Thread(this::destroy));
        client = MongoClients.create("mongodb://" + address() + "/?directConnection=true&heartbeatFrequencyMS=500");
    }

    /** The URI of one server, or of a proxy in front of it. */
    static String uri(String user, String password, int port) {
        return "mongodb://" + user + ":" + password + "@127.0.0.1:" + port + "/?directConnection=true&authSource=admin";
    }

    /** Polls until the condition holds. An error of the driver counts as false. */
    static void await(String what, BooleanSupplier condition) {
        long begunNs = System.nanoTime();
        MongoException last = null;
        while (System.nanoTime() - begunNs < LIMIT.toNanos()) {
            try {
                if (condition.getAsBoolean()) {
                    return;
                }
            } catch (MongoException e) {
                last = e;
            }
            LockSupport.parkNanos(POLL.toNanos());
        }
        throw new IllegalStateException("Timed out waiting for " + what, last);
    }

    void awaitStart() {
        await("mongod on port " + port, () -> {
            if (!process.isAlive()) {
                throw new IllegalStateException("mongod has exited with code " + process.exitValue());
            }
            return !hello().isEmpty();
        });
    }

    /** Creates the user that all test clients log in as. */
    void createRoot(int copies) {
        admin(new Document("createUser", USER)
                .append("pwd", PASSWORD)
                .append("roles", List.of("root"))
                .append("writeConcern", Map.of("w", copies)));
        client.close();
        client = MongoClients.create(uri(USER, PASSWORD, port));
    }

    Document admin(Document command) {
        return client.getDatabase("admin").runCommand(command);
    }

    private Document hello() {
        return admin(new Document("hello", 1));
    }

    boolean isPrimary() {
        return process.isAlive() && hello().getBoolean("isWritablePrimary", false);
    }

    boolean isSecondary() {
        return process.isAlive() && hello().getBoolean("secondary", false);
    }

    /** Stops the process. Its connections stay open. */
    void freeze() throws IOException, InterruptedException {
        Signals.send("STOP", process.pid());
    }

    int port() {
        return port;
    }

    String address() {
        return "127.0.0.1:" + port;
    }

    /** Kills the server and deletes its data. */
    @Override
    public void close() {
        destroy();
        client.close();
    }

    private synchronized void destroy() {
        process.destroyForcibly().onExit().join();
        if (!Files.exists(directory)) {
            return;
        }
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
