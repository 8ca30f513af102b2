package io.leasehold.spring.internal.stream;

import io.leasehold.spring.internal.work.FailureStreak;
import java.util.Optional;

/** The failures of a stream on one lease or partition, and the position at which they happened. Thread-safe. */
final class StreamFailures {
    final FailureStreak streak;

    private volatile Optional<String> position = Optional.empty();

    StreamFailures(FailureStreak streak) {
        this.streak = streak;
    }

    void pausesAt(Optional<String> current) {
        position = current;
    }

    /** Continues in a new term. A new position means that another instance has read on, or that an operator has repaired it. */
    void resumeAt(Optional<String> current) {
        if (current.equals(position)) {
            streak.resume();
        } else {
            streak.reset();
        }
    }
}
