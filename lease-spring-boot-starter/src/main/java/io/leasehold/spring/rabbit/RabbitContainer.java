package io.leasehold.spring.rabbit;

import com.rabbitmq.client.Channel;
import io.leasehold.NotHolderException;
import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.internal.listener.ListenerOwner;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import io.leasehold.spring.internal.setup.SetupCheck;
import io.leasehold.spring.internal.setup.SetupProblems;
import java.lang.reflect.Modifier;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.amqp.ImmediateRequeueAmqpException;
import org.springframework.amqp.core.Message;
import org.springframework.amqp.core.MessageListener;
import org.springframework.amqp.core.MessagePostProcessor;
import org.springframework.amqp.rabbit.listener.AbstractMessageListenerContainer;
import org.springframework.amqp.rabbit.listener.SimpleMessageListenerContainer;
import org.springframework.amqp.rabbit.listener.adapter.AbstractAdaptableMessageListener;
import org.springframework.amqp.rabbit.listener.api.ChannelAwareMessageListener;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.AopConfigException;
import org.springframework.core.NativeDetector;
import org.springframework.core.Ordered;
import org.springframework.core.PriorityOrdered;

/**
 * A RabbitMQ container with the guard in front of its listener. A second check precedes its interceptors, because they
 * may retry, acknowledge or reject a message.
 *
 * <p>During a {@linkplain RabbitStop stop}, the second check returns the prefetched messages to the queue.
 */
final class RabbitContainer extends ListenerContainer implements ListenerOwner, SetupCheck {
    private static final Logger LOG = LoggerFactory.getLogger(RabbitContainer.class);

    private final AbstractMessageListenerContainer container;
    private final ConsumerFailures failures;
    private final RabbitConnections connections;
    private final RabbitStop stop;
    private final AtomicBoolean justStarted = new AtomicBoolean();
    private final AtomicBoolean warned = new AtomicBoolean();
    private boolean gated;

    RabbitContainer(
            String name,
            AbstractMessageListenerContainer container,
            ConsumerFailures failures,
            RabbitConnections connections,
            Duration phaseTimeout,
            LeaseRuntime runtime) {
        super(name, container);
        this.container = container;
        this.failures = failures;
        this.connections = connections;
        this.stop = new RabbitStop(container, connections, phaseTimeout, runtime);
    }

    @Override
    public Stream<?> listeners() {
        return Stream.ofNullable(container.getMessageListener()).map(ChannelAwareAdapter::unwrap);
    }

    @Override
    public boolean repliesLater() {
        return listeners().anyMatch(each -> each instanceof MessageListener listener && listener.isAsyncReplies());
    }

    @Override
    public void check(SetupProblems problems) {
        connections.queues().check(name(), container, problems);
    }

    @Override
    protected @Nullable String failure() {
        return failures.of(container);
    }

    /** A consumer that has lost its channel reconnects only after its current message. */
    @Override
    protected boolean isDisconnected() {
        return connections.isDisconnected(container) && inFlight() == 0;
    }

    @Override
    protected void holdBack() {
        container.setAutoStartup(false);
        if (!gated) {
            gated = true;
            container.addAfterReceivePostProcessors(new Gate(this));
            stop.applyDefaults();
        }
        guardListeners();
    }

    @Override
    public void guardListeners() {
        MessageListener listener = container.getMessageListener();
        if (listener != null && !isGuarded(listener)) {
            MessageListener guarded = guardedProxy(listener);
            ((Advised) guarded).addAdvice(0, new ReturnedMessages(name(), container, connections.queues()));
            container.setMessageListener(guarded);
        }
    }

