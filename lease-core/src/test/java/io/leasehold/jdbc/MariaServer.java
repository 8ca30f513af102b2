package io.leasehold.jdbc;

import io.leasehold.Requirements;
import io.leasehold.faults.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;

/** A MariaDB on a free port, which runs until the JVM ends. It has the server's defaults, including latin1. */
public final class MariaServer {
    private static final String INSTALL = "/usr/bin/mariadb-install-db";
    private static final String SERVER = "/usr/sbin/mariadbd";

    private static @Nullable MariaServer shared;

    private final Path directory;
    private final List<String> command;
    private final int port;
    private volatile Process process;

    private MariaServer(Path directory, List<String> command, int port) throws IOException {
        this.directory = directory;
        this.command = command;
        this.port = port;
        this.process = begin(directory, command);
    }

    static synchronized int port() {
        if (shared == null) {
            shared = start();
        }
        return shared.port;
    }

    /** The address of its database. */
    public static String url() {
        return url(port());
    }

    static String url(int port) {
        return "jdbc:mariadb://127.0.0.1:" + port + "/leasehold";
    }

    int ownPort() {
        return port;
    }

    /** Kills the server, and starts it again. */
    void crash() throws IOException, InterruptedException {
        process.destroyForcibly().waitFor();
        process = begin(directory, command);
        awaitServer(process, port);
    }

    /** Starts a server that no other test uses. */
    static MariaServer start(String... options) {
        Requirements.require(
                Files.isExecutable(Path.of(SERVER)) && Files.isExecutable(Path.of(INSTALL)),
                "MariaDB (mariadb-server) is not installed");
        try {
            Path directory = Files.createTempDirectory("leasehold-mariadb-");
            Path data = directory.resolve("data");
            String user = "--user=" + System.getProperty("user.name");
            Process install = begin(
                    directory,
                    List.of(
                            INSTALL,
                            "--no-defaults",
                            user,
                            "--datadir=" + data,
                            "--auth-root-authentication-method=normal",
                            "--innodb-log-file-size=8M",
                            "--innodb-flush-log-at-trx-commit=0",
                            "--skip-test-db"));
            if (!install.waitFor(5, TimeUnit.MINUTES) || install.exitValue() != 0) {
                throw new IllegalStateException(
                        "MariaDB could not be set up: " + Files.readString(directory.resolve("log")));
            }
            int port = Ports.reserve();
            List<String> command = new ArrayList<>(List.of(
                    SERVER,
                    "--no-defaults",
                    user,
                    "--datadir=" + data,
                    "--port=" + port,
                    "--bind-address=127.0.0.1",
                    "--socket=" + directory.resolve("s"),
                    "--pid-file=" + directory.resolve("pid"),
                    "--max-connections=200",
                    "--innodb-flush-log-at-trx-commit=0",
                    "--innodb-doublewrite=OFF",
                    "--innodb-log-file-size=8M",
                    "--skip-name-resolve"));
            command.addAll(List.of(options));
            MariaServer server = new MariaServer(directory, command, port);
            Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(server.process, directory)));
            awaitServer(server.process, port);
            return server;
        } catch (IOException e) {
            throw new IllegalStateException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    static Process begin(Path directory, List<String> command) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("log").toFile());
        // A starting server deletes the temporary tables of all servers that share its TMPDIR.
        builder.environment().put("TMPDIR", directory.toString());
        return builder.start();
    }

    static void awaitServer(Process server, int port) {
        Awaitility.await()
                .atMost(Duration.ofSeconds(60))
                .pollInterval(Duration.ofMillis(50))
                .ignoreExceptionsInstanceOf(SQLException.class)
                .until(() -> {
                    if (!server.isAlive()) {
                        throw new IllegalStateException("The server ended with " + server.exitValue());
                    }
                    try (Connection connection =
                                    DriverManager.getConnection("jdbc:mariadb://127.0.0.1:" + port + "/", "root", "");
                            Statement statement = connection.createStatement()) {
                        return !statement.execute("create database if not exists leasehold");
                    }
                });
    }

    static void stop(Process server, Path directory) {
        server.destroy();
        try {
            if (!server.waitFor(10, TimeUnit.SECONDS)) {
                server.destroyForcibly().waitFor(10, TimeUnit.SECONDS);
            }
            try (var files = Files.walk(directory)) {
                files.sorted(java.util.Comparator.reverseOrder())
                        .forEach(file -> file.toFile().delete());
            }
        } catch (IOException e) {
            throw new IllegalStateException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
