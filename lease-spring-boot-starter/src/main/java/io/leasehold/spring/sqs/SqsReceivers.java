package io.leasehold.spring.sqs;

import io.awspring.cloud.sqs.listener.AbstractMessageListenerContainer;
import io.leasehold.spring.internal.container.BrokerReceivers;
import io.leasehold.spring.internal.listener.Delivery;
import org.springframework.context.ApplicationContext;

/** The instances share a queue, unless it is named for one instance. */
final class SqsReceivers extends BrokerReceivers {

    SqsReceivers(ApplicationContext context) {
        super(context, "leaseSqsListeners", "io.awspring.cloud.sqs.listener.");
    }

    @Override
    public Delivery deliveryOf(Object container) {
        return container instanceof AbstractMessageListenerContainer<?, ?, ?> known
                // An ARN has the account's number before the name.
                ? Delivery.ofAll(known.getQueueNames().stream().map(queue -> byName(queue.replace(':', '/'))))
                : Delivery.UNKNOWN;
    }
}
