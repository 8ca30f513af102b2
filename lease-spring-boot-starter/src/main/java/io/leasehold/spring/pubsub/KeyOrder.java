package io.leasehold.spring.pubsub;

import com.google.cloud.spring.pubsub.support.BasicAcknowledgeablePubsubMessage;
import com.google.pubsub.v1.PubsubMessage;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import io.leasehold.spring.pubsub.internal.Subscription;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the order of an ordering key's messages after a failure, from one start of a listener to its stop. Google's client
 * would go on with the key's prefetched messages. Thread-safe.
 *
 * <p>A failed message stays at the head of its key's queue, and is retried after pauses. The key's later messages wait behind it.
 * That blocks no thread, and uses up no delivery attempt.
 *
 * <p>Once its time is up, the key behaves as it does with the plain client: each message is tried once, and a failed one is nacked
 * at once. A delayed nack would let the server send the key's next message first. If all fail, the server restores their order.
 * Where nacks cost no attempt, the whole queue first goes back once without being tried.
 */
final class KeyOrder {
    static final Duration RETRY_TIME = Duration.ofSeconds(3);

    /** Limits the time for slow failures. In an outage, it is the time for each attempt that the message has had. */
    static final Duration LONG_RETRY_TIME = Duration.ofSeconds(30);

    /** A recovery during the next message's call would reorder the key, so slow calls get time for this many tries. */
    private static final int TRIES = 10;

    /** Keeps the time far below the hour after which the client gives a message up. */
    private static final int MOST_ATTEMPTS = 10;

    private static final long FIRST_PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final String SEQUENTIAL = "com.google.cloud.pubsub.v1.SequentialExecutorService";

    /** What becomes of a failed message. */
    enum Verdict {
        /** This class has it, or has nacked it with its queue. */
        TAKEN,
        NACK,
        /** It has no place to keep. */
        UNORDERED
    }

    /** The failures of a key's first message. */
    private static final class Retry {
        final String id;
        final long sinceNs;
        final boolean returned;
        long fastestNs = Long.MAX_VALUE;
        boolean isLast;

        Retry(String id, long sinceNs, boolean returned) {
            this.id = id;
            this.sinceNs = sinceNs;
            this.returned = returned;
        }
    }

    private final LeaseRuntime runtime;
    private final BooleanSupplier outage;
    private final BiPredicate<KeyOrder, String> resume;
    private final ReturnedMessages returned;

    /** The waiting messages of each key, by their ids. A key's new messages wait as long as it has a queue, even an empty one. */
    private final Map<String, SequencedMap<String, BasicAcknowledgeablePubsubMessage>> queues = new HashMap<>();

    private final Map<String, Retry> retries = new HashMap<>();

    /** The keys of which the stop has nacked a failed message. */
    private final Set<String> abandoned = new HashSet<>();

    private volatile @Nullable Boolean ordered;
    private boolean closed;
    private int waiting;

    /**
     * Creates an order without waiting messages.
     *
     * @param outage whether different messages fail, and none succeeds
     * @param resume lets another thread {@link #poll} the key. It doesn't block, and returns false if there is no thread
     */
    KeyOrder(LeaseRuntime runtime, BooleanSupplier outage, BiPredicate<KeyOrder, String> resume) {
        this.runtime = runtime;
        this.outage = outage;
        this.resume = resume;
        this.returned = new ReturnedMessages(runtime::nowNs);
    }

    /** To be called in the client's callback. A message has its key on an unordered subscription too, so only the caller shows it. */
    void received(PubsubMessage message) {
        if (ordered == null && !message.getOrderingKey().isEmpty()) {
            ordered = StackWalker.getInstance()
                    .walk(frames ->
                            frames.anyMatch(frame -> frame.getClassName().startsWith(SEQUENTIAL)));
        }
    }

    boolean isOrdered() {
        return Boolean.TRUE.equals(ordered);
    }

    private boolean appliesTo(PubsubMessage message) {
        return isOrdered() && !message.getOrderingKey().isEmpty();
    }

    /** Queues or nacks the message if an earlier one of its key has to come first, and then returns true. */
    boolean enqueue(BasicAcknowledgeablePubsubMessage delivery) {
        if (!appliesTo(delivery.getPubsubMessage())) {
            return false;
        }
        String key = delivery.getPubsubMessage().getOrderingKey();
        String id = delivery.getPubsubMessage().getMessageId();
        synchronized (this) {
            if (abandoned.contains(key) || returned.isEarly(key, id)) {
                Future<Void> unused = delivery.nack();
                return true;
            }
            var queue = queues.get(key);
            if (queue != null) {
                waiting += queue.containsKey(id) ? 0 : 1;
                queue.merge(id, delivery, RepeatedDelivery::of);
            }
            return queue != null;
        }
    }

    synchronized int waiting() {
        return waiting;
    }

