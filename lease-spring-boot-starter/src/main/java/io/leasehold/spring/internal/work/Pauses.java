package io.leasehold.spring.internal.work;

import io.leasehold.Lease;
import io.leasehold.internal.state.ReservedEntries;
import io.leasehold.internal.state.TransactionalState;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The paused jobs, streams and listeners of one lease. Each term reads them from its state before it admits work. The
 * protocol page has the stored format. Thread-safe, and only a change does I/O.
 */
public final class Pauses {

    public static final String ALL = "*";

    private static final Logger LOG = LoggerFactory.getLogger(Pauses.class);
    private static final String PAUSED = ReservedEntries.PREFIX + "pause/";
    private static final String RESUMED = ReservedEntries.PREFIX + "resumed";

    /** @param changed completes when the same term has other pauses */
    private record Snapshot(@Nullable Lease term, Map<String, Instant> since, CompletableFuture<Void> changed) {

        @Nullable
        Instant sinceOf(String name) {
            return since.containsKey(name) ? since.get(name) : since.get(ALL);
        }
    }

    private final LeaseRuntime runtime;

    /** Outlasts its term, because a call that the term has admitted may still ask. */
    private volatile Snapshot latest = new Snapshot(null, Map.of(), new CompletableFuture<>());

    /** Null without {@code lease.start-paused}. */
    private volatile @Nullable Instant startedPaused;

    Pauses(LeaseRuntime runtime) {
        this.runtime = runtime;
    }

    /** Pauses all work until it is resumed. An earlier resume doesn't count, because the state may be a copy. */
    public void startPaused() {
        startedPaused = runtime.now();
    }

    synchronized void beginTerm(Lease term) {
        latest = read(term);
        if (!latest.since.isEmpty()) {
            Instant started = startedPaused;
            boolean isByProperty = started != null && started.equals(latest.since.get(ALL));
            LOG.info(
                    "{}: the work {} is paused until it is resumed{}",
                    term,
                    latest.since.keySet(),
                    isByProperty ? ", because lease.start-paused is true" : "");
        }
    }

    private Snapshot read(Lease term) {
        Map<String, String> entries = term.keepsState() ? state(term).acknowledged() : Map.of();
        Map<String, Instant> since = new TreeMap<>();
        entries.forEach((key, value) -> {
            if (key.startsWith(PAUSED)) {
                since.put(key.substring(PAUSED.length()), timeOf(value));
            }
        });
        Instant started = startedPaused;
        if (started != null && timeOf(entries.getOrDefault(RESUMED, "")).isBefore(started)) {
            since.putIfAbsent(ALL, started);
        }
        return new Snapshot(term, Collections.unmodifiableMap(since), new CompletableFuture<>());
    }

    /** A damaged pause still applies, and counts as forgotten. */
    private static Instant timeOf(String text) {
        try {
            return Instant.parse(text);
        } catch (DateTimeException e) {
            return Instant.EPOCH;
        }
    }

    /** Writes even if nothing seems to change, because an earlier write may have an unknown outcome. */
    public void set(Lease term, Set<String> names, boolean paused) {
        Map<String, String> entries = new HashMap<>();
        Instant now = runtime.now();
        names.forEach(name ->
                entries.put(PAUSED + name, latest.since.getOrDefault(name, now).toString()));
        if (paused) {
            state(term).commitAlone(entries, Set.of());
        } else {
            state(term).commitAlone(names.contains(ALL) ? Map.of(RESUMED, now.toString()) : Map.of(), entries.keySet());
        }
        Snapshot before;
        synchronized (this) {
            before = latest;
            if (!term.equals(before.term)) {
                return;
            }
            latest = read(term);
        }
        before.changed.complete(null);
    }

    public boolean includes(String name) {
        return latest.sinceOf(name) != null;
    }

    /** Null unless the work is paused. Completes when the pause may have ended within this term. */
    public @Nullable CompletableFuture<Void> endOf(String name) {
        Snapshot current = latest;
        return current.sinceOf(name) == null ? null : current.changed;
    }

    /** When each pause began. Empty on a standby. */
    public Map<String, Instant> all() {
        Snapshot current = latest;
        return current.term != null && current.term.isHeld() ? current.since : Map.of();
    }

    /** Positive during a pause, even if the clock of an earlier leader was ahead. Zero otherwise, and on a standby. */
    public Duration durationOf(String name) {
        Instant since = all().isEmpty() ? null : latest.sinceOf(name);
        return since == null
                ? Duration.ZERO
                : Duration.ofSeconds(
                        Math.max(1, Duration.between(since, runtime.now()).toSeconds()));
    }

    private static TransactionalState state(Lease term) {
        return (TransactionalState) term.state();
    }
}
