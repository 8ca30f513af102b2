package io.leasehold.spring.internal.listener;

import java.util.stream.Stream;

/** A guarded container that can tell which listeners it calls. */
public interface ListenerOwner extends GuardedContainer {
    /** The listeners and their visible delegates, or proxies of them. */
    Stream<?> listeners();
}
