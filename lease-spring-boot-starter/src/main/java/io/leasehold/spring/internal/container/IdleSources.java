package io.leasehold.spring.internal.container;

import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.ListenerSource;
import io.leasehold.spring.internal.setup.SetupProblems;
import io.leasehold.store.LeaseConfigurationException;
import java.util.List;
import java.util.function.Predicate;
import org.springframework.context.ApplicationContext;

/**
 * Refuses a {@link ListenerSource} of the application if none of its containers would run on any instance. A single container
 * may be turned off on purpose, and so may all those that a {@code lease.listeners} omits.
 */
final class IdleSources {
    /** The prefix of the starter's own sources. They are auto-configured, so they may well be unused. */
    private static final String OWN_PREFIX = "lease";

    private IdleSources() {}

    static void check(ApplicationContext context, Predicate<ListenerContainer> follows, SetupProblems problems) {
        if (context.getEnvironment().containsProperty("lease.listeners")) {
            return;
        }
        context.getBeansOfType(ListenerSource.class).forEach((name, source) -> {
            List<? extends ListenerContainer> containers = name.startsWith(OWN_PREFIX)
                    ? List.of()
                    : source.containers().toList();
            if (!containers.isEmpty() && containers.stream().noneMatch(follows.or(IdleSources::runsEverywhere))) {
                problems.add(
                        new LeaseConfigurationException(
                                "The listeners "
                                        + containers.stream()
                                                .map(ListenerContainer::name)
                                                .toList() + " of the bean '" + name
                                        + "' would run nowhere, because they neither follow a lease nor start by themselves.",
                                "Add them to lease.listeners. To leave them off, as in a test, set lease.listeners to an empty value."));
            }
        });
    }

    private static boolean runsEverywhere(ListenerContainer container) {
        ContainerAdapter adapter = ContainerAdapter.ACCESSOR.get(container);
        return adapter.startsByItself() || adapter.isRunning();
    }
}
