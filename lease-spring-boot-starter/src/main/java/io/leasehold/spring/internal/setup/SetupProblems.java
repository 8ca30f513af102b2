package io.leasehold.spring.internal.setup;

import io.leasehold.store.LeaseConfigurationException;
import java.util.ArrayList;
import java.util.List;

/** Collects the reasons to refuse a set-up. */
public final class SetupProblems {
    private final List<LeaseConfigurationException> found = new ArrayList<>();

    public void add(LeaseConfigurationException problem) {
        found.add(problem);
    }

    /** Runs a check, and adds the problem that it throws. */
    public void collect(Runnable check) {
        try {
            check.run();
        } catch (LeaseConfigurationException e) {
            add(e);
        }
    }

    public void throwIfAny() {
        if (!found.isEmpty()) {
            throw found.get(0);
        }
    }
}
