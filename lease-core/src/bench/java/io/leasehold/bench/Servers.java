package io.leasehold.bench;

import io.leasehold.kubernetes.MockApiServer;
import io.zonky.test.db.postgres.embedded.EmbeddedPostgres;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.ServerSocket;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Statement;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.apache.curator.test.InstanceSpec;
import org.apache.curator.test.TestingServer;

/** The servers of one run, on free ports of the loopback address, and the processes that use them. What can't start is left out. */
final class Servers implements AutoCloseable {
    private interface Start {
        String start() throws Exception;
    }

    private final Path directory;
    private final String classPath;
    private final Map<Server, String> addresses = new EnumMap<>(Server.class);
    private final Deque<AutoCloseable> open = new ArrayDeque<>();

    /** @param classes the library that is measured: a directory of classes or a jar */
    Servers(Path directory, Path classes) {
        this.directory = directory;
        classPath = classes + File.pathSeparator + System.getProperty("java.class.path");
        start(Server.NONE, directory::toString);
        start(Server.REDIS, this::redis);
        start(Server.POSTGRES, () -> postgres(classes));
        start(Server.KUBERNETES, this::kubernetes);
        start(Server.ZOOKEEPER, this::zooKeeper);
    }

    private void start(Server server, Start start) {
        try {
            addresses.put(server, start.start());
        } catch (Exception e) {
            System.err.println("Left out, because it can't be started: " + server + " (" + e.getMessage() + ")");
        }
    }

    boolean has(Server server) {
        return addresses.containsKey(server);
    }

    private String redis() throws IOException {
        int port;
        try (ServerSocket socket = new ServerSocket(0)) {
            port = socket.getLocalPort();
        }
        Process process = new ProcessBuilder(
                        "redis-server", "--port", "" + port, "--bind", "127.0.0.1", "--save", "", "--appendonly", "no")
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .directory(directory.toFile())
                .start();
        closeAtTheEnd(process::destroy);
        return "redis://127.0.0.1:" + port;
    }

    private String postgres(Path classes) throws Exception {
        EmbeddedPostgres server = EmbeddedPostgres.builder()
                .setOverrideWorkingDirectory(directory.resolve("postgres").toFile())
                .setServerConfig("max_connections", "400")
                .setServerConfig("fsync", "on")
                .setServerConfig("synchronous_commit", "on")
                .setServerConfig("full_page_writes", "on")
                .start();
        closeAtTheEnd(server);
        URL[] library = {classes.toUri().toURL()};
        try (URLClassLoader loader = new URLClassLoader(library, null);
                Connection connection = server.getPostgresDatabase().getConnection();
                Statement statement = connection.createStatement()) {
            statement.execute(script(loader, "io/leasehold/jdbc/schema-postgresql.sql"));
            statement.execute(script(
                    Servers.class.getClassLoader(), "org/springframework/integration/jdbc/schema-postgresql.sql"));
        }
        return "jdbc:postgresql://localhost:" + server.getPort() + "/postgres";
    }

    private static String script(ClassLoader loader, String name) throws IOException {
        try (InputStream script = loader.getResourceAsStream(name)) {
            if (script == null) {
                throw new IOException("there is no " + name);
            }
            return new String(script.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    /** Its ticks are short, so that it allows the ttl of these measurements. */
    private String zooKeeper() throws Exception {
        TestingServer server = new TestingServer(new InstanceSpec(null, -1, -1, -1, true, 1, 500, 200), true);
        closeAtTheEnd(server);
        return "127.0.0.1:" + server.getPort();
    }

    private String kubernetes() {
        MockApiServer server = new MockApiServer();
        closeAtTheEnd(server);
        return server.client().getMasterUrl().toString();
    }

    private void closeAtTheEnd(AutoCloseable server) {
        open.push(server);
    }

    /** Starts another process with the library that is measured. */
    Process run(Class<?> program, String... arguments) {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        addresses.forEach((server, address) -> command.add("-D" + server.property() + "=" + address));
        // As in production, whatever the tests log.
        command.add("-Dleasehold.log=INFO");
        command.addAll(List.of("-classpath", classPath, program.getName()));
        command.addAll(List.of(arguments));
        try {
            return new ProcessBuilder(command)
                    .redirectError(ProcessBuilder.Redirect.INHERIT)
                    .start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() throws Exception {
        while (!open.isEmpty()) {
            open.pop().close();
        }
    }
}
