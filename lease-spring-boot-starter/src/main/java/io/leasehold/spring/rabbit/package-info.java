/**
 * RabbitMQ containers that follow a lease.
 *
 * <p>A message that is refused without the lease returns to the queue, regardless of {@code default-requeue-rejected},
 * interceptors and retries. With manual acknowledgement it returns when the container stops. The mode {@code NONE}
 * fails the start, unless the queue ends with its consumers.
 *
 * <p>A simple container interrupts a listener that does not return within its shutdown timeout, five seconds by
 * default, and the message returns to the queue. It notices a stop only after its receive timeout, one second by
 * default.
 */
@NullMarked
package io.leasehold.spring.rabbit;

import org.jspecify.annotations.NullMarked;
