package io.leasehold.spring;

/** What a leader does when the application stops a listener container that follows the lease. */
public enum ListenerStopPolicy {
    /** Logs a warning and keeps the lease. No instance consumes until the container is started again. */
    WARN,

    /** Steps down, so that another instance consumes. */
    STEP_DOWN
}
