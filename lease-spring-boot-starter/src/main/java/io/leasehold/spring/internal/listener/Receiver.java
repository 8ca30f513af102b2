package io.leasehold.spring.internal.listener;

import java.util.List;
import java.util.stream.Stream;

/**
 * A container, an adapter or a poller that runs on every instance, and what it passes its messages to.
 *
 * @param name as in {@code lease.listeners}
 * @param handlers its listeners or message handlers, which may wrap the application's objects
 * @param beans the beans whose {@code @Bean} methods may have created the lambdas among its handlers
 */
public record Receiver(String name, List<?> handlers, List<String> beans) {

    /** A bean that finds receivers. It is asked before any lease is claimed. */
    public interface Finder {
        Stream<Receiver> receivers();
    }
}
