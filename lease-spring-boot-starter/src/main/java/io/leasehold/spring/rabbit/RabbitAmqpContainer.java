package io.leasehold.spring.rabbit;

import io.leasehold.NotHolderException;
import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.internal.listener.ListenerOwner;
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
 * A container of RabbitMQ's AMQP 1.0 client, with the guard in front of its listener and its interceptors. A stop
 * returns the prefetched messages to the queue.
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

    /** Asks the target, because the container's interceptors see every call of its proxy. */
    @Override
    public boolean repliesLater() {
        return listeners()
                .map(listener -> Objects.requireNonNullElse(AopProxyUtils.getSingletonTarget(listener), listener))
                .anyMatch(target -> target instanceof MessageListener listener && listener.isAsyncReplies());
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
        guardListeners();
    }

    @Override
    public void guardListeners() {
        Object listener = container.getMessageListener();
        if (listener == null || isGuarded(listener)) {
            return;
        }
        if (listener instanceof Advised proxy && !proxy.isFrozen()) {
            // Changes the existing proxy, because setting a listener would add the interceptors a second time.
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

    /** Returns false as soon as a stop has begun. The container itself counts as running until the stop has ended. */
    @Override
    protected boolean isRunning() {
        return !stopping && container.isRunning();
    }

    /** Uses the container's stop callback, because the container ignores a start until then. */
    @Override
    protected void stop(Runnable whenStopped) {
        stopping = true;
        container.stop(() -> {
            stopping = false;
            whenStopped.run();
        });
    }
}
