package io.leasehold.spring.internal.container;

import io.leasehold.internal.Accessor;
import io.leasehold.spring.internal.listener.DependentContainer;
import io.leasehold.spring.internal.listener.EndpointContainer;
import io.leasehold.spring.internal.listener.RetryingContainer;
import io.leasehold.spring.internal.work.MessageCounts;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.springframework.context.SmartLifecycle;

/** Gives this package access to the protected methods of a {@code ListenerContainer}, which documents them. */
public interface ContainerAdapter {
    /** Gets the object behind a {@code ListenerContainer}. */
    Accessor<ContainerAdapter> ACCESSOR = new Accessor<>();

    /** For a guard that isn't a {@code ListenerGuard}. */
    static MessageCounts countsOf(Object listenerContainer) {
        return ACCESSOR.get(listenerContainer).gate().counts();
    }

    String name();

    /** Replaces the ids of the container and of its main listener by their names. To be called before it joins a group. */
    void rename(UnaryOperator<String> namesOfIds);

    /** Identifies the container. A source creates a new {@code ListenerContainer} for it on each call. */
    SmartLifecycle lifecycle();

    MessageGate gate();

    void holdBack();

    boolean startsByItself();

    boolean isRunning();

    @Nullable
    String failure();

    boolean isDisconnected();

    /** Whether its messages are known to pass the gate. Otherwise only the end of its stop shows that they have finished. */
    boolean isGuarded();

    /** Whether its messages may bypass the gate, so that their calls come from unknown threads. Doesn't block. */
    boolean lacksGuard();

    /** See {@link RetryingContainer}. Null for other containers. */
    @Nullable
    String handlerFailure();

    /** The name for the id of {@link DependentContainer}. Null for other containers. */
    @Nullable
    String mainListener();

    /** See {@link EndpointContainer}. Empty for other containers. */
    Set<String> outsideSources();

    void start();

    void stop(Runnable whenStopped);

    int inFlight();

    void awaitQuiet();

    void admit(@Nullable Object... arguments);

    void refuseIfTermEnded(Throwable failure, @Nullable Object... arguments);
}
