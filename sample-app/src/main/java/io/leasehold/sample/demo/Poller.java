package io.leasehold.sample.demo;

import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.Callable;

/** Waits for conditions. Throws after the timeout, or when a process ends unexpectedly. */
record Poller(Processes processes, Duration timeout) {
    private static final long POLL_MS = 20;

    void until(String what, Callable<Boolean> condition) throws Exception {
        long beganNs = System.nanoTime();
        while (!holds(condition)) {
            processes.requireAlive();
            if (System.nanoTime() - beganNs > timeout.toNanos()) {
                throw new IllegalStateException("Waited " + timeout.toSeconds() + " s in vain until " + what);
            }
            Thread.sleep(POLL_MS);
        }
    }

    /** Before the first replica is up, there are no tables. */
    private static boolean holds(Callable<Boolean> condition) throws Exception {
        try {
            return condition.call();
        } catch (SQLException e) {
            return false;
        }
    }
}
