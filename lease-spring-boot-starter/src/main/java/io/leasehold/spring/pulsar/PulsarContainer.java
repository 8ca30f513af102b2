package io.leasehold.spring.pulsar;

import io.leasehold.NotHolderException;
import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.internal.listener.ListenerOwner;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.pulsar.listener.AbstractPulsarMessageListenerContainer;
import org.springframework.pulsar.listener.MessageListenerContainer;
import org.springframework.pulsar.listener.PulsarMessageListenerContainer;
import org.springframework.pulsar.listener.PulsarRecordMessageListener;

/** A Pulsar container with the guard in front of its listener. Reactive containers and readers have no guard. */
final class PulsarContainer extends ListenerContainer implements ListenerOwner {
    private static final Logger LOG = LoggerFactory.getLogger(PulsarContainer.class);

    private final MessageListenerContainer container;
    private volatile boolean warned;
    private volatile @Nullable String failure;

    PulsarContainer(String name, MessageListenerContainer container) {
        super(name, container);
        this.container = container;
    }

    @Override
    public Stream<?> listeners() {
        return container instanceof PulsarMessageListenerContainer known
                ? Stream.ofNullable(known.getContainerProperties().getMessageListener())
                : Stream.empty();
    }

    @Override
    protected @Nullable String failure() {
        return container.isRunning() ? failure : null;
    }

    @Override
    protected void start() {
        failure = null;
        super.start();
    }

    @Override
    protected void holdBack() {
        container.setAutoStartup(false);
        guardListeners();
        if (!(container instanceof PulsarMessageListenerContainer) && !warned) {
            warned = true;
            LOG.warn(
                    "Listener {}: can't add a lease check before each message to a {}",
                    name(),
                    container.getClass().getName());
        }
    }

    @Override
    public void guardListeners() {
        if (container instanceof PulsarMessageListenerContainer known
                && known.getContainerProperties().getMessageListener()
                        instanceof PulsarRecordMessageListener<?> listener
                && !isGuarded(listener)) {
            known.setupMessageListener(
                    guarded(listener, proxy -> proxy.addAdvice((MethodInterceptor) this::recordError)));
        }
    }

    @Override
    protected void stop(Runnable whenStopped) {
        container.stop();
        awaitQuiet();
        whenStopped.run();
    }

    @Override
    protected void admit(@Nullable Object... arguments) {
        try {
            enter();
        } catch (NotHolderException refused) {
            if (container instanceof AbstractPulsarMessageListenerContainer<?> known
                    && known.getPulsarConsumerErrorHandler() != null) {
                failure = "a consumer thread has ended after a refused message";
                throw new RefusedMessage(refused);
            }
            throw refused;
        }
    }

    /** Records an {@link Error}, because it ends the consumer thread without the container noticing. */
    private @Nullable Object recordError(MethodInvocation call) throws Throwable {
        try {
            return call.proceed();
        } catch (Error fatal) {
            failure = "a consumer thread has ended with " + fatal.getClass().getName();
            throw fatal;
        }
    }

    /** Ends the consumer thread. An exception would go to the error handler, after which the container acknowledges. */
    private static final class RefusedMessage extends Error {
        private static final long serialVersionUID = 1L;

        RefusedMessage(NotHolderException refused) {
            super(refused.getMessage(), refused);
        }
    }
}
