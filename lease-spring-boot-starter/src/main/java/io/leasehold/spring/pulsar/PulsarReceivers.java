package io.leasehold.spring.pulsar;

import io.leasehold.spring.internal.container.BrokerReceivers;
import io.leasehold.spring.internal.listener.Delivery;
import org.springframework.context.ApplicationContext;
import org.springframework.pulsar.listener.PulsarContainerProperties;
import org.springframework.pulsar.listener.PulsarMessageListenerContainer;

/** The instances share a subscription of any type, unless it is named for one instance. */
final class PulsarReceivers extends BrokerReceivers {

    PulsarReceivers(ApplicationContext context) {
        super(context, "leasePulsarListeners", "org.springframework.pulsar.listener.");
    }

    @Override
    public Delivery deliveryOf(Object container) {
        if (!(container instanceof PulsarMessageListenerContainer known)) {
            return Delivery.UNKNOWN;
        }
        PulsarContainerProperties properties = known.getContainerProperties();
        return byName(properties
                .getPulsarConsumerProperties()
                .getProperty("subscriptionName", properties.getSubscriptionName()));
    }
}
