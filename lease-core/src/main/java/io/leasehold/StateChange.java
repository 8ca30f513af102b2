package io.leasehold;

import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Set;

/** What one commit sets and removes. Immutable. */
record StateChange(Map<String, String> entries, Set<String> removals, boolean replacesAll) {

    /** A change that can be written. */
    StateChange {
        entries = Map.copyOf(entries);
        removals = Set.copyOf(removals);
        for (String key : removals) {
            if (entries.containsKey(key)) {
                throw new IllegalArgumentException("An entry cannot be set and removed in one commit");
            }
        }
        entries.forEach((key, value) -> {
            if (!StandardCharsets.UTF_8.newEncoder().canEncode(key)
                    || !StandardCharsets.UTF_8.newEncoder().canEncode(value)) {
                throw new IllegalArgumentException("A key or value holds an unpaired surrogate and has no UTF-8 form");
            }
        });
    }

    StateChange(Map<String, String> entries, Set<String> removals) {
        this(entries, removals, false);
    }

    void applyTo(Map<String, String> state) {
        if (replacesAll) {
            state.clear();
        }
        removals.forEach(state::remove);
        state.putAll(entries);
    }
}
