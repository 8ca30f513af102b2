/**
 * AWS SQS containers that follow a lease.
 *
 * <p>A message that is refused without the lease is not acknowledged. It is visible again after its visibility timeout.
 * The acknowledgement mode {@code ALWAYS} fails the start.
 */
@NullMarked
package io.leasehold.spring.sqs;

import org.jspecify.annotations.NullMarked;
