package io.leasehold.spring.redis;

import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.internal.container.BrokerReceivers;
import io.leasehold.spring.internal.container.ContainerAdapter;
import io.leasehold.spring.internal.listener.Delivery;
import io.leasehold.spring.internal.setup.PrivateFields;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;
import org.springframework.context.ApplicationContext;
import org.springframework.data.redis.connection.stream.Consumer;
import org.springframework.data.redis.stream.StreamMessageListenerContainer;

/** The instances share the entries of a consumer group. Without a group, each instance reads all of them. */
final class RedisStreamReceivers extends BrokerReceivers {

    RedisStreamReceivers(ApplicationContext context) {
        super(context, "leaseRedisListeners", "org.springframework.data.redis.stream.");
    }

    @Override
    public Delivery deliveryOf(Object container) {
        return Delivery.ofAll(subscriptionsOf(container)
                .map(subscription ->
                        PrivateFields.read(subscription, "task.pollState.consumer") instanceof Consumer consumer
                                ? byName(consumer.getGroup())
                                : Delivery.OWN_COPY));
    }

    @Override
    protected List<?> listenersOf(ListenerContainer container) {
        return container instanceof RedisStreamContainer guarded
                ? guarded.listeners().toList()
                : subscriptionsOf(ContainerAdapter.ACCESSOR.get(container).lifecycle())
                        .flatMap(subscription -> Stream.ofNullable(PrivateFields.read(subscription, "task.listener")))
                        .toList();
    }

    private static Stream<?> subscriptionsOf(Object container) {
        if (container instanceof GuardedStreamMessageListenerContainer<?, ?> guarded) {
            return guarded.subscriptions();
        }
        return container instanceof StreamMessageListenerContainer<?, ?>
                        && PrivateFields.read(container, "subscriptions") instanceof Collection<?> all
                ? Stream.of(all.toArray())
                : Stream.empty();
    }
}
