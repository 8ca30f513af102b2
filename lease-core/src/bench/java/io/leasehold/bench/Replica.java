package io.leasehold.bench;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A process that runs {@link ReplicaProgram}, as seen from the benchmark. */
final class Replica implements AutoCloseable {
    private static final Duration LIMIT = Duration.ofSeconds(60);

    private final Process process;
    private final OutputStream commands;
    private final ConcurrentHashMap<String, BlockingQueue<Long>> told = new ConcurrentHashMap<>();

    Replica(Servers servers, Contender contender, Duration ttl, String election, int count) {
        process =
                servers.run(ReplicaProgram.class, contender.name(), ttl.toString(), election, Integer.toString(count));
        commands = process.getOutputStream();
        Thread reader = new Thread(this::read, "reader");
        reader.setDaemon(true);
        reader.start();
    }

    private void read() {
        try (BufferedReader lines =
                new BufferedReader(new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8))) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                String[] words = line.split(" ", -1);
                if (words.length == 2 && words[1].matches("-?\\d+")) {
                    queue(words[0]).add(Long.valueOf(words[1]));
                } else {
                    System.err.println(line);
                }
            }
        } catch (IOException e) {
            // The process was killed.
        }
    }

    private BlockingQueue<Long> queue(String what) {
        return told.computeIfAbsent(what, unused -> new LinkedBlockingQueue<>());
    }

    void tell(String command) {
        try {
            commands.write((command + "\n").getBytes(StandardCharsets.UTF_8));
            commands.flush();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** What the process says next about something; fails if it takes too long. */
    long await(String what) {
        Long value = poll(what, LIMIT);
        if (value == null) {
            throw new IllegalStateException("A process didn't say '" + what + "' in time");
        }
        return value;
    }

    /** Null if nothing was said in time. */
    @Nullable
    Long poll(String what, Duration limit) {
        try {
            return queue(what).poll(limit.toNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Forgets what was said about something before. */
    void forget(String what) {
        queue(what).clear();
    }

    void join() {
        tell("join");
        await("begun");
        await("done");
    }

    /** How much time of a processor it has used. */
    Duration cpu() {
        return process.info().totalCpuDuration().orElse(Duration.ZERO);
    }

    /** Kills the process and returns the time of it. */
    long kill() {
        long now = System.nanoTime();
        process.destroyForcibly();
        return now;
    }

    @Override
    public void close() {
        process.destroyForcibly();
        try {
            process.waitFor();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }
}
