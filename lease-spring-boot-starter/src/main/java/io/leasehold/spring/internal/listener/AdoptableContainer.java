package io.leasehold.spring.internal.listener;

import java.util.stream.Stream;

/** A broker's container that can begin to follow a lease while it runs. */
public interface AdoptableContainer {
    /** The listeners and their visible delegates, or proxies of them. */
    Stream<?> listeners();

    /** Puts the guard in front of the listeners that lack it, and changes no other setting. */
    void guardListeners();

    /** Whether the broker can give a failed message to another instance while this container runs. */
    default boolean redeliversToOthers() {
        return true;
    }
}
