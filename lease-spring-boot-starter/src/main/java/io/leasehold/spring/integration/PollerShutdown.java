package io.leasehold.spring.integration;

import io.leasehold.spring.internal.runtime.LeaseRuntime;
import io.leasehold.spring.internal.runtime.Waits;
import java.util.List;
import org.springframework.context.SmartLifecycle;
import org.springframework.scheduling.concurrent.ExecutorConfigurationSupport;

/**
 * Lets a leader's pollers finish their stop before a closing context stops them and their executors. That would interrupt a
 * message whose source has already marked it. Thread-safe.
 */
final class PollerShutdown implements SmartLifecycle {
    private final FlowSources sources;
    private final LeaseRuntime runtime;
    private volatile boolean running;

    PollerShutdown(FlowSources sources, LeaseRuntime runtime) {
        this.sources = sources;
        this.runtime = runtime;
    }

    @Override
    public void start() {
        running = true;
    }

    @Override
    public void stop() {
        running = false;
    }

    @Override
    public void stop(Runnable callback) {
        stop();
        List<EndpointGroup> groups = sources.followedGroups();
        Runnable await = () -> {
            try {
                Waits.pollWhile(() -> groups.stream().anyMatch(EndpointGroup::delaysShutdown), Waits.NO_TIMEOUT);
            } finally {
                callback.run();
            }
        };
        if (groups.stream().noneMatch(EndpointGroup::delaysShutdown) || !runtime.tryRun(await)) {
            callback.run();
        }
    }

    @Override
    public int getPhase() {
        return ExecutorConfigurationSupport.DEFAULT_PHASE + 1;
    }

    @Override
    public boolean isRunning() {
        return running;
    }
}
