package io.leasehold.internal.state;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * What one commit sets and removes. Thread-safe.
 *
 * @param ordered a live view of the rules for the state's ordered entries
 */
record StateChange(Map<String, String> entries, Set<String> removals, Kind kind, Map<String, OrderedEntry> ordered) {

    enum Kind {
        COMMIT,
        /** Copies checkpoints, or follows committed work. The common size limit must not lose either. */
        UNLIMITED,
        /** An import that removes all other entries of the application. */
        REPLACEMENT
    }

    StateChange {
        entries = Map.copyOf(entries);
        removals = Set.copyOf(removals);
        for (String key : removals) {
            if (entries.containsKey(key)) {
                throw new IllegalArgumentException("An entry cannot be set and removed in one commit");
            }
        }
        entries.forEach((key, value) -> {
            if (hasUnpairedSurrogate(key) || hasUnpairedSurrogate(value)) {
                throw new IllegalArgumentException("A key or value holds an unpaired surrogate and has no UTF-8 form");
            }
        });
    }

    StateChange(Map<String, String> entries, Set<String> removals) {
        this(entries, removals, Kind.COMMIT, Map.of());
    }

    /** A {@code CharsetEncoder} would copy the text, and a change is checked at each stage of its route. */
    private static boolean hasUnpairedSurrogate(String text) {
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (Character.isSurrogate(c) && (++i == text.length() || !Character.isSurrogatePair(c, text.charAt(i)))) {
                return true;
            }
        }
        return false;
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
        if (kind == Kind.REPLACEMENT) {
            state.keySet().removeIf(key -> !ReservedEntries.isReserved(key));
        }
        removals.forEach(state::remove);
        entries.forEach((key, value) -> {
            OrderedEntry rule = ordered.get(key);
            state.merge(key, value, (stored, next) -> rule != null && rule.isAhead(stored, next) ? stored : next);
        });
    }

    /** To be called on the thread of the transaction that has committed this change. */
    void reportCommit() {
        entries.forEach((key, value) -> {
            OrderedEntry rule = ordered.get(key);
            if (rule != null) {
                rule.committed(value);
            }
        });
    }
}
