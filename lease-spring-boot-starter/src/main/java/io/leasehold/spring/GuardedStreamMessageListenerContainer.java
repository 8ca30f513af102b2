package io.leasehold.spring;

import org.springframework.data.redis.connection.stream.Record;
import org.springframework.data.redis.stream.StreamMessageListenerContainer;

/**
 * A Redis Streams container that checks the lease before each message, if {@code lease.listeners} names it.
 *
 * @param <K> the type of the stream's key
 * @param <V> the type of its records
 * @deprecated Use {@link io.leasehold.spring.redis.GuardedStreamMessageListenerContainer}.
 */
@Deprecated
public final class GuardedStreamMessageListenerContainer<K, V extends Record<K, ?>>
        extends io.leasehold.spring.redis.GuardedStreamMessageListenerContainer<K, V> {
    private GuardedStreamMessageListenerContainer(StreamMessageListenerContainer<K, V> container) {
        super(container);
    }

    /**
     * Wraps a container.
     *
     * @param <K> the type of the stream's key
     * @param <V> the type of its records
     * @param container a container without subscriptions
     * @return the container to declare as a bean and to subscribe with
     */
    public static <K, V extends Record<K, ?>> GuardedStreamMessageListenerContainer<K, V> of(
            StreamMessageListenerContainer<K, V> container) {
        return new GuardedStreamMessageListenerContainer<>(container);
    }
}
