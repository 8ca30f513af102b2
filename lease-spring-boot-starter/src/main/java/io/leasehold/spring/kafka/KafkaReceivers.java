package io.leasehold.spring.kafka;

import io.leasehold.spring.internal.container.BrokerReceivers;
import io.leasehold.spring.internal.listener.Delivery;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.springframework.context.ApplicationContext;
import org.springframework.kafka.listener.AbstractMessageListenerContainer;
import org.springframework.kafka.listener.ContainerProperties;

/** The instances share the records of a consumer group. With assigned partitions, each instance reads all of them. */
final class KafkaReceivers extends BrokerReceivers {

    KafkaReceivers(ApplicationContext context) {
        super(context, "leaseKafkaListeners", "org.springframework.kafka.listener.");
    }

    @Override
    public Delivery deliveryOf(Object container) {
        if (!(container instanceof AbstractMessageListenerContainer<?, ?> known)) {
            return Delivery.UNKNOWN;
        }
        ContainerProperties properties = known.getContainerProperties();
        if (properties.getTopicPartitions() != null) {
            return Delivery.OWN_COPY;
        }
        String overridden = properties.getKafkaConsumerProperties().getProperty(ConsumerConfig.GROUP_ID_CONFIG);
        return byName(overridden != null && properties.getGroupId() == null ? overridden : known.getGroupId());
    }
}
