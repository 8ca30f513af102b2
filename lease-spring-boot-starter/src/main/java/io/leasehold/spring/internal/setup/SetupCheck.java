package io.leasehold.spring.internal.setup;

/**
 * A bean that checks a part of the application's set-up. It is called once all singletons exist, and before any lease
 * is claimed. Its result must not depend on which instance leads.
 *
 * <p>A listener container can implement it too. It is called if the container follows a lease.
 */
public interface SetupCheck {

    /** Adds every problem that it finds, instead of throwing the first. */
    void check(SetupProblems problems);
}
