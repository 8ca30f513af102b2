package io.leasehold.spring.pubsub.internal;

import static io.leasehold.spring.pubsub.internal.Subscription.DEFAULT_PREFETCH;

import com.google.api.gax.batching.FlowControlSettings;
import java.time.Duration;
import java.util.Objects;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The prefetch limit from one start of a listener to its stop. Thread-safe.
 *
 * <p>Under a dead-letter policy, a stop uses up a delivery attempt of each prefetched message that it can't handle. Only a message
 * shows that policy, and a stream's limit is fixed by then. This class therefore measures the handler, and stores a fitting limit
 * for the next start. Within a start, the limit changes only if it holds the handler back, or if prefetched messages would keep
 * expiring.
 *
 * <p>The limit is fixed if the application has set one, and for an adapter that overrides {@code doStart}, or whose template isn't a
 * bean.
 */
final class Prefetch implements FlowControls.Choice {
    static final long SMALLEST = 10;

    private static final long DEFAULT_BYTES = 100 * 1024 * 1024;

    /** The size of a step. The first messages can be unusually fast, such as duplicates after a failover. */
    private static final long FACTOR = 10;

    /**
     * At the default budget, a handler that finishes fewer needs half an hour for the client's limit. A message expires after an
     * hour, and a stream that stayed open would fetch as many again.
     */
    private static final long FEWEST_AFFORDABLE = 3;

    /** How long the stored limit stays the smallest, so that occasional failures cause few commits. */
    private static final Duration AFTER_FAILURES = Duration.ofMinutes(1);

    /** What a change of the limit means for the subscribers. */
    enum Change {
        NONE,
        ADD,
        /** Closing a stream delays the messages on their way, but the server keeps an ordering key on its stream. */
        REPLACE
    }

    private final LongSupplier nowNs;
    private final @Nullable StoredLimit stored;
    private final long budgetNs;

    private volatile boolean measuring;
    private boolean automatic;
    private boolean nacksAreFree;
    private boolean hasKeys;
    private boolean unmeasured;
    private boolean tooHigh;
    private long limit = DEFAULT_PREFETCH;

    /** The limit of the oldest open stream, on which the server keeps its ordering keys. */
    private long narrowest = DEFAULT_PREFETCH;

    private boolean tooNarrow;
    private @Nullable Long failedNs;
    private long smallest;
    private long wanted;
    private long running;
    private long finished;
    private long busyNs;
    private long changedNs;

    /**
     * Creates a limit that has no subscriber yet.
     *
     * @param stored null if the limit is fixed
     * @param budget how long the handler may need for the prefetched messages
     * @param batchSize the most messages in one call of the handler
     */
    Prefetch(LongSupplier nowNs, @Nullable StoredLimit stored, Duration budget, int batchSize) {
        this.nowNs = nowNs;
        this.stored = stored;
        this.budgetNs = budget.toNanos();
        this.smallest = Math.clamp(2L * batchSize, SMALLEST, DEFAULT_PREFETCH);
    }

    /** Spring Cloud GCP removes both default limits if any property of the flow control is set. */
    @Override
    public synchronized FlowControlSettings choose(@Nullable FlowControlSettings configured, boolean canAdd) {
        FlowControlSettings given = Objects.requireNonNullElseGet(
                configured, () -> FlowControlSettings.newBuilder().build());
        Long count = given.getMaxOutstandingElementCount();
        if (!automatic && count == null && canAdd && stored != null) {
            automatic = true;
            measuring = true;
            limit = Math.clamp(stored.load().orElse(DEFAULT_PREFETCH), smallest, DEFAULT_PREFETCH);
            narrowest = limit;
            unmeasured = stored.get().isEmpty();
        }
        FlowControlSettings settings = given.toBuilder()
                .setMaxOutstandingElementCount(Objects.requireNonNullElse(count, DEFAULT_PREFETCH))
                .setMaxOutstandingRequestBytes(
                        Objects.requireNonNullElse(given.getMaxOutstandingRequestBytes(), DEFAULT_BYTES))
                .build();
        return limit < DEFAULT_PREFETCH ? FlowControls.askingFor(limit, settings) : settings;
    }

    synchronized boolean isAutomatic() {
        return automatic;
    }

