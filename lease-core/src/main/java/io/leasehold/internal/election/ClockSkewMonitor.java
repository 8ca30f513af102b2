package io.leasehold.internal.election;

import io.leasehold.LeaseSettings;
import io.leasehold.internal.LeaseClock;
import io.leasehold.internal.LeaseClock.Moment;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseSnapshot;
import java.time.Instant;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares this host's wall clock with the leader's at each renewal that a standby sees. Warns at half of {@code maxClockSkew}.
 * It has no effect on the election. Used by one thread at a time.
 */
final class ClockSkewMonitor {
    /** A single renewal may just have been delayed. */
    private static final int RENEWALS_BEFORE_WARNING = 2;

    private static final Logger LOG = LoggerFactory.getLogger(ClockSkewMonitor.class);

    private final String name;
    private final long maxSkewS;
    private final LeaseClock clock;
    private @Nullable LeaseSnapshot last;
    private @Nullable Moment lastPolled;
    private int skewedRenewals;
    private boolean warned;

    ClockSkewMonitor(LeaseSettings settings, LeaseClock clock) {
        this.name = settings.name();
        this.maxSkewS = settings.maxClockSkew().toSeconds();
        this.clock = clock;
    }

    void observe(LeaseSnapshot found, Moment beforeRead) {
        LeaseSnapshot before = last;
        Moment since = lastPolled;
        last = found;
        lastPolled = beforeRead;
        LeaseRecord record = found.record();
        if (before != null && since != null && record != null && isDated(record) && !found.unchangedFrom(before)) {
            compare(record.expiresAt().minus(record.ttl()).getEpochSecond(), since);
        }
    }

    /** Other election libraries may omit the timestamp. */
    private static boolean isDated(LeaseRecord record) {
        return !record.released() && record.expiresAt().isBefore(Instant.MAX);
    }

    /** The renewal was written between the last poll and now. One second is allowed for rounding. */
    private void compare(long writtenS, Moment since) {
        long nowS = TimeUnit.MILLISECONDS.toSeconds(clock.currentTimeMillis());
        long sinceS = nowS - TimeUnit.NANOSECONDS.toSeconds(clock.elapsedNsSince(since));
        long skewS = Math.max(sinceS - writtenS, writtenS - nowS) - 1;
        skewedRenewals = skewS > 0 && 2 * skewS > maxSkewS ? skewedRenewals + 1 : 0;
        if (skewedRenewals == RENEWALS_BEFORE_WARNING && !warned) {
            warned = true;
            LOG.warn(
                    "Lease {}: this host's clock and the leader's differ by at least {} s. Synchronize the clocks of"
                            + " all hosts. If they differ by {} s or more (lease.max-clock-skew), a newly started"
                            + " instance may take the lease from a live leader",
                    name,
                    skewS,
                    maxSkewS);
        }
    }
}
