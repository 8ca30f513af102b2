package io.leasehold.spring.internal.work;

import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * How long the calls of one {@code @LeaderOnly} method may take before they count as hanging. Without a limit in its annotation,
 * a job gets twice the time of its longest recent run, so that a long job isn't reported each night. Thread-safe.
 *
 * <p>A restart forgets the runs. While the method runs, a declared limit also applies to the listener or job that
 * called it.
 */
public final class CallLimit {

    /** Covers a job that is long once a day. One slow run in an incident must not hide a hang for good. */
    private static final Duration REMEMBERED = Duration.ofDays(2);

    private final @Nullable Duration declared;
    private final boolean longRunning;
    private volatile Duration learned = Duration.ZERO;
    private Instant learnedAt = Instant.EPOCH;

    /** @param declared the annotation's {@code stuckAfter}; null if it has none */
    public CallLimit(@Nullable Duration declared) {
        this(declared, false);
    }

    public CallLimit(@Nullable Duration declared, boolean longRunning) {
        this.declared = declared;
        this.longRunning = longRunning;
    }

    /** Whether the method is a job with {@code longRunning}. */
    public boolean isLongRunning() {
        return longRunning;
    }

    /** Notes a successful scheduled run. */
    public synchronized void learn(Instant begun, Instant ended) {
        Duration twice = Duration.between(begun, ended).multipliedBy(2);
        if (twice.compareTo(learned) >= 0 || learnedAt.plus(REMEMBERED).isBefore(ended)) {
            learned = twice;
            learnedAt = ended;
        }
    }

    /** The method's own limit; null if the given default applies. */
    public @Nullable Duration insteadOf(Duration usual) {
        if (declared != null) {
            return declared;
        }
        Duration own = learned;
        return own.compareTo(usual) > 0 ? own : null;
    }

    /** Like {@link #insteadOf(Duration)}, but a long job may take as long as a step-down waits for it. */
    @Nullable
    Duration insteadOf(Duration usual, Duration stepDownTimeout) {
        return longRunning && stepDownTimeout.compareTo(usual) > 0
                ? Objects.requireNonNullElse(insteadOf(stepDownTimeout), stepDownTimeout)
                : insteadOf(usual);
    }

    /** The annotation's limit; zero if it has none. */
    public Duration declared() {
        return declared == null ? Duration.ZERO : declared;
    }
}
