package io.leasehold.spring.jms;

import io.leasehold.spring.internal.container.BrokerReceivers;
import io.leasehold.spring.internal.listener.Delivery;
import jakarta.jms.Destination;
import jakarta.jms.TemporaryQueue;
import jakarta.jms.Topic;
import org.springframework.context.ApplicationContext;
import org.springframework.jms.listener.AbstractMessageListenerContainer;

/** The instances share a queue, and a shared subscription of a topic. */
final class JmsReceivers extends BrokerReceivers {

    JmsReceivers(ApplicationContext context) {
        super(context, "leaseJmsListeners", "org.springframework.jms.listener.");
    }

    @Override
    public Delivery deliveryOf(Object container) {
        if (!(container instanceof AbstractMessageListenerContainer known)) {
            return Delivery.UNKNOWN;
        }
        Destination destination = known.getDestination();
        String name = destination == null ? String.valueOf(known.getDestinationName()) : destination.toString();
        if (known.isPubSubDomain() || destination instanceof Topic || name.startsWith("topic://")) {
            return known.isSubscriptionShared() ? byName(known.getSubscriptionName()) : Delivery.OWN_COPY;
        }
        return destination instanceof TemporaryQueue ? Delivery.OWN_COPY : byName(name);
    }
}
