package io.leasehold.internal.state;

import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/** What one commit sets and removes. Immutable. */
record StateChange(Map<String, String> entries, Set<String> removals, boolean replacesAll) {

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

    boolean isEmpty() {
        return entries.isEmpty() && removals.isEmpty();
    }

    Map<String, String> appliedTo(Map<String, String> before) {
        Map<String, String> next = new HashMap<>(before);
        applyTo(next);
        return next;
    }

    void applyTo(Map<String, String> state) {
        if (replacesAll) {
            state.clear();
        }
        removals.forEach(state::remove);
        state.putAll(entries);
    }
}
