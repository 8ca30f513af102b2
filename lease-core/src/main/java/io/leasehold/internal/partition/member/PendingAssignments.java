package io.leasehold.internal.partition.member;

import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * Transfers whose write isn't acknowledged, but that a receiver may have read. A later commit could undo such a write, so every
 * commit of the member's state repeats them. Thread-safe.
 */
public final class PendingAssignments {
    private static final long PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(1);

    private final BooleanSupplier isHeld;
    private final Map<String, String> assignments = new ConcurrentHashMap<>();
    private final Set<Object> running = ConcurrentHashMap.newKeySet();

    /** @param isHeld whether the term lasts; no wait outlives it */
    public PendingAssignments(BooleanSupplier isHeld) {
        this.isHeld = isHeld;
    }

    /** Makes a commit with these entries and the pending assignments. */
    public <T> T repeat(Map<String, String> entries, Function<Map<String, String>, T> commit) {
        Object own = new Object();
        running.add(own);
        try {
            Map<String, String> all = new HashMap<>(assignments);
            all.putAll(entries);
            return commit.apply(all);
        } finally {
            running.remove(own);
        }
    }

    /** Returns when every commit that lacks the assignments has ended, because it could undo them. */
    public void add(Map<String, String> entries) {
        assignments.putAll(entries);
        awaitEarlierCommits();
    }

    /** Returns when every commit that repeats the assignments has ended, because it could replace later ones. */
    public void settle(Set<String> keys) {
        assignments.keySet().removeAll(keys);
        awaitEarlierCommits();
    }

    private void awaitEarlierCommits() {
        Set<Object> earlier = Set.copyOf(running);
        while (!Collections.disjoint(earlier, running) && isHeld.getAsBoolean()) {
            LockSupport.parkNanos(this, PAUSE_NS);
        }
    }
}
