package io.leasehold.spring.pulsar;

import io.leasehold.spring.ListenerContainer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.pulsar.listener.MessageListenerContainer;
import org.springframework.pulsar.listener.PulsarMessageListenerContainer;
import org.springframework.pulsar.listener.PulsarRecordMessageListener;

/** A Pulsar container with the guard in front of its listener. Reactive containers and readers have no guard. */
final class PulsarContainer extends ListenerContainer {
    private static final Logger LOG = LoggerFactory.getLogger(PulsarContainer.class);

    private final MessageListenerContainer container;
    private volatile boolean warned;

    PulsarContainer(String name, MessageListenerContainer container) {
        super(name, container);
        this.container = container;
    }

    @Override
    protected void holdBack() {
        container.setAutoStartup(false);
        if (container instanceof PulsarMessageListenerContainer known) {
            Object listener = known.getContainerProperties().getMessageListener();
            if (listener instanceof PulsarRecordMessageListener<?> unguarded && !isGuarded(listener)) {
                known.setupMessageListener(guarded(unguarded));
            }
        } else if (!warned) {
            warned = true;
            LOG.warn(
                    "Listener {}: a {} has no place for a guard",
                    name(),
                    container.getClass().getName());
        }
    }

    @Override
    protected void stop(Runnable whenStopped) {
        container.stop();
        awaitQuiet();
        whenStopped.run();
    }
}
