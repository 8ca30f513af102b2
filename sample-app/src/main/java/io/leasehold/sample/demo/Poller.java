package io.leasehold.sample.demo;

import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Waits for conditions, and meanwhile prints progress and the processes that start or exit. Throws after the timeout, or when a
 * process exits unexpectedly.
 *
 * <p>A starting JVM can take minutes on a busy machine, and slows the other processes down. The timeout therefore begins when
 * all processes are up. Until then, a longer one applies.
 */
record Poller(Processes processes, Terminal terminal, Duration timeout, LongSupplier clockNs) {
    private static final long POLL_MS = 20;
    private static final int TIMEOUTS_FOR_A_START = 10;

    /** Waits for a condition. The description completes the phrase "waiting for". */
    void await(String description, Callable<Boolean> condition) throws Exception {
        long startNs = clockNs.getAsLong();
        long allUpNs = startNs;
        processes.poll();
        while (true) {
            SQLException failure = null;
            try {
                if (condition.call()) {
                    return;
                }
            } catch (SQLException e) {
                // If the backend has died, the next poll says so.
                failure = e;
            }
            List<String> starting = processes.starting();
            if (starting.isEmpty()) {
                checkTimeout(allUpNs, timeout, description, failure);
            } else {
                checkTimeout(startNs, timeout.multipliedBy(TIMEOUTS_FOR_A_START), startOf(starting), null);
                allUpNs = clockNs.getAsLong();
            }
            terminal.progress("waiting for " + description);
            sleepAndPoll();
        }
    }

    private void checkTimeout(long sinceNs, Duration limit, String description, @Nullable SQLException cause) {
        if (Duration.ofNanos(clockNs.getAsLong() - sinceNs).compareTo(limit) > 0) {
            throw new IllegalStateException(
                    "Timed out after " + limit.toSeconds() + " s waiting for " + description
                            + ". On a busy machine, raise --patience, which is " + timeout.toSeconds() + "s",
                    cause);
        }
    }

    private static String startOf(List<String> names) {
        return String.join(", ", names) + " to start";
    }

    void awaitUp(List<String> names) throws Exception {
        await(startOf(names), () -> names.stream().allMatch(processes::isUp));
    }

    void awaitExit(String name) throws Exception {
        await(name + " to exit", () -> processes.hasExited(name));
    }

    void pause(Duration duration) throws InterruptedException {
        long startNs = clockNs.getAsLong();
        while (clockNs.getAsLong() - startNs < duration.toNanos()) {
            sleepAndPoll();
        }
    }

    private void sleepAndPoll() throws InterruptedException {
        Thread.sleep(POLL_MS);
        processes.poll();
    }
}
