package io.leasehold.sample.demo;

import io.leasehold.sample.demo.ChildProcess.State;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.boot.system.ApplicationHome;

/**
 * The processes of a run. Each runs this jar or class path in another role. Used by one thread, except that any thread may call
 * {@link #killAll()}.
 */
final class Processes {
    static final String BACKEND = "backend";
    static final String PUBLISHER = "publisher";
    static final List<String> REPLICAS = List.of("A", "B");

    /** The instances that share the feeds. */
    static final List<String> READERS = List.of("C", "D", "E");

    /** The instances whose lease is in files, and whose reads can be made to fail. */
    static final List<String> ON_FILES = List.of("F", "G");

    /** Options for a fast start. Without performance data, a killed process leaves no file behind. */
    private static final List<String> JVM_OPTIONS =
            List.of("-Xmx192m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData");

    private static final String DATABASE_PORT = "database";

    private final DemoDirectory directory;
    private final DemoOptions options;
    private final Class<?> application;
    private final Terminal terminal;
    private final Map<String, Integer> ports;
    private final Map<String, ChildProcess> running = new ConcurrentHashMap<>();
    private final Signals signals;

    Processes(DemoDirectory directory, DemoOptions options, Class<?> application, Terminal terminal)
            throws IOException {
        this.directory = directory;
        this.options = options;
        this.application = application;
        this.terminal = terminal;
        this.ports = freePorts(List.of(BACKEND, DATABASE_PORT, REPLICAS.get(0), REPLICAS.get(1)));
        this.signals = Signals.open();
    }

    /** Starts processes, and prints their names with the purpose. Does not wait until they are up. */
    void start(List<String> names, String purpose) throws IOException {
        // Ports are chosen as late as possible, so that they are still free.
        ports.putAll(freePorts(names.stream().filter(ON_FILES::contains).toList()));
        for (String name : names) {
            running.put(name, ChildProcess.start(name, command(name), directory.log(name), directory.readyFile(name)));
        }
        terminal.event("starting " + String.join(", ", names) + " " + purpose);
    }

    Path leaseDirectory() {
        return directory.lease();
    }

    private ChildProcess get(String name) {
        ChildProcess child = running.get(name);
        if (child == null) {
            throw new IllegalStateException("There is no process " + name);
        }
        return child;
    }

    /** Prints the processes that are up or have exited since the last call. Throws if one exited unexpectedly. */
    void poll() {
        running.values().forEach(child -> child.poll(terminal));
    }

    /** The names of the processes that weren't up yet at the last poll. */
    List<String> starting() {
        return running.keySet().stream()
                .filter(name -> get(name).state() == State.STARTING)
                .sorted()
                .toList();
    }

    boolean isUp(String name) {
        return get(name).state() == State.UP;
    }

    boolean hasExited(String name) {
        return get(name).state() == State.EXITED;
    }

    /** SIGTERM. Does not wait. */
    void stop(String name) {
        get(name).stop();
    }

    /** SIGKILL. */
    void kill(String name) {
        get(name).kill();
    }

    /** SIGSTOP. */
    void freeze(String name) {
        signals.send("STOP", get(name).pid());
    }

    /** SIGCONT. */
    void resume(String name) {
        signals.send("CONT", get(name).pid());
    }

    /** Kills all processes, including frozen ones. */
    void killAll() {
        running.values().forEach(ChildProcess::kill);
    }

    String prometheusUrl(String replica) {
        return "http://127.0.0.1:" + port(replica) + "/actuator/prometheus";
    }

    /** The replicas' lease endpoints. */
    List<URI> leaseUrls() {
        return REPLICAS.stream()
                .map(replica -> URI.create("http://127.0.0.1:" + port(replica) + "/actuator/lease"))
                .toList();
    }

    /** The database of the backend. */
    String databaseUrl() {
        return "jdbc:h2:tcp://127.0.0.1:" + port(DATABASE_PORT) + "/mem:sample;DB_CLOSE_DELAY=-1;MODE=PostgreSQL";
    }

    private int port(String name) {
        return Objects.requireNonNull(ports.get(name));
    }

    private List<String> command(String name) {
        boolean replica = REPLICAS.contains(name);
        boolean reader = READERS.contains(name);
        boolean onFiles = ON_FILES.contains(name);
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(JVM_OPTIONS);
        command.add("-Djava.io.tmpdir=" + directory.temporary());
        command.addAll(code());
        command.add(replica ? "replica" : reader ? "feeds" : onFiles ? "faulty-files" : name);
        command.add("--sample.ready-file=" + directory.readyFile(name));
        command.add("--sample.broker-port=" + port(BACKEND));
        command.add("--sample.database-port=" + port(DATABASE_PORT));
        command.add("--sample.publish-every=" + options.publishEvery().toMillis() + "ms");
        if (replica) {
            command.add("--spring.profiles.include=demo-work");
            // Spring has to wait for the long run of the job, which grows with the ttl.
            command.add("--spring.lifecycle.timeout-per-shutdown-phase="
                    + options.ttl().multipliedBy(2).plus(options.timeout()).toMillis() + "ms");
        }
        if (onFiles) {
            command.add("--lease.file.path=" + directory.lease());
        }
        if (replica || onFiles) {
            command.add("--server.port=" + port(name));
        } else {
            // The demo does not call these processes, so they need no web server, endpoints or meters.
            command.add("--spring.main.web-application-type=none");
            command.add("--spring.main.lazy-initialization=true");
        }
        if (replica || reader || onFiles) {
            command.add("--lease.holder-id=" + name);
            command.add("--lease.single-host=true");
            command.add("--lease.ttl=" + options.ttl().toMillis() + "ms");
        }
        return command;
    }

    private List<String> code() {
        File source = new ApplicationHome(application).getSource();
        return source != null && source.isFile()
                ? List.of("-jar", source.toString())
                : List.of("-cp", System.getProperty("java.class.path"), application.getName());
    }

    /** Finds unused ports. All sockets stay open until the end, so that the ports differ. */
    private static Map<String, Integer> freePorts(List<String> names) throws IOException {
        Map<String, Integer> ports = new ConcurrentHashMap<>();
        List<ServerSocket> sockets = new ArrayList<>();
        try {
            for (String name : names) {
                ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                sockets.add(socket);
                ports.put(name, socket.getLocalPort());
            }
        } finally {
            for (ServerSocket socket : sockets) {
                socket.close();
            }
        }
        return ports;
    }
}
