package io.leasehold.internal.state;

import io.leasehold.internal.json.Json;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStoreException;
import java.util.Map;

/** Refuses a commit that would grow the state past its store's limit. A state that is already larger may stay so. Thread-safe. */
final class StateSizeLimit {
    /** The longest JSON escape of a character, and also the punctuation of an entry. */
    private static final int MOST_BYTES = 6;

    private record Estimate(Map<String, String> entries, long bytes) {}

    private final String lease;
    private final StateSession session;
    private volatile Estimate current = new Estimate(Map.of(), 0);

    StateSizeLimit(String lease, StateSession session) {
        this.lease = lease;
        this.session = session;
    }

    /** Serializes the state only if it may be near the limit. The estimate is cached for each instance of the entries. */
    @SuppressWarnings("ReferenceEquality")
    void check(StateChange change) {
        if (change.entries().isEmpty()) {
            return;
        }
        long limit = session.sizeLimit();
        Map<String, String> before = session.entries();
        Estimate estimate = current;
        if (estimate.entries() != before) {
            estimate = new Estimate(before, upperBound(before));
            current = estimate;
        }
        if (estimate.bytes() + upperBound(change.entries()) < limit) {
            return;
        }
        long bytes = Json.writeEntries(change.appliedTo(before)).length;
        if (bytes > limit && bytes > Json.writeEntries(before).length) {
            throw new StateStoreException("Lease " + lease + ": the state would have " + bytes
                    + " bytes, and its store holds at most " + limit
                    + ". Nothing was written. Keep only checkpoints in the state, and data elsewhere.");
        }
    }

    private static long upperBound(Map<String, String> entries) {
        long characters = 0;
        for (Map.Entry<String, String> entry : entries.entrySet()) {
            characters += entry.getKey().length() + entry.getValue().length() + 1L;
        }
        return characters * MOST_BYTES;
    }
}
