package io.leasehold.spring;

import io.leasehold.SurrenderReason;
import java.time.Duration;

/**
 * Published to the application context when this instance begins to step down, once for every
 * {@link LeadershipAcquired}. The listener containers have begun to stop, and messages may still be in flight.
 *
 * <p>The lease is released only after the event listeners have returned, so they can stop their work before the next
 * leader begins. If a listener throws, the others are still called. Its work may continue, so the lease expires instead
 * of being released.
 *
 * <p>{@link io.leasehold.LeaderLease#isHeld()} stays true while the work drains, unless the lease is already lost. Stop
 * your work on this event, whatever that method returns.
 *
 * @param name the lease's name
 * @param epoch the number of the term that ends
 * @param reason why it ends
 * @param held how long this process led
 */
public record LeadershipLost(String name, long epoch, SurrenderReason reason, Duration held) {}
