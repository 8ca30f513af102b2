package io.leasehold.spring.transaction;

import io.leasehold.internal.state.ReservedEntries;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The changes of a state that one transaction has made and not yet written. Used by the transaction's thread. */
final class PendingChanges {
    private record Savepoint(Object key, Map<String, String> entries, Set<String> removals) {}

    private final Deque<Savepoint> savepoints = new ArrayDeque<>();
    private final Map<String, String> entries = new HashMap<>();
    private final Set<String> removals = new HashSet<>();

    void add(Map<String, String> added, Set<String> removed) {
        removed.forEach(entries::remove);
        removals.addAll(removed);
        removals.removeAll(added.keySet());
        entries.putAll(added);
    }

    Map<String, String> entries() {
        return Map.copyOf(entries);
    }

    Set<String> removals() {
        return Set.copyOf(removals);
    }

    boolean isEmpty() {
        return entries.isEmpty() && removals.isEmpty();
    }

    /** Whether there is more than the record of a job. */
    boolean hasCheckpoint() {
        return hasCheckpoint(entries, removals);
    }

    static boolean hasCheckpoint(Map<String, String> entries, Set<String> removals) {
        return !removals.isEmpty()
                || entries.keySet().stream().anyMatch(key -> !key.startsWith(ReservedEntries.PREFIX));
    }

    Optional<String> appliedTo(String key, Optional<String> committed) {
        return removals.contains(key)
                ? Optional.empty()
                : Optional.ofNullable(entries.get(key)).or(() -> committed);
    }

    /** Returns a copy, so that the caller can commit while it iterates. */
    Map<String, String> appliedTo(Map<String, String> committed) {
        if (isEmpty()) {
            return committed;
        }
        Map<String, String> all = new HashMap<>(committed);
        removals.forEach(all::remove);
        all.putAll(entries);
        return Collections.unmodifiableMap(all);
    }

    void savepoint(Object key) {
        savepoints.push(new Savepoint(key, entries(), removals()));
    }

    /** An unknown savepoint is older than the first change, so a rollback to it discards everything. */
    void rollBackTo(Object key) {
        while (!savepoints.isEmpty() && !savepoints.peek().key.equals(key)) {
            savepoints.pop();
        }
        entries.clear();
        removals.clear();
        Savepoint found = savepoints.peek();
        if (found != null) {
            add(found.entries, found.removals);
        }
    }
}
