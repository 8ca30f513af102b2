package io.leasehold.spring.internal.runtime;

import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;

/** Of several leases, the one for work that names none. An application that adds a lease then needn't change its other work. */
public final class DefaultLease {
    private DefaultLease() {}

    /** Whether this is the name that a single lease would have. */
    public static boolean isNamed(String lease, Environment environment) {
        return lease.equals(Binder.get(environment)
                .bind("lease.name", String.class)
                .orElseGet(() -> environment.getProperty("spring.application.name", "")));
    }
}
