package io.leasehold.spring.internal.listener;

/** A listener container whose running messages the starter knows, and whose late messages it can refuse. */
public interface GuardedContainer {

    /** False if a release before the end of its stop could leave work running, or lose messages. */
    default boolean guardsAllWork() {
        return true;
    }
}
