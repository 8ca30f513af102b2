/**
 * Spring Integration endpoints and Spring Cloud Stream bindings that follow a lease. They are named by role, bean or
 * binding, or found upstream of a {@code @LeaderOnly} handler.
 *
 * <p>A refused message bypasses error channels and goes back to its source. An adapter that sends to a reactive channel
 * has no guard. Messages that wait in a channel of the application are not counted.
 */
@NullMarked
package io.leasehold.spring.integration;

import org.jspecify.annotations.NullMarked;
