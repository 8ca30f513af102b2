package io.leasehold.spring.rabbit;

import io.leasehold.spring.internal.container.BrokerReceivers;
import io.leasehold.spring.internal.listener.Delivery;
import java.util.stream.Stream;
import org.springframework.amqp.ImmediateRequeueAmqpException;
import org.springframework.amqp.core.Declarables;
import org.springframework.amqp.core.Queue;
import org.springframework.amqp.rabbit.listener.AbstractMessageListenerContainer;
import org.springframework.context.ApplicationContext;

/** The instances share a queue, unless it is exclusive, auto-delete, a stream, or named for one instance. */
final class RabbitReceivers extends BrokerReceivers {
    private final ApplicationContext context;

    RabbitReceivers(ApplicationContext context) {
        super(context, "leaseRabbitListeners", "org.springframework.amqp.rabbit.listener.");
        this.context = context;
    }

    @Override
    public Delivery deliveryOf(Object container) {
        return container instanceof AbstractMessageListenerContainer known
                ? Delivery.ofAll(Stream.of(known.getQueueNames()).map(this::ofQueue))
                : Delivery.UNKNOWN;
    }

    private Delivery ofQueue(String name) {
        boolean isCopy = declaredQueues()
                .filter(queue -> queue.getName().equals(name))
                .anyMatch(queue -> queue.isExclusive()
                        || queue.isAutoDelete()
                        || "stream".equals(queue.getArguments().get("x-queue-type")));
        return isCopy ? Delivery.OWN_COPY : byName(name);
    }

    private Stream<Queue> declaredQueues() {
        return Stream.concat(
                context.getBeansOfType(Queue.class, false, false).values().stream(),
                context.getBeansOfType(Declarables.class, false, false).values().stream()
                        .flatMap(declared -> declared.getDeclarablesByType(Queue.class).stream()));
    }

    /** Requeues the message even if the container discards or dead-letters failures. */
    @Override
    public void markForRedelivery(RuntimeException refusal) {
        if (refusal.getCause() == null) {
            refusal.initCause(new ImmediateRequeueAmqpException("The message is left to the leader"));
        }
    }
}
