package io.leasehold.spring.internal.listener;

import java.util.List;
import java.util.stream.Stream;

/**
 * A container, an adapter or a poller that follows no lease, and what it passes its messages to.
 *
 * @param name as in {@code lease.listeners}
 * @param startsByItself whether every instance is known to run it
 * @param frames the prefixes of the classes that are on the stack while it delivers a message
 * @param handlers its listeners or message handlers, which may wrap the application's objects
 * @param beans the beans whose {@code @Bean} methods may have created the lambdas among its handlers
 */
public record Receiver(
        String name,
        Delivery delivery,
        boolean startsByItself,
        List<String> frames,
        List<?> handlers,
        List<String> beans) {

    /** A bean that finds the receivers of one technology. It is asked once, before any lease is claimed. */
    public interface Finder {
        Stream<Receiver> receivers();

        /** The packages that are on the stack while a container of this technology delivers a message. May be empty. */
        default List<String> frames() {
            return List.of();
        }

        /** Makes receivers follow the lease from now on, if they can. Waits briefly for their stop. */
        default void select(List<Receiver> receivers) {}

        /** Makes the technology's containers redeliver a message that fails with this exception. */
        default void markForRedelivery(RuntimeException refusal) {}
    }
}
