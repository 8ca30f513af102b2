package io.leasehold.spring.internal.listener;

import java.util.List;

/** The listeners that the configuration selects. */
public interface NamedListeners {
    /**
     * The value of {@code lease.listeners} for a lease.
     *
     * @param lease the lease's name; empty for the only lease
     * @return the names as they were written
     */
    List<String> namedFor(String lease);

    /** The names of the containers that follow any lease so far. */
    List<String> following();
}
