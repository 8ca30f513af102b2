/**
 * Pulsar containers that follow a lease.
 *
 * <p>A message that is refused without the lease is acknowledged negatively and delivered again. If the container
 * has an error handler, the consumer ends without calling it, and the message stays unacknowledged.
 * With manual acknowledgement it stays unacknowledged. Reactive containers have no guard, and readers can not
 * follow a lease.
 */
@NullMarked
package io.leasehold.spring.pulsar;

import org.jspecify.annotations.NullMarked;