    /** False if observations can't change the limit, so the caller may skip them. */
    boolean isMeasuring() {
        return measuring;
    }

    /** One message without an attempt shows that none are counted. One with an attempt proves less, because a publisher can set it. */
    synchronized void received(boolean hasAttempt, boolean hasKey) {
        hasKeys |= hasKey;
        if (stored == null || nacksAreFree) {
            return;
        }
        if (!hasAttempt) {
            nacksAreFree = true;
            wanted = DEFAULT_PREFETCH;
            stored.remove();
        } else if (stored.get().isEmpty()) {
            // The process may die before a call has ended.
            stored.set(smallest);
        }
    }

    /** So many messages are in calls of the handler or have no reply yet. The limit must not keep others from the handler. */
    synchronized void occupied(long messages) {
        if (2 * messages > limit) {
            wanted = Math.max(wanted, 2 * limit);
        }
    }

    /**
     * So many failed messages have no reply yet. The failures may go on under the next leader, and would cost each message that it
     * prefetches an attempt. It therefore begins with the smallest limit.
     */
    synchronized void failed(long messages) {
        occupied(messages);
        if (stored != null && !nacksAreFree) {
            failedNs = nowNs.getAsLong();
            stored.set(smallest);
        }
    }

    /** The application may be collecting messages before it acknowledges them, and so needs more of them. */
    synchronized void growIfIdleFor(Duration time) {
        if (running == 0 && nowNs.getAsLong() - changedNs >= time.toNanos()) {
            wanted = DEFAULT_PREFETCH;
        }
    }

    synchronized void begun(int messages) {
        changeRunning(messages);
        smallest = Math.clamp(2 * running, smallest, DEFAULT_PREFETCH);
        occupied(running);
    }

    /** The rate counts only the time in which the handler was busy, because a quiet subscription can get a backlog. */
    synchronized void ended(int messages, boolean succeeded) {
        changeRunning(-messages);
        finished += messages;
        long affordable = (long) ((double) finished * budgetNs / Math.max(1, busyNs));
        if (finished >= limit && affordable >= FACTOR * limit) {
            wanted = Math.max(wanted, FACTOR * limit);
        }
        if (failedNs != null && nowNs.getAsLong() - failedNs >= AFTER_FAILURES.toNanos()) {
            failedNs = null;
        }
        if (stored != null && !nacksAreFree && succeeded && failedNs == null) {
            tooNarrow = hasKeys
                    && narrowest < DEFAULT_PREFETCH
                    && finished >= narrowest
                    && affordable >= FACTOR * narrowest;
            store(stored, Math.clamp(affordable, smallest, DEFAULT_PREFETCH));
            tooHigh = unmeasured && finished >= SMALLEST && affordable < FEWEST_AFFORDABLE && wanted == 0;
        }
        // Older calls count less and less.
        if (finished > 2 * DEFAULT_PREFETCH || (busyNs > 2 * budgetNs && finished > 2 * SMALLEST)) {
            finished /= 2;
            busyNs /= 2;
        }
    }

    /** Each change costs a commit, so the limit has to double or halve. The slow first calls of a new JVM don't lower it. */
    private void store(StoredLimit stored, long fitting) {
        long last = stored.get().orElse(DEFAULT_PREFETCH);
        boolean faster = finished >= SMALLEST && fitting >= Math.min(2 * last, DEFAULT_PREFETCH);
        boolean slower = busyNs >= budgetNs / 5 && 2 * fitting <= last;
        if (faster || slower) {
            stored.set(fitting);
        }
    }

    private void changeRunning(int by) {
        long now = nowNs.getAsLong();
        busyNs += running > 0 ? now - changedNs : 0;
        changedNs = now;
        running += by;
    }

    /** Applies the observations. The caller has to create a subscriber unless there is no change. */
    synchronized Change change() {
        measuring = !nacksAreFree;
        if (tooHigh) {
            tooHigh = false;
            unmeasured = false;
            limit = smallest;
            narrowest = limit;
            return Change.REPLACE;
        }
        long before = limit;
        limit = Math.clamp(wanted, limit, DEFAULT_PREFETCH);
        if (tooNarrow) {
            tooNarrow = false;
            narrowest = limit;
            return Change.REPLACE;
        }
        return limit > before ? Change.ADD : Change.NONE;
    }
}
