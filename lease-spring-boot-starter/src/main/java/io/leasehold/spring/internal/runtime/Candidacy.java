package io.leasehold.spring.internal.runtime;

import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationContext;

/** Reads {@code lease.candidate} and {@code lease.start-paused}, which also apply to leases that the application defines as beans. */
public final class Candidacy {

    private Candidacy() {}

    /** False if this instance never leads, and takes no partitions. */
    public static boolean isCandidate(ApplicationContext context) {
        return Binder.get(context.getEnvironment())
                .bind("lease.candidate", Boolean.class)
                .orElse(true);
    }

    public static boolean startsPaused(ApplicationContext context) {
        return Binder.get(context.getEnvironment())
                .bind("lease.start-paused", Boolean.class)
                .orElse(false);
    }
}
