package io.leasehold.spring.pubsub;

import com.google.cloud.spring.pubsub.support.BasicAcknowledgeablePubsubMessage;
import com.google.pubsub.v1.PubsubMessage;
import io.leasehold.internal.Workers;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Future;

/**
 * Collects messages, and passes them to one call at a time in the order of their arrival. The waiting messages count towards
 * the client's prefetch limit. Thread-safe.
 *
 * <p>The parts of a failed batch are retried before the next batch. A redelivered message joins a batch like any other, because it
 * may have recovered, or may succeed only with another message.
 *
 * <p>The calls run on a worker. On a thread of Google's client, a call would hold up the later messages of its ordering key, and
 * other subscriptions.
 */
final class BatchQueue {
    /** Handles the messages of a queue. */
    interface Listener {
        /** False if the message is to be nacked because of a stop. Doesn't block. */
        boolean accepts(BasicAcknowledgeablePubsubMessage delivery);

        /** False if the messages of all pending parts are to be retried one by one. Doesn't block. */
        boolean retriesInParts();

        /** Whether the message could be lost if a stop spent its time waiting for a part. Doesn't block. */
        boolean isAtRisk(BasicAcknowledgeablePubsubMessage delivery);

        /** Handles the message, and replies to it. */
        void handleAlone(BasicAcknowledgeablePubsubMessage delivery);

        /** Returns the messages that it hasn't acknowledged, in parts that are smaller than the batch. */
        List<List<BasicAcknowledgeablePubsubMessage>> handleTogether(List<BasicAcknowledgeablePubsubMessage> batch);
    }

    private final int maxSize;
    private final Listener listener;
    private final LeaseRuntime runtime;
    private final Map<Object, BasicAcknowledgeablePubsubMessage> waiting = new LinkedHashMap<>();

    /** The messages that the last batch has left. */
    private final Deque<Queue<BasicAcknowledgeablePubsubMessage>> parts = new ArrayDeque<>();

    /** Keys of {@link #waiting}. A search of a long queue before each part could take longer than the part's call. */
    private final Queue<Object> keysAtRisk = new ArrayDeque<>();

    private boolean hasWorker;

    BatchQueue(int maxSize, Listener listener, LeaseRuntime runtime) {
        this.maxSize = maxSize;
        this.listener = listener;
        this.runtime = runtime;
    }

    void add(BasicAcknowledgeablePubsubMessage delivery) {
        synchronized (this) {
            if (nackUnlessAccepted(delivery)) {
                return;
            }
            Object key = keyOf(delivery.getPubsubMessage());
            waiting.merge(key, delivery, RepeatedDelivery::of);
            if (listener.isAtRisk(delivery)) {
                keysAtRisk.add(key);
            }
            if (hasWorker) {
                return;
            }
            hasWorker = true;
        }
        Runnable work = () -> Workers.repeat(this::callNext);
        if (!runtime.tryRun(work)) {
            work.run();
        }
    }

    /** Equal for the deliveries of one message. The messages in an application's tests can have one id, or none. */
    private static Object keyOf(PubsubMessage message) {
        return message.getMessageId().isEmpty() ? new Object() : List.of(message.getMessageId(), message.getData());
    }

    /** Nacks the messages that a stop won't handle, so that a hanging call can't keep them from the next leader. */
    synchronized void nackUnaccepted() {
        parts.forEach(part -> part.removeIf(this::nackUnlessAccepted));
        waiting.values().removeIf(this::nackUnlessAccepted);
    }

    /** Whether a message that is waiting for a batch was at risk when it arrived. */
    synchronized boolean hasMessageAtRisk() {
        return !keysAtRisk.isEmpty();
    }

    /** Returns false if no message was left. */
    private boolean callNext() {
        List<BasicAcknowledgeablePubsubMessage> batch = takeNext();
        // As in a thread pool, an interrupt of one call must not fail the next.
        Thread.interrupted();
        if (batch.size() == 1) {
            listener.handleAlone(batch.get(0));
        } else if (!batch.isEmpty()) {
            List<List<BasicAcknowledgeablePubsubMessage>> remaining = oneByOne(batch);
            try {
                remaining = listener.handleTogether(batch);
            } finally {
                addToFront(remaining);
            }
        }
        return !batch.isEmpty();
    }

    static List<List<BasicAcknowledgeablePubsubMessage>> oneByOne(List<BasicAcknowledgeablePubsubMessage> deliveries) {
        return deliveries.stream().map(List::of).toList();
    }

    private synchronized void addToFront(List<List<BasicAcknowledgeablePubsubMessage>> remaining) {
        remaining.reversed().forEach(part -> parts.addFirst(new ArrayDeque<>(part)));
    }

    private synchronized List<BasicAcknowledgeablePubsubMessage> takeNext() {
        List<BasicAcknowledgeablePubsubMessage> next = List.of();
        while (next.isEmpty() && !parts.isEmpty()) {
            next = take(parts.getFirst(), listener.retriesInParts() ? maxSize : 1);
            if (parts.getFirst().isEmpty()) {
                parts.removeFirst();
            }
        }
        if (next.isEmpty()) {
            next = take(waiting.values(), maxSize);
        }
        while (!keysAtRisk.isEmpty() && !waiting.containsKey(keysAtRisk.element())) {
            keysAtRisk.remove();
        }
        hasWorker = !next.isEmpty();
        return next;
    }

    private List<BasicAcknowledgeablePubsubMessage> take(
            Collection<BasicAcknowledgeablePubsubMessage> from, int limit) {
        List<BasicAcknowledgeablePubsubMessage> taken = new ArrayList<>(Math.min(limit, from.size()));
        Iterator<BasicAcknowledgeablePubsubMessage> queued = from.iterator();
        while (taken.size() < limit && queued.hasNext()) {
            BasicAcknowledgeablePubsubMessage delivery = queued.next();
            queued.remove();
            if (!nackUnlessAccepted(delivery)) {
                taken.add(delivery);
            }
        }
        return taken;
    }

    /** Returns true if it has nacked the message. A nack only queues a request, so it doesn't block. */
    private boolean nackUnlessAccepted(BasicAcknowledgeablePubsubMessage delivery) {
        if (listener.accepts(delivery)) {
            return false;
        }
        Future<Void> unused = delivery.nack();
        return true;
    }
}
