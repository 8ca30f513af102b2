package io.leasehold.spring.rabbit;

import io.leasehold.NotHolderException;
import io.leasehold.spring.ListenerContainer;
import org.jspecify.annotations.Nullable;
import org.springframework.amqp.ImmediateRequeueAmqpException;
import org.springframework.amqp.core.MessageListener;
import org.springframework.amqp.core.MessageListenerContainer;
import org.springframework.amqp.rabbitmq.client.listener.RabbitAmqpListenerContainer;
import org.springframework.aop.framework.Advised;

/**
 * A container of RabbitMQ's client for AMQP 1.0, with the guard in front of its listener and its interceptors. When it is
 * stopped, the messages that it has fetched and not begun go back to the queue.
 */
final class RabbitAmqpContainer extends ListenerContainer {
    private final RabbitAmqpListenerContainer container;
    private volatile boolean stopping;

    private RabbitAmqpContainer(String name, RabbitAmqpListenerContainer container) {
        super(name, container);
        this.container = container;
    }

    static ListenerContainer of(String name, MessageListenerContainer container) {
        return container instanceof RabbitAmqpListenerContainer known
                ? new RabbitAmqpContainer(name, known)
                : new ListenerContainer(name, container);
    }

    @Override
    protected void holdBack() {
        container.setAutoStartup(false);
        Object listener = container.getMessageListener();
        if (listener == null || isGuarded(listener)) {
            return;
        }
        if (listener instanceof Advised proxy && !proxy.isFrozen()) {
            // Given a listener, the container would put its interceptors around it a second time.
            proxy.addAdvice(0, guard());
        } else {
            container.setupMessageListener((MessageListener) guarded(listener));
        }
    }

    @Override
    protected void admit(@Nullable Object... arguments) {
        if (stopping) {
            throw new ImmediateRequeueAmqpException("Listener " + name() + " is being stopped");
        }
        try {
            enter();
        } catch (NotHolderException refused) {
            throw new ImmediateRequeueAmqpException(refused);
        }
    }

    /** False as soon as a stop has begun; the container's own answer changes only when it has ended. */
    @Override
    protected boolean isRunning() {
        return !stopping && container.isRunning();
    }

    /** By the container's own callback: a start before that does nothing. */
    @Override
    protected void stop(Runnable whenStopped) {
        stopping = true;
        container.stop(() -> {
            stopping = false;
            whenStopped.run();
        });
    }
}
