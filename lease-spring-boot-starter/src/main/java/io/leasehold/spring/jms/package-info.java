/**
 * JMS containers that follow a lease.
 *
 * <p>A message that is refused without the lease is delivered again if the session is transacted, which is the default
 * of Spring Boot, or if the client acknowledges it. The broker counts the attempt. Automatic acknowledgement
 * outside a transaction fails the start, unless the source keeps no messages.
 *
 * <p>An idle container notices a stop only after its receive timeout, one second by default. A hand-over waits for
 * that.
 *
 * <p>The leader restarts a container whose consumers have all used up their back-off. A
 * {@code DefaultMessageListenerContainer} counts as disconnected while it is recovering, or has none of its cached
 * consumers.
 */
@NullMarked
package io.leasehold.spring.jms;

import org.jspecify.annotations.NullMarked;
