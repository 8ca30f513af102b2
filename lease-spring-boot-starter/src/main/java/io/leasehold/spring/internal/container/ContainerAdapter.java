package io.leasehold.spring.internal.container;

import io.leasehold.internal.Accessor;
import org.jspecify.annotations.Nullable;
import org.springframework.context.SmartLifecycle;

/** Gives this package access to the protected methods of a {@code ListenerContainer}, which documents them. */
public interface ContainerAdapter {
    /** Gets the object behind a {@code ListenerContainer}. */
    Accessor<ContainerAdapter> ACCESSOR = new Accessor<>();

    String name();

    /** Identifies the container. A source creates a new {@code ListenerContainer} for it on each call. */
    SmartLifecycle lifecycle();

    MessageGate gate();

    void holdBack();

    boolean startsByItself();

    boolean isRunning();

    @Nullable
    String failure();

    boolean isDisconnected();

    void start();

    void stop(Runnable whenStopped);

    int inFlight();

    void awaitQuiet();

    void admit(@Nullable Object... arguments);

    void refuseIfTermEnded(Throwable failure, @Nullable Object... arguments);
}
