package io.leasehold.spring.pubsub;

import com.google.pubsub.v1.PubsubMessage;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import io.leasehold.spring.pubsub.internal.Subscription;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the order of an ordering key's messages after a failure, from one start of a listener to its stop. Google's client
 * would go on with the key's prefetched messages. Thread-safe.
 *
 * <p>A failed message is first retried in its callback, which holds up its key. Once it is nacked, its redelivery queues behind
 * the key's later messages, so these can't wait for it. They are nacked too, unless that would use up their delivery attempts.
 * A message that returns and fails again loses its place, because bad messages would otherwise keep their key blocked.
 */
final class KeyOrder {
    static final Duration RETRY_TIME = Duration.ofSeconds(3);

    /** How long later messages are nacked for one that doesn't return. Also the time without retries after they were in vain. */
    static final Duration KEY_TIME = Duration.ofSeconds(30);

    private static final long FIRST_PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final int REMEMBERED = 10_000;
    private static final String SEQUENTIAL = "com.google.cloud.pubsub.v1.SequentialExecutorService";

    /** The ids of a key's nacked messages in their order, and since when the first one has been first. */
    private record Returned(Set<String> ids, long sinceNs) {}

    private final LeaseRuntime runtime;
    private final Map<String, Returned> returned = new LinkedHashMap<>();

    /** The ids of messages that have lost their place. They wait for no other message, and no other waits for them. */
    private final Set<String> outOfOrder = new LinkedHashSet<>();

    private final CompletableFuture<Boolean> closed = new CompletableFuture<>();
    private volatile @Nullable Boolean ordered;

    private long retriesFromNs;

    KeyOrder(LeaseRuntime runtime) {
        this.runtime = runtime;
        this.retriesFromNs = runtime.nowNs();
    }

    /** To be called in the client's callback. A message has its key on an unordered subscription too, so only the caller shows it. */
    void received(PubsubMessage message) {
        if (ordered == null && !message.getOrderingKey().isEmpty()) {
            ordered = StackWalker.getInstance()
                    .walk(frames ->
                            frames.anyMatch(frame -> frame.getClassName().startsWith(SEQUENTIAL)));
        }
    }

    private boolean appliesTo(PubsubMessage message) {
        return Boolean.TRUE.equals(ordered) && !message.getOrderingKey().isEmpty();
    }

    /**
     * Whether the message has to be nacked, because an earlier one of its key hasn't returned.
     *
     * @param ahead the ids of the messages that come before it in the same call
     */
    boolean overtakes(PubsubMessage message, Set<String> ahead) {
        if (!appliesTo(message)) {
            return false;
        }
        String id = message.getMessageId();
        synchronized (this) {
            Returned key = returned.get(message.getOrderingKey());
            if (key == null || outOfOrder.contains(id)) {
                return false;
            }
            if (runtime.nowNs() - key.sinceNs() >= KEY_TIME.toNanos() || Subscription.attemptOf(message) > 0) {
                returned.remove(message.getOrderingKey());
                key.ids().forEach(this::giveUp);
                return false;
            }
            key.ids().add(id);
            return !key.ids().stream().takeWhile(each -> !each.equals(id)).allMatch(ahead::contains);
        }
    }

    /** The key's later messages needn't wait for this one: it has succeeded, is unreadable, or has lost its place. */
    void settled(PubsubMessage message) {
        if (appliesTo(message)) {
            synchronized (this) {
                Returned key = returned.get(message.getOrderingKey());
                if (key != null && key.ids().remove(message.getMessageId())) {
                    returned.compute(
                            message.getOrderingKey(),
                            (name, old) -> key.ids().isEmpty() ? null : new Returned(key.ids(), runtime.nowNs()));
                }
            }
        }
    }

    /**
     * Waits for the next try of a failed message. Returns false if there is none, so the message has to be nacked.
     *
     * @param firstFailureNs when this delivery first failed
     */
    boolean awaitRetry(PubsubMessage message, long firstFailureNs) {
        if (!appliesTo(message)) {
            return false;
        }
        long pauseNs;
        synchronized (this) {
            long triedNs = runtime.nowNs() - firstFailureNs;
            long leftNs = RETRY_TIME.toNanos() - triedNs;
            if (leftNs <= 0) {
                // Bad messages or a long outage would otherwise keep the threads from the other keys.
                retriesFromNs = runtime.nowNs() + KEY_TIME.toNanos();
            }
            if (closed.isDone() || runtime.nowNs() - retriesFromNs < 0 || outOfOrder.contains(message.getMessageId())) {
                beforeNack(message);
                return false;
            }
            pauseNs = Math.min(leftNs, Math.max(FIRST_PAUSE_NS, triedNs));
        }
        runtime.either(closed, closed, Duration.ofNanos(pauseNs)).join();
        return !closed.isDone();
    }

    private void beforeNack(PubsubMessage message) {
        Returned known = returned.get(message.getOrderingKey());
        if (Subscription.attemptOf(message) > 0 || (known != null && known.ids().contains(message.getMessageId()))) {
            giveUp(message.getMessageId());
            settled(message);
        } else if (!outOfOrder.contains(message.getMessageId())) {
            returned.computeIfAbsent(
                            message.getOrderingKey(), key -> new Returned(new LinkedHashSet<>(), runtime.nowNs()))
                    .ids()
                    .add(message.getMessageId());
            trim(returned.keySet());
        }
    }

    private void giveUp(String id) {
        outOfOrder.add(id);
        trim(outOfOrder);
    }

    private static void trim(Set<String> oldestFirst) {
        if (oldestFirst.size() > REMEMBERED) {
            oldestFirst.remove(oldestFirst.iterator().next());
        }
    }

    /** Ends the retries. */
    void close() {
        closed.complete(true);
    }
}
