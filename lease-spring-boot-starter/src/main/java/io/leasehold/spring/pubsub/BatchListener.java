package io.leasehold.spring.pubsub;

import com.google.cloud.spring.pubsub.support.BasicAcknowledgeablePubsubMessage;
import com.google.cloud.spring.pubsub.support.converter.PubSubMessageConversionException;
import com.google.pubsub.v1.PubsubMessage;
import io.leasehold.NotHolderException;
import io.leasehold.internal.term.Terms;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import io.leasehold.spring.pubsub.internal.Subscription;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Future;
import org.springframework.util.function.ThrowingConsumer;

/**
 * A listener whose handler takes a list. Thread-safe.
 *
 * <p>A failure nacks a message only once it has been tried alone, under the superclass's rules. Each retry reads its messages
 * again, because the handler may have changed the payload, as JPA does when it assigns an id.
 */
final class BatchListener<T> extends PubSubListener implements BatchQueue.Listener {
    private final Payloads<T> payloads;
    private final ThrowingConsumer<? super List<T>> handler;
    private final LeaseRuntime runtime;
    private final int maxSize;
    private final BatchQueue queue;
    private final BatchSplitter splitter;

    /** Whether the latest failed batch or part had bad data, and a stop could afford its parts. */
    private volatile boolean maySplit;

    BatchListener(
            Owner owner,
            Payloads<T> payloads,
            int maxSize,
            BatchSplitter splitter,
            ThrowingConsumer<? super List<T>> handler) {
        super(
                owner,
                payloads,
                message -> handler.acceptWithException(new ArrayList<>(List.of(payloads.read(message)))));
        this.payloads = payloads;
        this.handler = handler;
        this.runtime = LeaseRuntime.of(owner.context());
        this.maxSize = maxSize;
        this.queue = new BatchQueue(maxSize, this, runtime);
        this.splitter = splitter;
    }

    @Override
    int batchSize() {
        return maxSize;
    }

    @Override
    void dispatch(BasicAcknowledgeablePubsubMessage delivery) {
        queue.add(delivery);
    }

    @Override
    synchronized void unsubscribe() {
        super.unsubscribe();
        queue.nackUnaccepted();
    }

    /** Redelivered messages wait for the running call, but not beyond the term. */
    @Override
    protected void stop(Runnable whenStopped) {
        lease().current().ifPresent(term -> {
            Future<Void> unused = Terms.of(term).whenEnded().thenRun(() -> runtime.tryRun(queue::nackUnaccepted));
        });
        super.stop(whenStopped);
    }

    @Override
    void failedAlone(String id, Throwable failure) {
        super.failedAlone(id, failure);
        splitter.failedAlone(id, failure);
    }

    /** A part can fail again. In an outage, that can cost another timeout, and a stop could run out of time. */
    @Override
    public boolean retriesInParts() {
        return maySplit && isSubscribed() && !queue.hasMessageAtRisk();
    }

    /** Every bad message reaches its last attempt, so counting the remembered ones would prevent most splits. */
    @Override
    public boolean isAtRisk(BasicAcknowledgeablePubsubMessage delivery) {
        return followsLease()
                && Subscription.mayBeLastAttempt(delivery.getPubsubMessage())
                && !splitter.isRemembered(delivery);
    }

    @Override
    public List<List<BasicAcknowledgeablePubsubMessage>> handleTogether(List<BasicAcknowledgeablePubsubMessage> all) {
        List<BasicAcknowledgeablePubsubMessage> batch = new ArrayList<>(all.size());
        Set<String> ahead = new HashSet<>();
        for (BasicAcknowledgeablePubsubMessage delivery : all) {
            if (!keptBehind(delivery, ahead)) {
                ahead.add(delivery.getPubsubMessage().getMessageId());
                batch.add(delivery);
            }
        }
        try {
            return batch.size() <= 1 ? BatchQueue.oneByOne(batch) : handleGuarded(batch);
        } catch (NotHolderException refused) {
            // The guard has logged and counted it. The stop treats the messages as prefetched.
            return BatchQueue.oneByOne(batch);
        }
    }

    private List<List<BasicAcknowledgeablePubsubMessage>> handleGuarded(List<BasicAcknowledgeablePubsubMessage> batch) {
        long begunNs = runtime.nowNs();
        enter();
        try {
            return BatchQueue.oneByOne(handleReadable(batch));
        } catch (Throwable failure) {
            PubsubMessage first = batch.get(0).getPubsubMessage();
            Duration took = Duration.ofNanos(runtime.nowNs() - begunNs);
            boolean badData = splitter.isBadData(failure);
            maySplit = badData && stopCanWaitFor(took, first) && batch.stream().noneMatch(this::isAtRisk);
            refuseIfTermEnded(failure);
            if (retriesInParts()) {
                log().addSplitBatch(first.getMessageId(), batch.size(), failure);
                return splitter.split(batch);
            }
            if (badData && isSubscribed()) {
                log().addUnsplitBatch(first.getMessageId(), batch.size(), failure);
            } else {
                log().addBatch(first.getMessageId(), batch.size(), failure);
            }
            return BatchQueue.oneByOne(batch);
        } finally {
            leave();
        }
    }

    /** Returns the unreadable messages. */
    private List<BasicAcknowledgeablePubsubMessage> handleReadable(List<BasicAcknowledgeablePubsubMessage> batch)
            throws Exception {
        List<T> values = new ArrayList<>(batch.size());
        List<BasicAcknowledgeablePubsubMessage> readable = new ArrayList<>(batch.size());
        List<BasicAcknowledgeablePubsubMessage> unreadable = new ArrayList<>();
        for (BasicAcknowledgeablePubsubMessage delivery : batch) {
            try {
                values.add(payloads.read(delivery.getPubsubMessage()));
                readable.add(delivery);
            } catch (PubSubMessageConversionException e) {
                unreadable.add(delivery);
            }
        }
        if (!readable.isEmpty()) {
            // The messages belong to different traces, so the call continues none of them.
            callHandler(readable.size(), Map.of(), () -> handler.acceptWithException(values));
        }
        for (BasicAcknowledgeablePubsubMessage delivery : readable) {
            order().settled(delivery.getPubsubMessage(), true);
            Future<Void> unused = delivery.ack();
        }
        return unreadable;
    }
}
