package io.leasehold.spring.jms;

import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.internal.listener.ListenerOwner;
import io.leasehold.spring.internal.setup.PrivateFields;
import io.leasehold.spring.internal.setup.SetupCheck;
import io.leasehold.spring.internal.setup.SetupProblems;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jms.listener.AbstractMessageListenerContainer;
import org.springframework.jms.listener.DefaultMessageListenerContainer;
import org.springframework.jms.listener.MessageListenerContainer;
import org.springframework.jms.listener.SimpleMessageListenerContainer;

/** A JMS container with the guard in front of its listener. */
final class JmsContainer extends ListenerContainer implements ListenerOwner, SetupCheck {
    private static final Logger LOG = LoggerFactory.getLogger(JmsContainer.class);
    private static final String RECEIVE_TIMEOUT = "receiveTimeout";
    private static final long LONGEST_RECEIVE_MS = 5_000;

    private final AbstractMessageListenerContainer container;
    private final AtomicBoolean received = new AtomicBoolean();
    private final AtomicBoolean warned = new AtomicBoolean();

    private JmsContainer(String name, AbstractMessageListenerContainer container) {
        super(name, container);
        this.container = container;
    }

    static ListenerContainer of(String name, MessageListenerContainer container) {
        return container instanceof AbstractMessageListenerContainer known
                ? new JmsContainer(name, known)
                : new ListenerContainer(name, container);
    }

    @Override
    public Stream<?> listeners() {
        return Stream.ofNullable(container.getMessageListener());
    }

    @Override
    public void check(SetupProblems problems) {
        JmsAcknowledgements.check(name(), container, problems);
    }

    /** Doesn't detect a container that gives up reconnecting, because that looks like a stop by the application. */
    @Override
    protected @Nullable String failure() {
        // A stop pauses the consumers too, so the container must run before and after they are counted.
        return container instanceof DefaultMessageListenerContainer polling
                        && polling.isRunning()
                        && polling.getScheduledConsumerCount() <= polling.getPausedTaskCount()
                        && polling.isRunning()
                ? "all consumers have exhausted their back-off or were rejected by the executor"
                : null;
    }

    /**
     * The container isn't recovering while its first attempt blocks, or while it backs off between two recoveries. It
     * then has no consumer, but it counts only cached ones. A listener's {@code JMSException} causes a recovery too, so
     * each message counts as proof of a connection.
     */
    @Override
    protected boolean isDisconnected() {
        return !received.getAndSet(false)
                && container instanceof DefaultMessageListenerContainer polling
                && (polling.isRecovering()
                        || (polling.getCacheLevel() == DefaultMessageListenerContainer.CACHE_CONSUMER
                                && !polling.isRegisteredWithDestination()));
    }

    @Override
    protected void admit(@Nullable Object... arguments) {
        received.set(true);
        super.admit(arguments);
    }

    @Override
    protected void start() {
        if (container instanceof DefaultMessageListenerContainer polling
                && polling.isActive()
                && polling.getScheduledConsumerCount() == 0) {
            // A start alone doesn't replace consumers that have exhausted their back-off.
            polling.initialize();
        }
        super.start();
    }

    @Override
    protected void holdBack() {
        container.setAutoStartup(false);
        guardListeners();
        if (!warned.getAndSet(true)) {
            if (container instanceof SimpleMessageListenerContainer) {
                LOG.warn(
                        "Listener {} uses a SimpleMessageListenerContainer, which keeps its consumer open while"
                                + " stopped, so prefetched messages wait on a standby. Use a"
                                + " DefaultMessageListenerContainer",
                        name());
            }
            warnOfReceiveTimeout();
        }
    }

    @Override
    public void guardListeners() {
        Object listener = container.getMessageListener();
        if (listener != null && !isGuarded(listener)) {
            container.setMessageListener(guarded(listener));
        }
    }

    /** A consumer notices a stop only between two receives. The timeout has no public getter. */
    private void warnOfReceiveTimeout() {
        if (container instanceof DefaultMessageListenerContainer
                && PrivateFields.read(container, RECEIVE_TIMEOUT) instanceof Long timeoutMs
                && (timeoutMs == 0 || timeoutMs > LONGEST_RECEIVE_MS)) {
            LOG.warn(
                    "Listener {} has a receive timeout of {}. A hand-over waits for that timeout, and all other work of"
                            + " the lease pauses meanwhile. Set spring.jms.listener.receive-timeout, or the receiveTimeout of"
                            + " your own factory or container, to about 1s",
                    name(),
                    timeoutMs == 0 ? "0, which means no limit" : timeoutMs + " ms");
        }
    }

    /** Doesn't use the container's stop callback, which is dropped if the container is started during the stop. */
    @Override
    protected void stop(Runnable whenStopped) {
        container.stop();
        awaitQuiet();
        whenStopped.run();
    }

    /** Also counts the consumers of a stopped container, because they may not have committed yet. */
    @Override
    protected int inFlight() {
        int handled = super.inFlight();
        return container instanceof DefaultMessageListenerContainer polling && !polling.isRunning()
                ? Math.max(handled, polling.getActiveConsumerCount())
                : handled;
    }
}
