package io.leasehold.spring.internal.setup;

/** Ends the check of a set-up. It is called in the first lifecycle phase. */
public interface SetupGate {

    /** Whether it is already certain that the application won't start. */
    boolean willEndTheStart();

    /** Runs the {@link SetupCheck} beans, and throws all problems that have been found. Only the first call does that. */
    void pass();
}
