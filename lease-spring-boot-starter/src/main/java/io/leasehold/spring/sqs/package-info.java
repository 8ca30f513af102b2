/**
 * AWS SQS containers that follow a lease.
 *
 * <p>A message that is refused without the lease is not acknowledged. It is visible again after its visibility timeout.
 * The acknowledgement mode {@code ALWAYS} fails the start.
 *
 * <p>A stopping container waits for its open poll, and for the messages that it has received. On a FIFO queue, it first
 * handles the rest of the current poll. An orderly hand-over doesn't count against {@code maxReceiveCount}. Unless the
 * application sets {@code listenerShutdownTimeout}, the starter extends it, so that running messages can finish.
 *
 * <p>A container counts as disconnected if the last poll of a queue has failed, or if its open polls get no response.
 * If {@code pollTimeout} is above half the ttl, silence is noticed only after the SDK's timeouts.
 */
@NullMarked
package io.leasehold.spring.sqs;

import org.jspecify.annotations.NullMarked;
