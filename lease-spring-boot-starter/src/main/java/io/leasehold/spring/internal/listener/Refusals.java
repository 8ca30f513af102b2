package io.leasehold.spring.internal.listener;

import io.leasehold.spring.UnsuitableListenerException;
import io.leasehold.store.LeaseConfigurationException;

/** Creates the starter's deprecated exception, which applications may still catch. */
public final class Refusals {
    private Refusals() {}

    /** Returns the exception for a listener or a {@code @LeaderOnly} method that can't follow a lease. */
    @SuppressWarnings("deprecation")
    public static LeaseConfigurationException listener(String problem, String remedy) {
        return new UnsuitableListenerException(problem, remedy);
    }
}
