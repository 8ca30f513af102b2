package io.leasehold.jdbc;

import io.leasehold.Requirements;
import io.leasehold.faults.Ports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/** A MySQL on a free port, until the process ends. */
public enum MysqlServer {
    V8("mysql-8"),
    V9("mysql-9");

    private static final Map<MysqlServer, Integer> PORTS = new ConcurrentHashMap<>();

    private final String installation;

    MysqlServer(String installation) {
        this.installation = installation;
    }

    /** The address of its database. */
    public String url() {
        return "jdbc:mysql://127.0.0.1:" + PORTS.computeIfAbsent(this, MysqlServer::start) + "/leasehold";
    }

    private int start() {
        Path program = Requirements.serverProgram(installation, "mysqld");
        try {
            Path directory = Files.createTempDirectory("leasehold-mysql-");
            Process install = run(program, directory, "--initialize-insecure");
            if (!install.waitFor(5, TimeUnit.MINUTES) || install.exitValue() != 0) {
                throw new IllegalStateException(
                        "MySQL could not be set up: " + Files.readString(directory.resolve("log")));
            }
            int port = Ports.reserve();
            Path user = Files.writeString(
                    directory.resolve("user.sql"), "rename user root@localhost to root@'127.0.0.1';\n");
            Process server = run(
                    program,
                    directory,
                    "--port=" + port,
                    "--bind-address=127.0.0.1",
                    "--socket=" + directory.resolve("s"),
                    "--mysqlx=OFF",
                    "--skip-name-resolve",
                    "--tls-version=",
                    "--max-connections=200",
                    "--init-file=" + user);
            Runtime.getRuntime()
                    .addShutdownHook(new Thread(() -> MariaServer.stop(server.destroyForcibly(), directory)));
            MariaServer.awaitServer(server, port);
            return port;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    private static Process run(Path program, Path directory, String... options) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                program.toString(),
                "--no-defaults",
                "--user=" + System.getProperty("user.name"),
                "--datadir=" + directory.resolve("data"),
                "--skip-log-bin",
                "--innodb-flush-log-at-trx-commit=0",
                "--innodb-doublewrite=OFF"));
        command.addAll(List.of(options));
        return MariaServer.begin(directory, command);
    }
}
