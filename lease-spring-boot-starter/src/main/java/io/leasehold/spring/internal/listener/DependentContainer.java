package io.leasehold.spring.internal.listener;

import org.jspecify.annotations.Nullable;

/** A listener container that a library may have created for another listener, such as that of a Kafka retry topic. */
public interface DependentContainer {
    /** The id of the listener whose lease this container follows by default, or null. */
    @Nullable
    String mainListener();
}
