/**
 * RabbitMQ containers that follow a lease.
 *
 * <p>A message that is refused without the lease returns to the queue, regardless of {@code default-requeue-rejected},
 * interceptors and retries. With manual acknowledgement it returns when the container stops. The mode {@code NONE}
 * fails the start, unless the queue ends with its consumers.
 *
 * <p>The starter overrides {@code forceStop} and {@code shutdownTimeout} of a {@code spring-rabbit} container. At a
 * step-down or a shutdown, running messages get the longer of the step-down and shutdown timeouts. If the leader can't
 * renew, they get the rest of its term. In any other stop, they get
 * {@code spring.lifecycle.timeout-per-shutdown-phase}. They always get at least five seconds. The container then closes
 * its channels, and may interrupt the listener.
 *
 * <p>A direct container, or one with several consumers, holds its prefetched messages for up to a second while it
 * cancels the consumers. A simple container notices a stop only after its receive timeout, one second by default.
 *
 * <p>If a message fails during a hand-over, its channel is closed, and its remaining retries are refused. They go on
 * while the term lasts with an auto-delete queue, because they have the only copy. They also go on with the mode
 * {@code MANUAL}, because the listener may have acknowledged the message. With message ids,
 * {@code retry.stateless=false} avoids that. A direct container's stop waits only five seconds for a retry that is in
 * its back-off.
 *
 * <p>The leader restarts a container after a fatal consumer failure, such as the deletion of a simple container's
 * queue. A container that is refused as an exclusive consumer can count as disconnected.
 */
@NullMarked
package io.leasehold.spring.rabbit;

import org.jspecify.annotations.NullMarked;
