package io.leasehold.spring.internal.transaction;

import java.util.Optional;

/** Whether the leader's transactions are fenced. */
public interface FencingStatus {
    /** A text that starts with "fenced", "not fenced" or "partly fenced"; empty while unknown. Needs no I/O. */
    Optional<String> describe();
}
