package io.leasehold.spring.internal;

/** A listener container that Spring Boot creates even if the application has no listener for it. */
public interface OptionalContainer {
    /**
     * Whether the container runs without listeners.
     *
     * @return false if it has listeners or has not started
     */
    boolean isUnused();
}
