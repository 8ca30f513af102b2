package io.leasehold.spring.internal.runtime;

import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationContext;
import org.springframework.core.env.Environment;

/** Reads {@code lease.candidate} and {@code lease.start-paused}, which also apply to leases that the application defines as beans. */
public final class Candidacy {

    private Candidacy() {}

    /** False if this instance never leads, and takes no partitions. */
    public static boolean isCandidate(ApplicationContext context) {
        return isCandidate(context.getEnvironment());
    }

    public static boolean isCandidate(Environment environment) {
        return Binder.get(environment).bind("lease.candidate", Boolean.class).orElse(true);
    }

    public static boolean startsPaused(ApplicationContext context) {
        return startsPaused(context.getEnvironment());
    }

    public static boolean startsPaused(Environment environment) {
        return Binder.get(environment).bind("lease.start-paused", Boolean.class).orElse(false);
    }
}
