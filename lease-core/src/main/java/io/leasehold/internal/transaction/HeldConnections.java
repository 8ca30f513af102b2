package io.leasehold.internal.transaction;

import java.time.Duration;

/** Implemented by {@code Transactions} that know the thread's database connections. */
public interface HeldConnections {

    /**
     * How long a thread that holds a connection waits for other work. That work may need the thread's locks, and waiting threads
     * would exhaust the pool.
     */
    Duration LONGEST_WAIT = Duration.ofSeconds(1);

    boolean threadHoldsConnection();
}
