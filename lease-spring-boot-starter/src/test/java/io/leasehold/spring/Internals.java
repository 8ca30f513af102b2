package io.leasehold.spring;

import io.leasehold.spring.internal.container.ContainerAdapter;
import io.leasehold.spring.internal.container.ManagedLease;

/** Gives tests in other packages the package-private and protected members of the API types. */
public final class Internals {
    private Internals() {}

    public static ContainerAdapter adapterOf(ListenerContainer container) {
        return container.adapter();
    }

    public static <L> L guarded(ListenerContainer container, L listener) {
        return container.guarded(listener);
    }

    public static void holdBack(ListenerContainer container) {
        container.holdBack();
    }

    public static ManagedLease managedLeaseOf(LeaderLifecycle lifecycle) {
        return lifecycle.managed();
    }
}
