package io.leasehold.spring.support;

import java.util.function.Consumer;
import org.springframework.context.ApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.support.GenericApplicationContext;

/** One listener technology as {@link ListenerContract} needs it: a real broker, and an application that listens there. */
public interface ListenerTechnology extends AutoCloseable {

    /** Started again after a stop it has the address that it had before. */
    void startBroker() throws Exception;

    /** At once, whoever is connected. */
    void stopBroker() throws Exception;

    /** Stops the broker for good. */
    @Override
    default void close() throws Exception {
        stopBroker();
    }

    /** Whether a message stays at the broker until a listener has handled it. */
    boolean keepsMessages();

    /** Whether the container has a place for a guard. */
    default boolean isGuarded() {
        return true;
    }

    /** Whether one call handles several messages. A message then counts as failed only if it fails alone. */
    default boolean hasBatches() {
        return false;
    }

    /** What an application sets so that it connects to the broker. The contract adds the property {@code destination}. */
    String[] properties();

    /**
     * Registers a bean with a listener of the id {@code orders} for the destination {@code ${destination}}, as an
     * application would write it; nothing more, if what the broker lacks is created when something is published.
     */
    void addListener(GenericApplicationContext context, Consumer<String> handler);

    /** The container of that listener. */
    SmartLifecycle container(ApplicationContext context);

    /** Returns when the broker has the message. */
    void publish(String destination, String text);

    /** Like {@link #publish}, through the application's own client. */
    void send(ApplicationContext context, String destination, String text);
}
