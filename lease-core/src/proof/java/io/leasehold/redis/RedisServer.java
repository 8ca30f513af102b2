package io.leasehold.redis;

import static org.awaitility.Awaitility.await;

import io.leasehold.Requirements;
import io.leasehold.faults.Ports;
import io.leasehold.faults.Signals;
import io.lettuce.core.RedisURI;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A real Redis process without persistence. It keeps its port across restarts. */
public final class RedisServer implements AutoCloseable {
    private static final Path PROGRAM = Path.of("/usr/bin/redis-server");
    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static @Nullable RedisServer shared;

    private final int port = Ports.reserve();
    private @Nullable Process process;

    /** Returns the shared server, for tests that don't disturb it. */
    public static synchronized RedisServer shared() {
        if (shared == null) {
            RedisServer server = new RedisServer();
            server.start();
            shared = server;
        }
        return shared;
    }

    /** Syncs each write into the directory, as checkpoints require. */
    public void startSynced(Path directory) {
        start("--dir", directory.toString(), "--appendonly", "yes", "--appendfsync", "always");
    }

    public void start(String... options) {
        forget();
        List<String> all =
                new ArrayList<>(List.of("--save", "", "--appendonly", "no", "--repl-diskless-sync-delay", "0"));
        all.addAll(List.of(
                "--dir",
                System.getProperty("java.io.tmpdir"),
                "--dbfilename",
                copy().getFileName().toString()));
        all.addAll(List.of(options));
        run(all);
    }

    /** Starts the process as a sentinel, which rewrites its configuration file. */
    public void startSentinel(Path configuration) {
        run(List.of(configuration.toString(), "--sentinel"));
    }

    private void run(List<String> options) {
        Requirements.require(Files.isExecutable(PROGRAM), "there is no " + PROGRAM + " (package redis-server)");
        List<String> command = new ArrayList<>();
        command.add(PROGRAM.toString());
        command.addAll(options);
        command.addAll(List.of("--port", Integer.toString(port), "--bind", "127.0.0.1"));
        try {
            process = new ProcessBuilder(command)
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        // Stops the server even if the test is aborted.
        Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
        await().atMost(LIMIT).ignoreExceptions().until(() -> !command("PING").isEmpty());
    }

    /** Deletes the file in which a replica keeps its master's data. */
    private void forget() {
        try {
            Files.deleteIfExists(copy());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Path copy() {
        return Path.of(System.getProperty("java.io.tmpdir"), "none-" + port + ".rdb");
    }

    /** Kills the process. */
    @Override
    public void close() {
        if (process == null) {
            return;
        }
        process.destroyForcibly();
        try {
            if (!process.waitFor(LIMIT.toSeconds(), TimeUnit.SECONDS)) {
                throw new IllegalStateException("redis-server does not end");
            }
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
        process = null;
        forget();
    }

    /** Freezes the process. It keeps its connections and accepts new ones, but doesn't reply. */
    void pause() {
        signal("STOP");
    }

    /** Lets the process go on. */
    void resume() {
        signal("CONT");
    }

    private void signal(String name) {
        if (process == null) {
            throw new IllegalStateException("redis-server does not run");
        }
        try {
            Signals.send(name, process.pid());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Where it listens on the loopback address. */
    public int port() {
        return port;
    }

    /** Stores for the test to close. */
    public RedisStores stores(Duration timeout) {
        return RedisStores.to(RedisURI.create("127.0.0.1", port), new RedisStores.Options("lease:", timeout));
    }

    /** Sends a command. Returns the text of a bulk reply, and otherwise the reply's first line with its type. */
    public String command(String... words) {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout((int) LIMIT.toMillis());
            OutputStream out = socket.getOutputStream();
            StringBuilder request = new StringBuilder("*" + words.length + "\r\n");
            for (String word : words) {
                request.append('$')
                        .append(word.getBytes(StandardCharsets.UTF_8).length)
                        .append("\r\n")
                        .append(word)
                        .append("\r\n");
            }
            out.write(request.toString().getBytes(StandardCharsets.UTF_8));
            out.flush();
            BufferedReader answer =
                    new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
            String line = answer.readLine();
            if (line == null) {
                throw new IOException("redis-server has closed the connection");
            }
            return line.startsWith("$") && !line.equals("$-1")
                    ? text(answer, Integer.parseInt(line.substring(1)))
                    : line;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String text(BufferedReader answer, int bytes) throws IOException {
        StringBuilder text = new StringBuilder();
        while (text.toString().getBytes(StandardCharsets.UTF_8).length < bytes) {
            text.append((char) answer.read());
        }
        return text.toString();
    }
}
