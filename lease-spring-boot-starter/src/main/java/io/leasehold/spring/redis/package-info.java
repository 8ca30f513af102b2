/**
 * Redis containers that follow a lease.
 *
 * <p>A container of channels starts and stops with each term, but has no guard. Its running and queued messages can
 * therefore finish after the lease was released. {@code @LeaderOnly} on the listener method prevents that. A channel
 * keeps no messages, so a skipped one is lost.
 *
 * <p>Streams are guarded by {@link io.leasehold.spring.redis.GuardedStreamMessageListenerContainer}.
 */
@NullMarked
package io.leasehold.spring.redis;

import org.jspecify.annotations.NullMarked;
