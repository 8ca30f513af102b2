package io.leasehold.store;

import java.time.Duration;
import java.time.Instant;

/** Records as an election writes them. */
public final class LeaseRecords {
    public static final Duration TTL = Duration.ofSeconds(30);
    public static final Instant EXPIRES_AT = Instant.parse("2026-01-01T00:00:30.123Z");

    private LeaseRecords() {}

    /** Returns a claim of the epoch that differs from the claims of all other holders. */
    public static LeaseRecord claim(String holder, long epoch) {
        return new LeaseRecord(
                holder,
                "claim of " + epoch + " by " + holder,
                epoch,
                0,
                TTL,
                EXPIRES_AT,
                false,
                StateVersion.NONE,
                "process of " + holder,
                "terms until " + epoch);
    }

    /** The record that the holder writes next. */
    public static LeaseRecord renewed(LeaseRecord record) {
        return record.renewed(record.sequence() + 1, TTL, record.expiresAt().plusSeconds(5));
    }

    /** Returns the record that releases the term. */
    public static LeaseRecord released(LeaseRecord record) {
        return record.released(record.sequence() + 1);
    }
}
