package io.leasehold.spring.rabbit;

import io.leasehold.LeaderLease;
import io.leasehold.spring.internal.listener.StoredLimit;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import io.leasehold.spring.internal.setup.PrivateFields;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.amqp.core.AcknowledgeMode;
import org.springframework.amqp.core.Message;
import org.springframework.amqp.core.MessagePostProcessor;
import org.springframework.amqp.rabbit.listener.AbstractMessageListenerContainer;

/**
 * Keeps hand-overs from taking messages to the delivery limit of a quorum queue. Each stop returns the prefetched messages, and the
 * queue counts that. Once they are close to the default limit, the next leaders prefetch one message, and so return none. Thread-safe.
 *
 * <p>A consumer's prefetch is fixed when it starts, and a restart would interrupt its message. The limit therefore lasts for a term.
 * It can't be higher than one, because the queue puts a returned message behind those that were returned earlier.
 */
final class RabbitPrefetch implements MessagePostProcessor {
    /** RabbitMQ 4's default. No client can read a queue's own limit. */
    private static final int DELIVERY_LIMIT = 20;

    /** Leaves room for the stop of this term, and for crashes. */
    private static final int MANY_RETURNS = 15;

    private final AbstractMessageListenerContainer container;
    private final StoredLimit stored;

    /** By consumer tag, whether the consumer began with a message close to the limit, and has had no new message since. */
    private final Map<String, Boolean> atRisk = new ConcurrentHashMap<>();

    /** Null unless the prefetch is lowered. */
    private @Nullable Integer ownPrefetch;

    /** The caller has to add it to the container's processors. */
    RabbitPrefetch(
            AbstractMessageListenerContainer container,
            String listener,
            Supplier<LeaderLease> lease,
            LeaseRuntime runtime) {
        this.container = container;
        this.stored = new StoredLimit("rabbitmq/" + listener, OptionalLong.empty(), lease, runtime);
    }

    /** A listener that acknowledges messages itself keeps its prefetch, because it may collect several first. */
    synchronized void beforeStart() {
        atRisk.clear();
        if (ownPrefetch != null) {
            container.setPrefetchCount(ownPrefetch);
            ownPrefetch = null;
        }
        if (stored.load().isPresent()
                && container.getAcknowledgeMode() == AcknowledgeMode.AUTO
                && PrivateFields.read(container, "prefetchCount") instanceof Integer own) {
            ownPrefetch = own;
            container.setPrefetchCount(1);
        }
    }

    synchronized boolean isLowered() {
        return ownPrefetch != null;
    }

    /** The queue sends the returned messages first, so a new one shows that none are left. */
    @Override
    public Message postProcessMessage(Message message) {
        String consumer = String.valueOf(message.getMessageProperties().getConsumerTag());
        long returns = returnsOf(message);
        if (!atRisk.containsKey(consumer) || (returns == 0 && stored.get().isPresent())) {
            update(consumer, returns);
        }
        return message;
    }

    private synchronized void update(String consumer, long returns) {
        // A higher count shows that the queue has another limit, or none.
        atRisk.put(consumer, returns >= MANY_RETURNS && returns <= DELIVERY_LIMIT);
        if (atRisk.containsValue(true)) {
            stored.set(1);
        } else if (returns == 0) {
            stored.remove();
        }
    }

    /** Only a quorum queue counts them. */
    static long returnsOf(Message message) {
        return message.getMessageProperties().getHeaders().get("x-delivery-count") instanceof Number returns
                ? returns.longValue()
                : 0;
    }
}
