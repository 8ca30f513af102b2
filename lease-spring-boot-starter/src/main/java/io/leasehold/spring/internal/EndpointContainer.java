package io.leasehold.spring.internal;

import java.util.List;

/** A listener container whose endpoints can belong to other containers too, as an adapter belongs to its role. */
public interface EndpointContainer {
    /**
     * The endpoints that the container starts and stops.
     *
     * @return the endpoints that exist now
     */
    List<?> endpoints();

    /**
     * Whether {@code "*"} selects the container.
     *
     * @return false if it follows a lease only when it is named
     */
    boolean matchesWildcard();
}
