package io.leasehold.spring.internal.work;

import io.leasehold.LeaseSettings;
import io.leasehold.internal.LeaseClock;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The consecutive failures of one listener container or stream on this instance, and the pause before its next attempt. It
 * outlives terms, so a change of leader doesn't restart the back-off. Thread-safe.
 *
 * <p>The pause begins at the retry delay and doubles. Once {@code lease.start-attempts} have failed, the streak is
 * <em>exhausted</em>: another instance should try. The attempts go on all the same, because there may be none.
 *
 * <p>The streak is reset when a container has run for a ttl. For a stream, it is reset when an event moves the
 * position, or when the stream has been connected for a ttl with an event or a keep-alive and without a failed event. A
 * new term resets it if another instance or an operator has moved the position, or if the last pause ended more than
 * 120 ttls ago.
 */
public final class FailureStreak {
    /** What has failed. It limits the pause. */
    public enum Kind {
        /** An attempt costs little, and the work should resume soon after an outage. */
        CONNECTION,
        /** Each attempt is a redelivery, which the source may count against a quota. */
        EVENT;

        private Duration longestPause(Duration ttl) {
            return this == CONNECTION ? ttl.dividedBy(2) : ttl.multipliedBy(10);
        }
    }

    /** A streak has to outlast the terms of other instances in which the same work fails. */
    private static final int REMEMBERED_TTLS = 120;

    private final LeaseSettings settings;
    private final int attempts;
    private final LeaseClock clock;

    private int failures;
    private long pauseNs;
    private long nextAttemptNs;
    private boolean waiting;
    private @Nullable String failure;

    public FailureStreak(LeaseSettings settings, int attempts, LeaseClock clock) {
        this.settings = settings;
        this.attempts = attempts;
        this.clock = clock;
        this.nextAttemptNs = clock.nanoTime();
    }

    /** Continues in a new term. Failures from long ago say nothing about it. */
    public synchronized void resume() {
        waiting = false;
        if (-pauseLeftNs() / REMEMBERED_TTLS > settings.ttl().toNanos()) {
            reset();
        } else if (pauseLeftNs() <= 0) {
            failure = null;
        }
    }

    public synchronized void reset() {
        failures = 0;
        pauseNs = 0;
        nextAttemptNs = clock.nanoTime();
        waiting = false;
        failure = null;
    }

    /**
     * Counts a failed attempt, and begins the pause.
     *
     * @param subject names the container or the stream
     * @return the new value of {@link #failure()}
     */
    public synchronized String failed(String subject, Kind kind, String cause) {
        failures++;
        waiting = true;
        nextAttemptNs = clock.nanoTime() + nextPauseNs(kind);
        failure = subject + " failed, attempt " + failures + (failures <= attempts ? " of " + attempts : "") + ": "
                + cause;
        return failure;
    }

    /** Like {@link #failed}, for an attempt that is still running. It has taken the time of all attempts. */
    public synchronized String takesTooLong(String subject, String cause) {
        failures = Math.max(failures, attempts - 1);
        String description = failed(subject, Kind.CONNECTION, cause);
        waiting = false;
        return description;
    }

    /** Like {@link #failed}, for a container that has made its own attempts. It goes on without a pause. */
    public synchronized String keepsFailing(String description) {
        failures = Math.max(failures, attempts);
        waiting = true;
        nextAttemptNs = clock.nanoTime();
        failure = description;
        return failure;
    }

    /**
     * Records a connection that has ended without a failure. The pause grows all the same, because the source may close each
     * connection at once. The time for which the connection lasted counts towards it.
     */
    public synchronized void closed(long begunNs) {
        failures = 0;
        long nowNs = clock.nanoTime();
        long leftNs = nextPauseNs(Kind.CONNECTION) - (nowNs - begunNs);
        nextAttemptNs = nowNs + Math.max(leftNs, settings.retryDelay().toNanos());
    }

    private long nextPauseNs(Kind kind) {
        long longestNs = kind.longestPause(settings.ttl()).toNanos();
        pauseNs =
                Math.max(Math.min(2 * pauseNs, longestNs), settings.retryDelay().toNanos());
        return pauseNs;
    }

    /** Zero or less if the next attempt is due. */
    public synchronized long pauseLeftNs() {
        return nextAttemptNs - clock.nanoTime();
    }

    public synchronized void attemptBegins() {
        waiting = false;
    }

    /** The failures still count, because the work may fail again at once. */
    public synchronized void runsAgain() {
        waiting = false;
        failure = null;
    }

    /** Why the work doesn't run; null if it does. */
    public synchronized @Nullable String failure() {
        return failure;
    }

    public synchronized boolean isExhausted() {
        return failures >= attempts;
    }

    /** Whether the streak is exhausted, and the last attempt of the current term has failed. */
    public synchronized boolean needsAnotherInstance() {
        return waiting && isExhausted();
    }

    /** True after each multiple of the allowed attempts. */
    public synchronized boolean hasFinishedARound() {
        return waiting && failures % attempts == 0;
    }
}
