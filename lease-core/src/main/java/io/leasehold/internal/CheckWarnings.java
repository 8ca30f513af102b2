package io.leasehold.internal;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.helpers.MessageFormatter;

/**
 * Passes the warnings that two instances can lead, or that commits can be lost, to {@code --lease.check}, because a
 * store's check can only pass or fail. Thread-safe.
 */
public final class CheckWarnings {
    private static final Set<String> WARNINGS = new LinkedHashSet<>();

    private CheckWarnings() {}

    /** Logs a warning, and keeps it for the check. The format is that of SLF4J. */
    public static void log(Logger log, String format, @Nullable Object... arguments) {
        add(MessageFormatter.arrayFormat(format, arguments).getMessage());
        log.warn(format, arguments);
    }

    public static synchronized void add(String warning) {
        WARNINGS.add(warning);
    }

    /** Returns the distinct warnings since the last call. */
    public static synchronized List<String> take() {
        List<String> taken = List.copyOf(WARNINGS);
        WARNINGS.clear();
        return taken;
    }
}
