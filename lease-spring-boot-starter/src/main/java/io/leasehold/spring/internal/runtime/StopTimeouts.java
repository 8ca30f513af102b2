package io.leasehold.spring.internal.runtime;

import io.leasehold.Lease;
import io.leasehold.LeaseSettings;
import io.leasehold.internal.term.Terms;
import java.time.Duration;
import java.util.Collections;
import java.util.List;

/** Limits the waits within a stop. Each has a minimum, because the drain timeout may be zero. */
public final class StopTimeouts {
    /** For a stopped source to send its acknowledgements. A Pub/Sub client would wait an hour for an unacknowledged message. */
    public static final Duration FLUSH = Duration.ofSeconds(5);

    /** For a poller's running receive or commit. Its source may block until the next message. */
    public static final Duration RECEIVE = Duration.ofSeconds(1);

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

    /** For the running receive or commit of a source that marks its items. */
    public static Duration markingPoll(LeaseSettings settings) {
        return Collections.max(List.of(settings.drainTimeout(), RECEIVE));
    }

    /** Whether a stop may take on more work. False if the renewals fail, because that work could outlast the term. */
    public static boolean hasTime(Lease term) {
        return term.remaining().compareTo(Terms.of(term).settings().drainTimeout()) > 0;
    }

    private static Duration atLeastMinimum(Duration timeout) {
        return timeout.compareTo(MINIMUM) < 0 ? MINIMUM : timeout;
    }
}
