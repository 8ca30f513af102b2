package io.leasehold;

import static org.awaitility.Awaitility.await;

import java.time.Duration;
import org.jspecify.annotations.NullMarked;

/** Watches that nothing happens, where no later event could show it. Assert on a count, which also covers the time between polls. */
@NullMarked
public final class Briefly {
    private Briefly() {}

    /** Repeats the assertion for the given time. Its first failure fails the test. */
    public static void watch(Duration time, Runnable assertion) {
        long startNs = System.nanoTime();
        await().pollInSameThread().until(() -> {
            boolean over = System.nanoTime() - startNs >= time.toNanos();
            assertion.run();
            return over;
        });
    }
}
