package io.leasehold.spring.internal.listener;

import java.util.List;
import java.util.Set;

/** A listener container whose endpoints can belong to other containers too, as an adapter belongs to its role. */
public interface EndpointContainer {
    /** The endpoints that the container currently starts and stops. */
    List<?> endpoints();

    /** The sources outside this container whose messages fail while it is stopped. */
    Set<String> outsideSources();

    /** Whether {@code "*"} selects the container. If not, it follows a lease only when it is named. */
    boolean matchesWildcard();
}
