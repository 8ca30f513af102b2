package io.leasehold.spring.internal.work;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** The jobs of one lease that are {@code longRunning}, and their calls, whoever has made them. Thread-safe. */
public final class LongRuns {
    /** One call. Its end completes when it has returned. */
    public record Run(String method, CompletableFuture<Void> end) {}

    private final Set<String> jobs = ConcurrentHashMap.newKeySet();
    private final List<Run> running = new ArrayList<>();

    public void addJob(String name) {
        jobs.add(name);
    }

    public boolean hasJob(String name) {
        return jobs.contains(name);
    }

    /**
     * Checks and adds a call in one step, so that a hand-over either refuses it or waits for it.
     *
     * @param mayBegin must not block
     * @return null if the call may not begin. Otherwise {@link #end} must follow
     */
    public synchronized @Nullable Run begin(String method, BooleanSupplier mayBegin) {
        if (!mayBegin.getAsBoolean()) {
            return null;
        }
        Run run = new Run(method, new CompletableFuture<>());
        running.add(run);
        return run;
    }

    public void end(Run run) {
        synchronized (this) {
            running.remove(run);
        }
        run.end.complete(null);
    }

    synchronized int countOf(String method) {
        return (int) running.stream().filter(run -> run.method.equals(method)).count();
    }

    public synchronized List<Run> running() {
        return List.copyOf(running);
    }
}
