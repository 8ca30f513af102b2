package io.leasehold.spring;

import io.leasehold.spring.internal.container.ContainerAdapter;

/** Gives tests in other packages the internal objects behind the API types. */
public final class Internals {
    private Internals() {}

    public static ContainerAdapter adapterOf(ListenerContainer container) {
        return container.adapter();
    }
}
