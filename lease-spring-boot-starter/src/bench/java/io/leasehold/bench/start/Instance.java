package io.leasehold.bench.start;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** A JVM that runs {@link Application}. */
final class Instance implements AutoCloseable {
    static final Duration TIMEOUT = Duration.ofMinutes(3);

    /** The figures at the job's first run. The CPU time is that of all threads. */
    record FirstRun(double seconds, double cpuSeconds, double classes) {}

    private final Process process;
    private final CompletableFuture<FirstRun> firstRun = new CompletableFuture<>();
    private final List<String> log = new CopyOnWriteArrayList<>();

    Instance(Variant variant, String databaseUrl) throws IOException {
        process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Dserver.address=127.0.0.1",
                        "-Dserver.port=0",
                        "-Dspring.datasource.url=" + databaseUrl,
                        "-Dlease.name=" + variant,
                        "-Dlease.store=jdbc",
                        "-classpath",
                        variant.classPath(),
                        Application.class.getName(),
                        variant.job.getName())
                .redirectErrorStream(true)
                .start();
        new Thread(this::readOutput).start();
    }

    private void readOutput() {
        try (BufferedReader output = process.inputReader()) {
            String line;
            while ((line = output.readLine()) != null && !line.startsWith(Application.FIRST_RUN)) {
                log.add(line);
            }
            if (line == null) {
                throw new IOException("The application has exited");
            }
            String[] words = line.split(" ", -1);
            Duration cpu = process.info().totalCpuDuration().orElse(Duration.ZERO);
            firstRun.complete(
                    new FirstRun(Long.parseLong(words[1]) / 1e3, cpu.toMillis() / 1e3, Long.parseLong(words[2])));
            output.transferTo(Writer.nullWriter());
        } catch (IOException e) {
            firstRun.completeExceptionally(e);
        }
    }

    FirstRun awaitFirstRun() throws InterruptedException {
        try {
            return firstRun.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException e) {
            throw new IllegalStateException(
                    "The job hasn't run. The application's output:\n" + String.join("\n", log), e);
        }
    }

    void kill() {
        process.destroyForcibly().onExit().join();
    }

    /** Shuts the application down, so that it releases its lease. */
    @Override
    public void close() {
        // Process.destroy() would also close the output, to which the shutdown still logs.
        process.toHandle().destroy();
        process.onExit()
                .completeOnTimeout(process, TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                .join();
        kill();
    }
}
