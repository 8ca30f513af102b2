package io.leasehold.spring.rabbit;

import io.leasehold.spring.internal.container.BrokerReceivers;
import io.leasehold.spring.internal.listener.Delivery;
import io.leasehold.spring.internal.setup.PrivateFields;
import java.util.stream.Stream;
import org.springframework.amqp.ImmediateRequeueAmqpException;
import org.springframework.amqp.rabbit.listener.AbstractMessageListenerContainer;
import org.springframework.context.ApplicationContext;

/** The instances share a queue, unless it is exclusive, auto-delete, a stream, or named for one instance. */
final class RabbitReceivers extends BrokerReceivers {
    private static final String AMQP_1_0 = "org.springframework.amqp.rabbitmq.client.listener.";

    private final RabbitQueues queues;

    RabbitReceivers(ApplicationContext context, RabbitQueues queues) {
        super(context, "leaseRabbitListeners", "org.springframework.amqp.rabbit.listener.", AMQP_1_0);
        this.queues = queues;
    }

    @Override
    public Delivery deliveryOf(Object container) {
        String[] names = container instanceof AbstractMessageListenerContainer known
                ? known.getQueueNames()
                : PrivateFields.read(container, "queues") instanceof String[] ofAmqp10 ? ofAmqp10 : new String[0];
        return Delivery.ofAll(Stream.of(names).map(this::ofQueue));
    }

    private Delivery ofQueue(String name) {
        return queues.isTemporary(name) || queues.isStream(name) ? Delivery.OWN_COPY : byName(name);
    }

    /** Requeues the message even if the container discards or dead-letters failures. */
    @Override
    public void markForRedelivery(RuntimeException refusal) {
        if (refusal.getCause() == null) {
            refusal.initCause(new ImmediateRequeueAmqpException("The message is left to the leader"));
        }
    }
}
