package io.leasehold.spring.rabbit;

import com.rabbitmq.client.Channel;
import io.leasehold.NotHolderException;
import java.util.List;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.amqp.ImmediateRequeueAmqpException;
import org.springframework.amqp.core.Message;
import org.springframework.amqp.rabbit.listener.AbstractMessageListenerContainer;

/**
 * Refuses the retries of a message that has gone back to its queue with its closed channel. A normal return would spare the
 * recoverer, but the application's interceptors would take it for a success.
 */
record ReturnedMessages(String listener, AbstractMessageListenerContainer container, RabbitQueues queues)
        implements MethodInterceptor {
    private static final Logger LOG = LoggerFactory.getLogger(RabbitContainer.class);

    @Override
    public @Nullable Object invoke(MethodInvocation call) throws Throwable {
        if (call.getMethod().getName().startsWith("onMessage")
                && call.getArguments().length == 2
                && call.getArguments()[1] instanceof Channel channel
                && !container.isActive()
                && !channel.isOpen()
                && isRequeued(call.getArguments()[0])) {
            throw new ImmediateRequeueAmqpException(
                    new NotHolderException("Listener " + listener + " has returned this message to its queue"));
        }
        return call.proceed();
    }

    /** The retry has the only copy of a message that is already acknowledged, or whose queue is deleted. */
    private boolean isRequeued(@Nullable Object data) {
        return switch (container.getAcknowledgeMode()) {
            case AUTO ->
                (data instanceof List<?> batch ? batch.stream() : Stream.ofNullable(data))
                        .map(each -> ((Message) each).getMessageProperties().getConsumerQueue())
                        .distinct()
                        .allMatch(queue -> queue != null && queues.keepsMessages(queue, container));
            case MANUAL -> {
                LOG.warn(
                        "Listener {} is handling a message on a closed channel, probably a retry during a hand-over."
                                + " Unless the listener has already acknowledged it, the next leader gets it too",
                        listener);
                yield false;
            }
            case NONE -> false;
        };
    }
}
