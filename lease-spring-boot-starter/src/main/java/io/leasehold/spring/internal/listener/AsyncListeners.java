package io.leasehold.spring.internal.listener;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Warns about listeners whose futures the container's adapter keeps to itself. */
public final class AsyncListeners {
    private static final Logger LOG = LoggerFactory.getLogger(AsyncListeners.class);

    private AsyncListeners() {}

    /**
     * Logs the warning.
     *
     * @param name the container's name
     */
    public static void warn(String name) {
        LOG.warn(
                "Listener {} is asynchronous. The lease can be released before its result is complete, and a"
                        + " @LeaderOnly call on another thread can be skipped. Finish the work before the listener returns",
                name);
    }
}
