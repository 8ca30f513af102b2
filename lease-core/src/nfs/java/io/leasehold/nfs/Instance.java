package io.leasehold.nfs;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** Controls a process that runs {@link InstanceProgram} on the mount of one client. */
final class Instance implements AutoCloseable {
    static final Duration TIMEOUT = Duration.ofMinutes(5);

    private final String client;
    private final Process process;
    private final BlockingQueue<String> replies = new LinkedBlockingQueue<>();

    Instance(String client, String directory, History history) throws IOException {
        this.client = client;
        this.process = launch(InstanceProgram.class, Path.of("/", client, directory));
        Thread reader = new Thread(() -> process.inputReader(StandardCharsets.UTF_8)
                .lines()
                .forEach(line -> {
                    if (line.startsWith("reply ")) {
                        replies.add(line.substring("reply ".length()));
                    } else {
                        history.add(client, line);
                    }
                }));
        reader.setDaemon(true);
        reader.start();
    }

    static Process launch(Class<?> program, Path directory) throws IOException {
        return new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UseSerialGC",
                        "-cp",
                        System.getProperty("java.class.path"),
                        program.getName(),
                        directory.toString())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
    }

    String client() {
        return client;
    }

    long pid() {
        return process.pid();
    }

    /** Returns the reply. By then, the history has all earlier events of this process. */
    String send(String command) throws IOException, InterruptedException {
        process.getOutputStream().write((command + "\n").getBytes(StandardCharsets.UTF_8));
        process.getOutputStream().flush();
        String reply = replies.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        if (reply == null) {
            throw new AssertionError(client + " did not reply to " + command);
        }
        return reply;
    }

    long number(String command) throws IOException, InterruptedException {
        return Long.parseLong(send(command));
    }

    @Override
    public void close() {
        // Process.destroyForcibly() would close the stream that the reader is using.
        process.toHandle().destroyForcibly();
    }
}
