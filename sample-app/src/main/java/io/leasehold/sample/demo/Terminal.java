package io.leasehold.sample.demo;

import java.io.PrintStream;
import java.time.Duration;
import java.util.Locale;
import java.util.function.LongSupplier;

/** Prints the demo's output as whole lines without control characters, so that it reads the same in a file. */
final class Terminal {
    private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(10);

    private final PrintStream out;
    private final LongSupplier clockNs;
    private final long startNs;
    private volatile long lastOutputNs;

    Terminal(PrintStream out, LongSupplier clockNs) {
        this.out = out;
        this.clockNs = clockNs;
        this.startNs = clockNs.getAsLong();
        this.lastOutputNs = startNs;
    }

    void heading(String text) {
        plain("");
        plain(text);
    }

    /** Prints a line with the time since the demo started. */
    void event(String text) {
        plain(String.format(Locale.ROOT, "  %6.1f s  %s", (clockNs.getAsLong() - startNs) / 1e9, text));
    }

    /** Prints a statement with its verdict, and returns the verdict. */
    boolean check(boolean passed, String statement) {
        event(statement + (passed ? ": ok" : ": FAILED"));
        return passed;
    }

    /** Prints a line only if there has been no output for the progress interval. */
    void progress(String text) {
        if (clockNs.getAsLong() - lastOutputNs >= PROGRESS_INTERVAL.toNanos()) {
            event("... " + text);
        }
    }

    /** Prints a line without a time. */
    void plain(String text) {
        out.println(text);
        lastOutputNs = clockNs.getAsLong();
    }
}
