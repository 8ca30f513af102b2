package io.leasehold.spring.rabbit;

import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.springframework.amqp.ImmediateRequeueAmqpException;
import org.springframework.amqp.core.Message;
import org.springframework.amqp.core.MessagePostProcessor;
import org.springframework.core.Ordered;
import org.springframework.core.PriorityOrdered;

/**
 * Notices when a container holds messages that a quorum queue is about to drop, because it counts each closed channel. Since RabbitMQ
 * 4.3, a nack saves them. Thread-safe.
 *
 * <p>It is the last resort, because the consumer has to be cancelled before the nack. That reorders the messages of a
 * fast consumer, and makes the stop slower.
 */
final class LastDeliveries implements MessagePostProcessor, PriorityOrdered {
    /** RabbitMQ's default. A client can't read a queue's own limit. */
    private static final long DELIVERY_LIMIT = 20;

    private volatile boolean seen;
    private volatile @Nullable Consumer<Message> beforeRefusal;

    @Override
    public Message postProcessMessage(Message message) {
        Consumer<Message> action = beforeRefusal;
        if (action != null) {
            action.accept(message);
            throw new ImmediateRequeueAmqpException("The listener is being stopped");
        }
        Map<String, ?> headers = message.getMessageProperties().getHeaders();
        // Older servers don't set this header. The queue sends returned messages first, so a new one follows the last.
        if (!headers.containsKey("x-acquired-count")) {
            seen = false;
        } else if (headers.get("x-delivery-count") instanceof Number returns && isAtTheLimit(returns.longValue())) {
            seen = true;
        }
        return message;
    }

    /**
     * The first message of a term can be one return behind the others, because the last stop may have nacked only that one.
     * A count above the limit shows that the queue has a higher one.
     */
    private static boolean isAtTheLimit(long returns) {
        return returns == DELIVERY_LIMIT - 1 || returns == DELIVERY_LIMIT;
    }

    boolean seen() {
        return seen;
    }

    /** Until {@link #reset()}, each message is refused after the action has run on its consumer's thread. */
    void refuseAfter(Consumer<Message> action) {
        beforeRefusal = action;
    }

    void reset() {
        beforeRefusal = null;
        seen = false;
    }

    @Override
    public int getOrder() {
        return Ordered.HIGHEST_PRECEDENCE + 1;
    }
}
