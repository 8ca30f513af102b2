package io.leasehold.spring.rabbit;

import io.leasehold.spring.internal.container.BrokerReceivers;
import io.leasehold.spring.internal.listener.Delivery;
import io.leasehold.spring.internal.setup.PrivateFields;
import java.util.List;
import java.util.stream.Stream;
import org.springframework.amqp.ImmediateRequeueAmqpException;
import org.springframework.amqp.core.Queue;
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
        // The container's own queue objects needn't be beans.
        Object own = PrivateFields.read(container, "queues");
        Stream<Queue> all = own instanceof String[] ofAmqp10
                ? Stream.of(ofAmqp10).map(Queue::new)
                : container instanceof AbstractMessageListenerContainer && own instanceof List<?> list
                        ? list.stream().map(Queue.class::cast)
                        : Stream.empty();
        return Delivery.ofAll(all.map(this::ofQueue));
    }

    private Delivery ofQueue(Queue queue) {
        String name = queue.getActualName();
        return queue.isExclusive() || queue.isAutoDelete() || queues.isTemporary(name) || queues.isStream(name)
                ? Delivery.OWN_COPY
                : byName(name);
    }

    /** Requeues the message even if the container discards or dead-letters failures. */
    @Override
    public void markForRedelivery(RuntimeException refusal) {
        if (refusal.getCause() == null) {
            refusal.initCause(new ImmediateRequeueAmqpException("The message is left to the leader"));
        }
    }
}
