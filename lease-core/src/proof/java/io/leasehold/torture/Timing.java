package io.leasehold.torture;

import java.time.Duration;

/**
 * The durations of a scenario.
 *
 * @param ttl how long a term lasts without a confirmed renew
 * @param renew the renew interval
 * @param drain how long the work may take to stop
 */
record Timing(Duration ttl, Duration renew, Duration drain) {
    /** For scenarios in which no term may expire, however slow the machine is. */
    static final Timing NO_EXPIRY = new Timing(Duration.ofHours(1), Duration.ofMillis(100), Duration.ofMinutes(10));

    /** A ttl of this machine's pace, with a quarter of it for the work to stop. */
    static Timing ofMillis(long usualTtlMs) {
        long ttlMs = usualTtlMs * Torture.pace();
        return new Timing(Duration.ofMillis(ttlMs), Duration.ofMillis(ttlMs / 6), Duration.ofMillis(ttlMs / 4));
    }

    /** So many ttls. */
    Duration ttls(double number) {
        return Duration.ofNanos(Math.round(ttl.toNanos() * number));
    }
}
