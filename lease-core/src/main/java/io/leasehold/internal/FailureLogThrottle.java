package io.leasehold.internal;

import java.util.LinkedHashSet;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Decides which failures of a streak are logged: the first one with each cause. The very first is often only a timeout,
 * and a later one names the real cause. Thread-safe.
 */
public final class FailureLogThrottle {
    /** Request ids, ports, epochs and times don't make a new cause. An HTTP status does. */
    private static final Pattern DETAIL =
            Pattern.compile("(?<![\\w+/=-])(?![1-5]\\d\\d(?![\\w+/=-]))[\\w+/=-]*\\d[\\w+/=-]*");

    private static final int REMEMBERED = 8;

    /**
     * Once {@link #REMEMBERED} causes are known, the messages probably vary at random. At most one in this many
     * failures is then logged.
     */
    private static final int THROTTLE = 64;

    private final Set<String> causes = new LinkedHashSet<>();
    private long sinceLogged;

    /** Adds a failure, and returns whether to log it. */
    public synchronized boolean shouldLog(String description) {
        sinceLogged++;
        String cause = DETAIL.matcher(description).replaceAll("#");
        boolean full = causes.size() == REMEMBERED;
        if (causes.contains(cause) || (full && sinceLogged < THROTTLE)) {
            return false;
        }
        if (full) {
            causes.remove(causes.iterator().next());
        }
        causes.add(cause);
        sinceLogged = 0;
        return true;
    }

    /** Ends the streak, and returns whether it had a failure. */
    public synchronized boolean end() {
        boolean failed = !causes.isEmpty();
        causes.clear();
        return failed;
    }
}
