package io.leasehold.nfs;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/** Collects and checks the events of all instances. They share the guest's monotonic clock. Thread-safe. */
final class History {
    record Term(String client, long epoch, long acquiredNs, long checkpoint) {}

    private final NavigableMap<Long, Term> terms = new TreeMap<>();
    private final Map<Long, Long> lastHeldNs = new HashMap<>();
    private final Map<Long, Long> lastCommitted = new HashMap<>();
    private final List<String> violations = new ArrayList<>();
    private final Set<String> warnings = new LinkedHashSet<>();
    private long commits;

    synchronized void add(String client, String event) {
        String[] fields = event.split(" ", -1);
        switch (fields[0]) {
            case "acquired" -> {
                Term term = new Term(
                        client, Long.parseLong(fields[1]), Long.parseLong(fields[2]), Long.parseLong(fields[3]));
                if (terms.put(term.epoch(), term) != null) {
                    violations.add("Epoch " + term.epoch() + " was used twice");
                }
            }
            case "held" -> lastHeldNs.put(Long.valueOf(fields[1]), Long.valueOf(fields[2]));
            case "committed" -> {
                lastCommitted.put(Long.valueOf(fields[1]), Long.valueOf(fields[2]));
                commits++;
            }
            default -> warnings.add(client + ": " + event);
        }
    }

    synchronized Term latest() {
        return terms.isEmpty() ? new Term("none", 0, 0, 0) : terms.lastEntry().getValue();
    }

    synchronized long lastCommitted(Term term) {
        return lastCommitted.getOrDefault(term.epoch(), term.checkpoint());
    }

    /** Returns the distinct warnings since the last call. */
    synchronized List<String> takeWarnings() {
        List<String> taken = List.copyOf(warnings);
        warnings.clear();
        return taken;
    }

    synchronized List<String> violations() {
        List<String> found = new ArrayList<>(violations);
        for (Term earlier : terms.values()) {
            for (Term later : terms.tailMap(earlier.epoch(), false).values()) {
                if (lastHeldNs.getOrDefault(earlier.epoch(), earlier.acquiredNs()) - later.acquiredNs() > 0) {
                    found.add(earlier + " overlaps " + later);
                }
                if (later.checkpoint() < lastCommitted(earlier)) {
                    found.add(later + " lacks commit " + lastCommitted(earlier) + " of " + earlier);
                }
            }
        }
        return found;
    }

    synchronized String summary() {
        return terms.size() + " terms, " + commits + " commits";
    }
}
