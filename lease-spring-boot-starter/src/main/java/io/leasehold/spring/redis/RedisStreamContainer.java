package io.leasehold.spring.redis;

import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.internal.listener.ListenerOwner;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.data.redis.stream.StreamMessageListenerContainer;

/** A container of Redis streams with the guard in front of its subscriptions. */
final class RedisStreamContainer extends ListenerContainer implements ListenerOwner {
    private final GuardedStreamMessageListenerContainer<?, ?> container;
    private final LeaseRuntime runtime;

    private RedisStreamContainer(
            String name, GuardedStreamMessageListenerContainer<?, ?> container, LeaseRuntime runtime) {
        super(name, container);
        this.container = container;
        this.runtime = runtime;
    }

    static ListenerContainer of(String name, StreamMessageListenerContainer<?, ?> container, LeaseRuntime runtime) {
        return container instanceof GuardedStreamMessageListenerContainer<?, ?> guarded
                ? new RedisStreamContainer(name, guarded, runtime)
                : new ListenerContainer(name, container);
    }

    @Override
    public Stream<?> listeners() {
        return container.listeners();
    }

    @Override
    protected @Nullable String failure() {
        return container.failure();
    }

    @Override
    protected boolean isDisconnected() {
        return container.isDisconnected(runtime.nowNs(), lease().settings().ttl());
    }

    @Override
    protected void holdBack() {
        container.follow(this);
        container.cancelLateSubscriptions();
    }

    /** Waits for all subscriptions, because the next start wouldn't resume one that is still reading. */
    @Override
    protected void stop(Runnable whenStopped) {
        container.stop();
        waitWhile(() -> {
            container.cancelLateSubscriptions();
            return !container.isRunning() && inFlight() > 0;
        });
        whenStopped.run();
    }

    /** Also counts the active subscriptions of a stopped container, because they may hold undelivered entries. */
    @Override
    protected int inFlight() {
        int handled = super.inFlight();
        return container.isRunning() ? handled : Math.max(handled, container.activeSubscriptions());
    }
}
