package io.leasehold.spring.rabbit;

import io.leasehold.NotHolderException;
import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.internal.AsyncListeners;
import io.leasehold.spring.internal.ListenerOwner;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.amqp.ImmediateRequeueAmqpException;
import org.springframework.amqp.core.MessageListener;
import org.springframework.amqp.rabbitmq.client.listener.RabbitAmqpListenerContainer;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.context.SmartLifecycle;

/**
 * A container of RabbitMQ's client for AMQP 1.0, with the guard in front of its listener and its interceptors. When it is
 * stopped, the messages that it has fetched and not begun go back to the queue.
 */
final class RabbitAmqpContainer extends ListenerContainer implements ListenerOwner {
    private final RabbitAmqpListenerContainer container;
    private final ConsumerFailures failures;
    private volatile boolean stopping;

    private RabbitAmqpContainer(String name, RabbitAmqpListenerContainer container, ConsumerFailures failures) {
        super(name, container);
        this.container = container;
        this.failures = failures;
    }

    static ListenerContainer of(String name, SmartLifecycle container, ConsumerFailures failures) {
        return container instanceof RabbitAmqpListenerContainer known
                ? new RabbitAmqpContainer(name, known, failures)
                : new ListenerContainer(name, container);
    }

    @Override
    public Stream<?> listeners() {
        return Stream.ofNullable(container.getMessageListener());
    }

    @Override
    protected @Nullable String failure() {
        return failures.of(container);
    }

    @Override
    protected void start() {
        failures.forget(container);
        super.start();
    }

    @Override
    protected void holdBack() {
        container.setAutoStartup(false);
        Object listener = container.getMessageListener();
        if (listener == null || isGuarded(listener)) {
            return;
        }
        // Asks the target, because the container's interceptors see every call of its proxy.
        if (Objects.requireNonNullElse(AopProxyUtils.getSingletonTarget(listener), listener)
                        instanceof MessageListener target
                && target.isAsyncReplies()) {
            AsyncListeners.warn(name());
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
