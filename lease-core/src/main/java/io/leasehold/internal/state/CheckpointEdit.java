package io.leasehold.internal.state;

import java.util.ConcurrentModificationException;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * An operator's change of named checkpoints. Immutable.
 *
 * @param expected the values that these checkpoints must have before the change
 */
public record CheckpointEdit(Map<String, String> entries, Map<String, String> expected) {
    private static final int MAX_LOGGED_KEYS = 100;

    public CheckpointEdit {
        entries = new StateChange(entries, Set.of()).entries();
        expected = Map.copyOf(expected);
        ReservedEntries.requireNone(entries.keySet());
        if (entries.isEmpty()) {
            throw new IllegalArgumentException("No checkpoint was named, so the state is left as it is");
        }
    }

    /** Returns the values that the change overwrites. Throws if an expected value is missing. */
    public Map<String, String> check(Map<String, String> current) {
        if (!current.entrySet().containsAll(expected.entrySet())) {
            throw new ConcurrentModificationException(
                    "Nothing was set, because the value of " + describe(expected.keySet()) + " isn't the expected one");
        }
        return entries.keySet().stream()
                .filter(current::containsKey)
                .collect(Collectors.toUnmodifiableMap(key -> key, current::get));
    }

    /** Lists keys for one line of the log. */
    public static String describe(Set<String> keys) {
        String end = keys.size() > MAX_LOGGED_KEYS ? "] and " + (keys.size() - MAX_LOGGED_KEYS) + " more" : "]";
        return keys.stream()
                .sorted()
                .limit(MAX_LOGGED_KEYS)
                .map(key -> String.format("%.200s", key).replaceAll("\\p{Cc}", "?"))
                .collect(Collectors.joining(", ", "[", end));
    }
}
