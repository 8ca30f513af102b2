package io.leasehold.spring.internal.listener;

import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationContext;

/**
 * Knows whether the listener containers of one technology are connected. It serves the Spring Integration endpoints
 * that wrap such a container. Thread-safe.
 */
public interface ContainerConnections {

    /**
     * The containers that have published an event, and read one of the queues or topics.
     *
     * @param group the consumer group, or null for any
     */
    Stream<?> reading(Set<String> destinations, @Nullable String group);

    /** Whether the object is a running container of this technology. */
    boolean isRunningContainer(Object candidate);

    /** Whether a running container has lost its broker. False if that isn't known. Doesn't block. */
    boolean isDisconnected(Object container);

    /** Returns null if a running container of this technology needs no help to stop. */
    default @Nullable EndpointStop stopOf(Object container, ApplicationContext context) {
        return null;
    }
}
