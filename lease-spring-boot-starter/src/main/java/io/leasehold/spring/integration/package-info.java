/**
 * Spring Integration endpoints and Spring Cloud Stream bindings that follow a lease. They are named by role, bean or
 * binding, or found upstream of a {@code @LeaderOnly} handler.
 *
 * <p>A refused message bypasses error channels and goes back to its source. An adapter that sends to a reactive channel
 * has no guard. Messages that wait in a channel of the application are not counted.
 *
 * <p>A RabbitMQ adapter or binding goes on with its prefetched messages for five seconds of a hand-over, and then
 * returns the rest. At a shutdown, its running messages get only {@code spring.lifecycle.timeout-per-shutdown-phase}.
 * For this, an adapter's container must be injected as a bean, or belong to the same flow. A binding's container must
 * be the only one in the application that reads its queue.
 */
@NullMarked
package io.leasehold.spring.integration;

import org.jspecify.annotations.NullMarked;