    /**
     * Prefers a subclass proxy. The container recognizes an adapter by its class, and asks the adapter whether the
     * listener acknowledges messages itself.
     */
    private MessageListener guardedProxy(MessageListener listener) {
        try {
            if (listener instanceof AbstractAdaptableMessageListener && !hasFinalMethods(listener.getClass())) {
                return guarded(listener, proxy -> proxy.setProxyTargetClass(true));
            }
            // In a transaction, the container may bind another channel for a listener that takes one.
            if (!(listener instanceof ChannelAwareMessageListener)
                    && !container.isChannelTransacted()
                    && !NativeDetector.inNativeImage()) {
                return guarded(listener, proxy -> ChannelAwareAdapter.addTo(proxy, listener));
            }
        } catch (AopConfigException e) {
            LOG.debug("Listener {}: can't create a subclass proxy of {}", name(), listener.getClass(), e);
        }
        return guarded(listener);
    }

    /** A subclass proxy would run a final method without the guard, and without the listener's fields. */
    private static boolean hasFinalMethods(Class<?> type) {
        return Stream.of(type.getMethods())
                .anyMatch(
                        method -> method.getName().startsWith("onMessage") && Modifier.isFinal(method.getModifiers()));
    }

    /** Returns false as soon as a stop has begun. The container itself counts as running until the stop has ended. */
    @Override
    protected boolean isRunning() {
        return container.isActive();
    }

    @Override
    protected void start() {
        failures.forget(container);
        justStarted.set(true);
        if (stop.beforeStart()) {
            super.start();
        }
        if (!container.isActive()) {
            throw new IllegalStateException("Listener " + name() + " couldn't start, because it was being stopped");
        }
    }

    /** Doesn't use the container's stop callback, which is never called if a start is still in progress. */
    @Override
    protected void stop(Runnable whenStopped) {
        stop.stop(lease(), inFlight() > 0);
        whenStopped.run();
    }

    /** Also counts the consumers of a stopped container, because they may not have sent their ack yet. */
    @Override
    protected int inFlight() {
        int handled = super.inFlight();
        return container instanceof SimpleMessageListenerContainer simple && !simple.isActive()
                ? Math.max(handled, simple.getActiveConsumerCount())
                : handled;
    }

    /** Closes the channel, so that a refused message goes back even if an interceptor swallows the exception. */
    @Override
    protected void admit(@Nullable Object... arguments) {
        try {
            enter();
        } catch (NotHolderException refused) {
            for (Object argument : arguments) {
                if (argument instanceof Channel channel) {
                    stop.close(channel);
                }
            }
            throw new ImmediateRequeueAmqpException(refused);
        }
    }

    /** Requeues a prefetched message once a stop has begun. */
    private void requireNotStopping() {
        if (!container.isActive()) {
            throw new ImmediateRequeueAmqpException("Listener " + name() + " is being stopped");
        }
    }

    /**
     * Warns if the first message after a start was returned repeatedly, which only a quorum queue counts. The container
     * exposes neither its prefetch nor the queue's delivery limit, so they can't be checked at startup.
     */
    private void warnOfReturns(Message message) {
        if (justStarted.getAndSet(false)
                && message.getMessageProperties().getHeaders().get("x-delivery-count") instanceof Number returns
                && returns.longValue() > 1
                && warned.compareAndSet(false, true)) {
            LOG.warn(
                    "Listener {} received a first message that was requeued {} times. Each hand-over requeues the"
                            + " prefetched messages, 250 by default, and a quorum queue drops or dead-letters them at"
                            + " its delivery-limit. Set spring.rabbitmq.listener.{}.prefetch to 1, or raise that limit",
                    name(),
                    returns,
                    container instanceof SimpleMessageListenerContainer ? "simple" : "direct");
        }
    }

    /** Refuses a message before any interceptor, or any other processor, has seen it. */
    private record Gate(RabbitContainer container) implements MessagePostProcessor, PriorityOrdered {

        @Override
        public Message postProcessMessage(Message message) {
            try {
                container.admit();
                container.leave();
                container.requireNotStopping();
            } catch (ImmediateRequeueAmqpException refused) {
                container.stop.awaitCancelledConsumers();
                throw refused;
            }
            container.warnOfReturns(message);
            return message;
        }

        @Override
        public int getOrder() {
            return Ordered.HIGHEST_PRECEDENCE;
        }
    }
}
