package io.leasehold.sample.demo;

import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;

/**
 * Waits for conditions, and meanwhile prints progress and the processes that start or exit. Throws after the timeout, or when a
 * process exits unexpectedly.
 */
record Poller(Processes processes, Terminal terminal, Duration timeout) {
    private static final long POLL_MS = 20;

    /** Waits for a condition. The description completes the phrase "waiting for". */
    void await(String description, Callable<Boolean> condition) throws Exception {
        long startNs = System.nanoTime();
        processes.poll();
        while (true) {
            SQLException failure = null;
            try {
                if (condition.call()) {
                    return;
                }
            } catch (SQLException e) {
                // Queries fail until the first replica has created the tables.
                failure = e;
            }
            if (System.nanoTime() - startNs > timeout.toNanos()) {
                throw new IllegalStateException(
                        "Timed out after " + timeout.toSeconds() + " s waiting for " + description, failure);
            }
            terminal.progress("waiting for " + description);
            sleepAndPoll();
        }
    }

    void awaitUp(List<String> names) throws Exception {
        await(String.join(", ", names) + " to start", () -> names.stream().allMatch(processes::isUp));
    }

    void awaitExit(String name) throws Exception {
        await(name + " to exit", () -> processes.hasExited(name));
    }

    void pause(Duration duration) throws InterruptedException {
        long startNs = System.nanoTime();
        while (System.nanoTime() - startNs < duration.toNanos()) {
            sleepAndPoll();
        }
    }

    private void sleepAndPoll() throws InterruptedException {
        Thread.sleep(POLL_MS);
        processes.poll();
    }
}
