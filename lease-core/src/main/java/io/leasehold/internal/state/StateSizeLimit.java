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
 * that a full state can still be paused. It doesn't apply to an import, which may be the only copy of a larger
 * state. A state that exceeds it is exempt for good, because its work has to go on, also after a clean-up.
 */
final class StateSizeLimit {
    static final int MAX_KEYS = 100_000;
    static final long MAX_BYTES = 16L * 1024 * 1024;

    static final String EXEMPT = ReservedEntries.PREFIX + "large";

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
        applyCommonLimit(before, after, change.kind() == StateChange.Kind.COMMIT);
    }

    /**
     * Also to be called for the write itself. Concurrent commits could otherwise pass the limit together, and it would
     * never apply again.
     *
     * @param after receives the exemption if the state is already larger
     */
    void applyCommonLimit(Map<String, String> before, Map<String, String> after, boolean mayRefuse) {
        if (before.containsKey(EXEMPT) || excessOf(before) != null) {
            after.put(EXEMPT, "");
            return;
        }
        String excess = mayRefuse ? excessOf(after) : null;
        if (excess != null) {
            throw refused(excess);
        }
    }

    /** Returns null if the application's entries are within the common limit. Doesn't copy them. */
    private static @Nullable String excessOf(Map<String, String> all) {
        if (all.size() <= MAX_KEYS && upperBound(all) < MAX_BYTES) {
            return null;
        }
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
