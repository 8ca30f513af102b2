package io.leasehold.internal.state;

import io.leasehold.internal.json.Json;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStoreException;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Refuses a change that would grow the state past a limit. Thread-safe.
 *
 * <p>The store's limit counts all entries. A state that already exceeds it may change, but not grow.
 *
 * <p>The common limit keeps a state within a small heap on every store. It counts only the application's entries, so
 * that a full state can still be paused. It doesn't apply to a state that already exceeds it, whose work has to go on,
 * nor to an import, which may be the only copy of such a state.
 */
final class StateSizeLimit {
    static final int MAX_KEYS = 100_000;
    static final long MAX_BYTES = 16L * 1024 * 1024;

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

    /** Measures the state only if it may be near a limit. The estimate is cached for each instance of the entries. */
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
        long mostBytes = estimate.bytes() + upperBound(change.entries());
        if (mostBytes < Math.min(limit, MAX_BYTES)
                && before.size() + change.entries().size() <= MAX_KEYS) {
            return;
        }
        Map<String, String> after = change.appliedTo(before);
        long bytes = mostBytes < limit ? 0 : Json.sizeOfEntries(after);
        if (bytes > limit && bytes > Json.sizeOfEntries(before)) {
            throw refused(bytes + " bytes, and its store holds at most " + limit);
        }
        if (change.kind() == StateChange.Kind.COMMIT) {
            checkCommonLimit(before, after);
        }
    }

    /**
     * Also to be called for the write itself. Concurrent commits could otherwise pass the limit together, and it would
     * never apply again.
     */
    void checkCommonLimit(Map<String, String> before, Map<String, String> after) {
        if (after.size() <= MAX_KEYS && upperBound(after) < MAX_BYTES) {
            return;
        }
        String excess = excessOf(after);
        if (excess != null && excessOf(before) == null) {
            throw refused(excess);
        }
    }

    /** Returns null if the application's entries are within the common limit. Doesn't copy them. */
    private static @Nullable String excessOf(Map<String, String> all) {
        Map<String, String> reserved = all.entrySet().stream()
                .filter(entry -> ReservedEntries.isReserved(entry.getKey()))
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
        int keys = all.size() - reserved.size();
        if (keys > MAX_KEYS) {
            return keys + " keys, and the limit is " + MAX_KEYS;
        }
        // Both objects have two braces, and a comma joins their entries.
        long bytes = Json.sizeOfEntries(all) - (reserved.isEmpty() ? 0 : Json.sizeOfEntries(reserved) - 1);
        return bytes > MAX_BYTES ? bytes + " bytes, and the limit is " + MAX_BYTES : null;
    }

    private StateStoreException refused(String size) {
        return new StateStoreException("Lease " + lease + ": the state would have " + size
                + ". Nothing was written. Keep only checkpoints in the state, and data elsewhere.");
    }

    private static long upperBound(Map<String, String> entries) {
        long characters = 0;
        for (Map.Entry<String, String> entry : entries.entrySet()) {
            characters += entry.getKey().length() + entry.getValue().length() + 1L;
        }
        return characters * MOST_BYTES;
    }
}
