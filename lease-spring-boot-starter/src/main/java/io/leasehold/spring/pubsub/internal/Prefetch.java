package io.leasehold.spring.pubsub.internal;

import com.google.api.gax.batching.FlowControlSettings;
import java.time.Duration;
import java.util.Objects;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The prefetch limit from one start of a listener to its stop. Thread-safe.
 *
 * <p>Under a dead-letter policy, a stop uses up a delivery attempt of each prefetched message that it can't handle. Unless the
 * application has set a limit, the listener therefore starts with a small one, which grows once that is safe or necessary. A
 * stream's limit is fixed, and closing a stream delays the messages on their way, so each step adds a subscriber.
 *
 * <p>The subscribers share the limit in bytes. Each gets half of what is left, and the last one gets all of it. The
 * limit is fixed for an adapter that overrides {@code doStart}, or whose template isn't a bean.
 */
final class Prefetch implements FlowControls.Choice {
    private static final long FIRST = 10;

    private static final long DEFAULT_BYTES = 100 * 1024 * 1024;

    /** The first messages can be unusually fast, such as duplicates after a failover. */
    private static final long LARGEST_FACTOR = 10;

    private final LongSupplier nowNs;
    private final @Nullable Duration budget;

    private volatile boolean growing;
    private boolean automatic;
    private long limit;
    private long step;
    private long spareBytes;
    private long wanted;
    private long running;
    private long finished;
    private long busyNs;
    private long changedNs;

    /**
     * Creates a limit that has no subscriber yet.
     *
     * @param budget how long the handler may need for the prefetched messages; null if the limit needn't start small
     * @param batchSize the most messages in one call of the handler
     */
    Prefetch(LongSupplier nowNs, @Nullable Duration budget, int batchSize) {
        this.nowNs = nowNs;
        this.budget = budget;
        this.limit = Math.max(FIRST, batchSize);
    }

    /** Spring Cloud GCP removes both default limits if any property of the flow control is set. */
    @Override
    public synchronized FlowControlSettings choose(@Nullable FlowControlSettings configured, boolean canAdd) {
        FlowControlSettings settings = Objects.requireNonNullElseGet(
                configured, () -> FlowControlSettings.newBuilder().build());
        Long count = settings.getMaxOutstandingElementCount();
        long bytes = Objects.requireNonNullElse(settings.getMaxOutstandingRequestBytes(), DEFAULT_BYTES);
        if (!automatic && count == null && canAdd && budget != null && limit < Subscription.DEFAULT_PREFETCH) {
            automatic = true;
            growing = true;
            step = limit;
            spareBytes = bytes;
        }
        if (automatic) {
            count = step;
            // A share in proportion to the count would leave threads idle if the messages are large.
            bytes = growing ? spareBytes / 2 : spareBytes;
            spareBytes -= bytes;
        }
        return settings.toBuilder()
                .setMaxOutstandingElementCount(Objects.requireNonNullElse(count, Subscription.DEFAULT_PREFETCH))
                .setMaxOutstandingRequestBytes(Math.max(1, bytes))
                .build();
    }

    synchronized boolean isAutomatic() {
        return automatic;
    }

    /** Whether the limit can still grow. Only then do the other methods have to be called. */
    boolean isGrowing() {
        return growing;
    }

    /** The subscription counts no delivery attempts, so a nack costs nothing. */
    synchronized void nacksAreFree() {
        wanted = Subscription.DEFAULT_PREFETCH;
    }

    /** So many messages are in calls of the handler or wait for a retry. The limit must not keep others from the handler. */
    synchronized void occupied(long messages) {
        if (2 * messages >= limit) {
            wanted = Math.max(wanted, 2 * limit);
        }
    }

    /** The application may be collecting messages before it acknowledges them, and so needs more of them. */
    synchronized void growIfIdleFor(Duration time) {
        if (running == 0 && nowNs.getAsLong() - changedNs >= time.toNanos()) {
            wanted = Subscription.DEFAULT_PREFETCH;
        }
    }

    synchronized void begun(int messages) {
        changeRunning(messages);
        occupied(running);
    }

    /** The rate counts only the time in which the handler was busy, because a quiet subscription can get a backlog. */
    synchronized void ended(int messages) {
        changeRunning(-messages);
        finished += messages;
        if (finished >= limit && budget != null) {
            double affordable = (double) finished * budget.toNanos() / Math.max(1, busyNs);
            wanted = Math.max(wanted, (long) Math.min(affordable, (double) (LARGEST_FACTOR * limit)));
        }
    }

    private void changeRunning(int by) {
        long now = nowNs.getAsLong();
        busyNs += running > 0 ? now - changedNs : 0;
        changedNs = now;
        running += by;
    }

    /** Returns true if the caller has to add a subscriber. Each step at least doubles the limit, so that there are few. */
    synchronized boolean grow() {
        if (!growing || wanted < Math.min(2 * limit, Subscription.DEFAULT_PREFETCH)) {
            return false;
        }
        step = Math.min(wanted, Subscription.DEFAULT_PREFETCH) - limit;
        limit += step;
        growing = limit < Subscription.DEFAULT_PREFETCH;
        return true;
    }
}
