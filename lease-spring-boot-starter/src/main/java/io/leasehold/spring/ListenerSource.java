package io.leasehold.spring;

import java.util.stream.Stream;
import org.springframework.context.SmartLifecycle;

/**
 * The listener containers of one messaging technology. The starter calls every bean of this type. To add a technology,
 * define such a bean:
 *
 * <pre>{@code
 * @Bean
 * ListenerSource natsListeners(NatsSubscriptions subscriptions) {
 *     return () -> Stream.of(new ListenerContainer("orders", subscriptions));
 * }
 * }</pre>
 *
 * <p>{@code lease.listeners} can then name the container. You can also put {@code @LeaderOnly} beside a listener
 * annotation of that technology, if the listener annotation has an attribute {@code id} and is annotated with Spring's
 * {@code @MessageMapping}. That id has to be the container's name.
 */
@FunctionalInterface
public interface ListenerSource {

    /**
     * Returns the containers that exist now. The starter calls this method when the context starts, and then about once
     * a second to find new containers. Use the same {@link SmartLifecycle} for a container in each call. A different
     * one counts as a new container, which replaces the old one once that has stopped.
     *
     * @return the containers, running or not
     */
    Stream<? extends ListenerContainer> containers();
}
