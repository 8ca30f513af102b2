/**
 * Pulsar containers that follow a lease.
 *
 * <p>A message that is refused without the lease is acknowledged negatively and delivered again. If the container
 * has an error handler, the consumer ends without calling it, and the message stays unacknowledged.
 * With manual acknowledgement it stays unacknowledged. Reactive containers have no guard, and readers can not
 * follow a lease.
 *
 * <p>The leader restarts a container whose listener has thrown an {@link java.lang.Error}. It doesn't notice a consumer
 * thread that ends for another reason, a start that fails without an exception, or a lost connection.
 */
@NullMarked
package io.leasehold.spring.pulsar;

import org.jspecify.annotations.NullMarked;
