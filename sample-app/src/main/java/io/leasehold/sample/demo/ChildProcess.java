package io.leasehold.sample.demo;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/** A process that the demo has started. Used by one thread, except that any thread may call {@link #kill()}. */
final class ChildProcess {
    enum State {
        STARTING,
        UP,
        STOPPING,
        EXITED
    }

    private final String name;
    private final Process process;
    private final Path log;
    private final Path readyFile;
    private final long startNs = System.nanoTime();
    private volatile State state = State.STARTING;

    private ChildProcess(String name, Process process, Path log, Path readyFile) {
        this.name = name;
        this.process = process;
        this.log = log;
        this.readyFile = readyFile;
    }

    /** Starts a process that writes its output to the log, and creates the ready file when it is up. */
    static ChildProcess start(String name, List<String> command, Path log, Path readyFile) throws IOException {
        Files.deleteIfExists(readyFile);
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        return new ChildProcess(name, process, log, readyFile);
    }

    long pid() {
        return process.pid();
    }

    State state() {
        return state;
    }

    /** Updates the state, and prints a change. Throws if the process has exited unexpectedly. */
    void poll(Terminal terminal) {
        if (process.isAlive()) {
            if (state == State.STARTING && Files.exists(readyFile)) {
                state = State.UP;
                double seconds = (System.nanoTime() - startNs) / 1e9;
                terminal.event(String.format(Locale.ROOT, "%s is up after %.1f s", name, seconds));
            }
        } else if (state == State.STOPPING) {
            state = State.EXITED;
            terminal.event(name + " has exited");
        } else if (state != State.EXITED) {
            throw new IllegalStateException("The process " + name + " exited unexpectedly; its log is " + log);
        }
    }

    /** Sends SIGKILL, which also ends a frozen process, and waits for the exit. */
    void kill() {
        state = State.EXITED;
        process.destroyForcibly().onExit().join();
    }

    /** Requests a graceful shutdown with SIGTERM. Does not wait. */
    void stop() {
        state = State.STOPPING;
        // Process.destroy() would also close the standard input, which begins a second shutdown.
        process.toHandle().destroy();
    }
}
