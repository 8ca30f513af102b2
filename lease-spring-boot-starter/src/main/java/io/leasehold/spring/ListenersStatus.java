package io.leasehold.spring;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How the listener containers that follow a lease stand at one moment. Immutable.
 *
 * @param stage what they are doing
 * @param since for how long
 * @param running the names of those that run
 * @param stopped the names of those that do not
 * @param inFlight how many messages are being handled, and how many calls of {@link LeaderOnly} methods are made
 * @param startFailure why a container could not be started, or failed later; null once all run
 * @param startFailures how often containers could not be started, or failed later, since the application started
 * @param refusedMessages how many messages were not handled because this process did not hold the lease
 * @param skippedCalls how many calls of {@link LeaderOnly} methods were skipped because this process did not lead
 */
public record ListenersStatus(
        Stage stage,
        Duration since,
        List<String> running,
        List<String> stopped,
        int inFlight,
        @Nullable String startFailure,
        long startFailures,
        long refusedMessages,
        long skippedCalls) {

    /**
     * Creates a status whose counters are zero.
     *
     * @param stage see {@link #stage()}
     * @param since see {@link #since()}
     * @param running see {@link #running()}
     * @param stopped see {@link #stopped()}
     * @param inFlight see {@link #inFlight()}
     * @param startFailure see {@link #startFailure()}
     * @deprecated Use the canonical constructor.
     */
    @Deprecated
    @SuppressWarnings("InlineMeSuggester")
    public ListenersStatus(
            ListenersStage stage,
            Duration since,
            List<String> running,
            List<String> stopped,
            int inFlight,
            @Nullable String startFailure) {
        this((Stage) stage, since, running, stopped, inFlight, startFailure, 0, 0, 0);
    }

    /** What the containers are doing. */
    @SuppressWarnings("deprecation") // For the implements clause, which has no narrower scope.
    public enum Stage implements ListenersStage {
        /** None runs: this process does not lead. */
        HELD_BACK,
        /** The lease has been acquired, and they are starting. */
        STARTING,
        /** They have been started. */
        STARTED,
        /** A surrender has begun, and they are stopping. */
        STOPPING,
        /** They are stopping and have used up the drain timeout. */
        STOP_NOT_CONFIRMED
    }

    /**
     * Supports the call {@code lifecycle.listeners().status()}.
     *
     * @return this status
     * @deprecated {@link LeaderLifecycle#listeners()} returns the status itself.
     */
    @Deprecated
    @SuppressWarnings("InlineMeSuggester")
    public ListenersStatus status() {
        return this;
    }
}
