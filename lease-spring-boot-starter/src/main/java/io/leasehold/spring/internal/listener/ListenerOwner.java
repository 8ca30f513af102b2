package io.leasehold.spring.internal.listener;

/** A guarded container that can tell which listeners it calls. */
public interface ListenerOwner extends GuardedContainer, AdoptableContainer {
    /** Whether a message counts as running until the future of its listener has completed. */
    default boolean awaitsFutures() {
        return false;
    }

    /** Whether the listener tells its container that its work continues after the call. */
    default boolean repliesLater() {
        return false;
    }
}