    /**
     * Takes the key's next message. Null ends the key's queue. Otherwise the caller polls again, unless this class takes the message
     * back. Only a try that begins after the time is up can be the last, because an earlier one may have missed the recovery.
     */
    synchronized @Nullable BasicAcknowledgeablePubsubMessage poll(String key) {
        var queue = queues.get(key);
        if (queue == null || queue.isEmpty()) {
            pollAll(key);
            return null;
        }
        BasicAcknowledgeablePubsubMessage next = queue.pollFirstEntry().getValue();
        waiting--;
        Retry retry = retries.get(key);
        if (retry != null) {
            retry.isLast = runtime.nowNs() - retry.sinceNs >= timeNsFor(retry, next.getPubsubMessage());
        }
        return next;
    }

    /** A message that returns during an outage has let all later ones try. Further nacks would only use up their attempts. */
    private long timeNsFor(Retry retry, PubsubMessage message) {
        int attempt = Subscription.attemptOf(message);
        return retry.returned && attempt > 0 && outage.getAsBoolean()
                ? LONG_RETRY_TIME.toNanos() * Math.min(attempt, MOST_ATTEMPTS)
                : Math.clamp(TRIES * retry.fastestNs, RETRY_TIME.toNanos(), LONG_RETRY_TIME.toNanos());
    }

    /** Ends the key's queue, and leaves its order to the caller. */
    synchronized List<BasicAcknowledgeablePubsubMessage> pollAll(String key) {
        var queue = queues.remove(key);
        retries.remove(key);
        waiting -= queue == null ? 0 : queue.size();
        return queue == null ? List.of() : List.copyOf(queue.values());
    }

    void succeeded(PubsubMessage message) {
        if (appliesTo(message)) {
            synchronized (this) {
                retries.remove(message.getOrderingKey());
                returned.succeeded(message.getOrderingKey(), message.getMessageId());
            }
        }
    }

    /** @param tookNs how long the call lasted */
    synchronized Verdict failed(BasicAcknowledgeablePubsubMessage delivery, long tookNs) {
        PubsubMessage message = delivery.getPubsubMessage();
        String key = message.getOrderingKey();
        String id = message.getMessageId();
        if (!appliesTo(message) || returned.hasLostItsPlace(id)) {
            return Verdict.UNORDERED;
        }
        Retry retry = retries.remove(key);
        if (retry == null || !retry.id.equals(id)) {
            retry = new Retry(id, runtime.nowNs(), returned.takeBack(key, id));
        }
        if (closed) {
            abandoned.add(key);
            Future<Void> unused = delivery.nack();
            nackQueue(key);
        } else if (retry.isLast && !retry.returned && Subscription.attemptOf(message) == 0) {
            returned.expect(
                    key, id, queues.getOrDefault(key, new LinkedHashMap<>()).keySet());
            Future<Void> unused = delivery.nack();
            nackQueue(key);
        } else if (retry.isLast || returned.suspendsRetries(key)) {
            returned.failed(key, id);
            return Verdict.NACK;
        } else {
            retry.fastestNs = Math.min(retry.fastestNs, tookNs);
            retryLater(key, retry, delivery);
        }
        return Verdict.TAKEN;
    }

    private void retryLater(String key, Retry retry, BasicAcknowledgeablePubsubMessage delivery) {
        retries.put(key, retry);
        var queue = queues.computeIfAbsent(key, _ -> new LinkedHashMap<>());
        var again = queue.get(retry.id);
        waiting += again == null ? 1 : 0;
        queue.putFirst(retry.id, again == null ? delivery : RepeatedDelivery.of(delivery, again));
        resumeAfter(key, Math.clamp(runtime.nowNs() - retry.sinceNs, FIRST_PAUSE_NS, RETRY_TIME.toNanos()));
    }

    /** A nack only queues a request, so it doesn't block. */
    private void nackQueue(String key) {
        for (BasicAcknowledgeablePubsubMessage delivery : pollAll(key)) {
            Future<Void> unused = delivery.nack();
        }
    }

    /** Lets another thread poll the key now, or as soon as there is one. */
    void resume(String key) {
        if (hasQueue(key) && !resume.test(this, key)) {
            resumeAfter(key, LeaseRuntime.POLL_INTERVAL.toNanos());
        }
    }

    private synchronized boolean hasQueue(String key) {
        return queues.containsKey(key);
    }

    private void resumeAfter(String key, long delayNs) {
        Future<?> unused = runtime.timer().schedule(() -> resume(key), delayNs);
    }

    /** Ends the retries, and nacks the messages of their keys. The other queues go on, so the stop treats them as prefetched. */
    synchronized void close() {
        closed = true;
        Map.copyOf(retries).forEach((key, retry) -> {
            var queue = queues.get(key);
            if (queue != null && queue.containsKey(retry.id)) {
                abandoned.add(key);
                nackQueue(key);
            }
        });
    }
}
