package io.leasehold.spring.internal.listener;

import io.leasehold.LeaderLease;
import org.springframework.context.ApplicationContext;
import org.springframework.context.Lifecycle;

/** Lets the running messages of a Spring Integration endpoint outlast the timeout of its container. Thread-safe. */
public interface EndpointStop {
    /** Sets the container's options for a stop by other code. */
    void applyDefaults();

    /** Stops the endpoint, which stops the container and waits for it. */
    void stop(Lifecycle endpoint, LeaderLease lease, boolean handlesMessages, ApplicationContext context);
}
