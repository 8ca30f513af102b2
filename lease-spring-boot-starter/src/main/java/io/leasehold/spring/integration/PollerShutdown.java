package io.leasehold.spring.integration;

import io.leasehold.spring.internal.container.ContextLeases;
import io.leasehold.spring.internal.runtime.ShutdownRenewals;
import io.leasehold.spring.internal.runtime.Waits;
import java.util.List;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.core.Ordered;

/**
 * Lets a leader's pollers finish their stop before a context goes on closing. Its scheduler would reject tasks next, and then the
 * context would interrupt a message whose source has already marked it. Thread-safe.
 */
final class PollerShutdown implements ApplicationListener<ContextClosedEvent>, Ordered {
    private final ApplicationContext context;
    private final FlowSources sources;

    PollerShutdown(ApplicationContext context, FlowSources sources) {
        this.context = context;
        this.sources = sources;
    }

    @Override
    public void onApplicationEvent(ContextClosedEvent event) {
        if (event.getApplicationContext().equals(context)) {
            List<EndpointGroup> groups = sources.followedGroups();
            Waits.pollWhile(
                    () -> groups.stream().anyMatch(EndpointGroup::delaysShutdown),
                    ShutdownRenewals.phaseTimeout(context));
        }
    }

    /** After the leases have begun their stop, and before the scheduler's listener, which has the lowest precedence. */
    @Override
    public int getOrder() {
        return ContextLeases.ORDER + 1;
    }

    @Override
    public boolean supportsAsyncExecution() {
        return false;
    }
}
