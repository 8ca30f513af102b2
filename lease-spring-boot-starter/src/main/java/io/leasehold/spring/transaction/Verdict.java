package io.leasehold.spring.transaction;

import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Sums up whether a group of transactions is fenced. Thread-safe. */
final class Verdict {
    private final Set<NotFenced> reasons = new ConcurrentSkipListSet<>();
    private volatile boolean anyFenced;

    /** Null stands for a fenced transaction. */
    void record(@Nullable NotFenced reason) {
        if (reason == null) {
            anyFenced = true;
        } else {
            reasons.add(reason);
        }
    }

    boolean has(NotFenced reason) {
        return reasons.contains(reason);
    }

    boolean hasReasons() {
        return !reasons.isEmpty();
    }

    /** Empty if nothing is recorded. */
    Optional<String> describe() {
        if (reasons.isEmpty()) {
            return anyFenced ? Optional.of("fenced") : Optional.empty();
        }
        return Optional.of(reasons.stream()
                .map(NotFenced::reason)
                .collect(Collectors.joining("; ", anyFenced ? "partly fenced. For some, " : "not fenced: ", "")));
    }
}
