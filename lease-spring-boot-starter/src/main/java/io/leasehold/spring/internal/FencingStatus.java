package io.leasehold.spring.internal;

import java.util.Optional;

/** Whether the leader's transactions are fenced. */
public interface FencingStatus {
    /**
     * Describes the status, without I/O.
     *
     * @return a text that starts with "fenced", "not fenced" or "partly fenced"; empty while that is unknown
     */
    Optional<String> describe();
}
