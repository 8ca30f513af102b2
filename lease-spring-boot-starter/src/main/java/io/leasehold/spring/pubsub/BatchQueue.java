package io.leasehold.spring.pubsub;

import com.google.cloud.spring.pubsub.support.BasicAcknowledgeablePubsubMessage;
import com.google.pubsub.v1.PubsubMessage;
import io.leasehold.internal.Workers;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * Collects messages, and passes them to one call at a time in the order of their arrival. The waiting messages count towards
 * the client's prefetch limit. Thread-safe.
 *
 * <p>The messages of a failed batch are retried one by one. Larger retries could fail again, and each failure can cost a timeout. A
 * redelivered message joins a batch like any other, because it may have recovered, or may succeed only with another message.
 *
 * <p>The calls run on a worker. On a thread of Google's client, a call would hold up the later messages of its ordering key, and
 * other subscriptions.
 */
final class BatchQueue {
    private final int maxSize;
    private final Predicate<BasicAcknowledgeablePubsubMessage> accepts;
    private final Consumer<BasicAcknowledgeablePubsubMessage> handleAlone;
    private final UnaryOperator<List<BasicAcknowledgeablePubsubMessage>> handleTogether;
    private final LeaseRuntime runtime;
    private final Map<Object, BasicAcknowledgeablePubsubMessage> waiting = new LinkedHashMap<>();

    /** The messages that the last batch has left. Each is tried alone before the next batch. */
    private final Queue<BasicAcknowledgeablePubsubMessage> singles = new ArrayDeque<>();

    private boolean hasWorker;

    /**
     * Creates an empty queue.
     *
     * @param accepts false if the message is to be nacked because of a stop. Doesn't block
     * @param handleAlone handles the message, and replies to it
     * @param handleTogether returns the messages that it hasn't acknowledged
     */
    BatchQueue(
            int maxSize,
            Predicate<BasicAcknowledgeablePubsubMessage> accepts,
            Consumer<BasicAcknowledgeablePubsubMessage> handleAlone,
            UnaryOperator<List<BasicAcknowledgeablePubsubMessage>> handleTogether,
            LeaseRuntime runtime) {
        this.maxSize = maxSize;
        this.accepts = accepts;
        this.handleAlone = handleAlone;
        this.handleTogether = handleTogether;
        this.runtime = runtime;
    }

    void add(BasicAcknowledgeablePubsubMessage delivery) {
        synchronized (this) {
            if (nackUnlessAccepted(delivery)) {
                return;
            }
            waiting.merge(keyOf(delivery.getPubsubMessage()), delivery, RepeatedDelivery::of);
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
        singles.removeIf(this::nackUnlessAccepted);
        waiting.values().removeIf(this::nackUnlessAccepted);
    }

    /** Returns false if no message was left. */
    private boolean callNext() {
        List<BasicAcknowledgeablePubsubMessage> batch = takeNext();
        // As in a thread pool, an interrupt of one call must not fail the next.
        Thread.interrupted();
        if (batch.size() == 1) {
            handleAlone.accept(batch.get(0));
        } else if (!batch.isEmpty()) {
            List<BasicAcknowledgeablePubsubMessage> remaining = batch;
            try {
                remaining = handleTogether.apply(batch);
            } finally {
                addSingles(remaining);
            }
        }
        return !batch.isEmpty();
    }

    private synchronized void addSingles(List<BasicAcknowledgeablePubsubMessage> remaining) {
        singles.addAll(remaining);
    }

    private synchronized List<BasicAcknowledgeablePubsubMessage> takeNext() {
        List<BasicAcknowledgeablePubsubMessage> next = take(singles, 1);
        if (next.isEmpty()) {
            next = take(waiting.values(), maxSize);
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
        if (accepts.test(delivery)) {
            return false;
        }
        Future<Void> unused = delivery.nack();
        return true;
    }
}
