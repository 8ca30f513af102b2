package io.leasehold.spring.internal.runtime;

import io.leasehold.LeaseSettings;
import java.time.Duration;

/** Limits the waits within a stop. Each has a minimum, because the drain timeout may be zero. */
public final class StopTimeouts {
    /** For a stopped source to send its acknowledgements. A Pub/Sub client would wait an hour for an unacknowledged message. */
    public static final Duration FLUSH = Duration.ofSeconds(5);

    private static final Duration MINIMUM = Duration.ofSeconds(5);

    private StopTimeouts() {}

    /** For the next queued {@code @Async} call to begin. Its executor may have discarded it. */
    public static Duration queuedCall(LeaseSettings settings) {
        return atLeastMinimum(settings.drainTimeout().dividedBy(2));
    }

    /** For a leader's containers to begin their stop, and a standby's to end it, before the context goes on. */
    public static Duration containerStop(LeaseSettings settings) {
        return atLeastMinimum(settings.drainTimeout());
    }

    private static Duration atLeastMinimum(Duration timeout) {
        return timeout.compareTo(MINIMUM) < 0 ? MINIMUM : timeout;
    }
}
