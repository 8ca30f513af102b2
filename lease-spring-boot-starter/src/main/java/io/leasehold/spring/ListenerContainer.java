package io.leasehold.spring;

import io.leasehold.LeaderLease;
import io.leasehold.NotHolderException;
import io.leasehold.spring.internal.container.ContainerAdapter;
import io.leasehold.spring.internal.container.ListenerGuard;
import io.leasehold.spring.internal.container.MessageGate;
import io.leasehold.spring.internal.listener.DependentContainer;
import io.leasehold.spring.internal.listener.EndpointContainer;
import io.leasehold.spring.internal.listener.GuardedContainer;
import io.leasehold.spring.internal.listener.LeaderContainer;
import io.leasehold.spring.internal.listener.ListenerOwner;
import io.leasehold.spring.internal.listener.RetryingContainer;
import io.leasehold.spring.internal.runtime.Waits;
import io.leasehold.spring.internal.work.LeaderContext;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.aopalliance.intercept.MethodInterceptor;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.context.SmartLifecycle;

/**
 * A listener container that can follow a lease. This class starts and stops any {@link SmartLifecycle}. It relies on
 * the callback of {@link SmartLifecycle#stop(Runnable)} to know when the last message has been handled.
 *
 * <p>A subclass can also guard each message. It overrides {@link #holdBack()}, and wraps the container's listener with
 * {@link #guarded}. The guard calls {@link #enter()} before each message and {@link #leave()} after it. Messages that
 * arrive without the lease are then refused, and the lease is not released while a message is being handled.
 *
 * <p>Thread-safe.
 */
public class ListenerContainer {
    static {
        ContainerAdapter.ACCESSOR.register(ListenerContainer.class, ListenerContainer::adapter);
    }

    private final SmartLifecycle lifecycle;
    private final MessageGate gate;
    private volatile String name;
    private volatile UnaryOperator<String> namesOfIds = UnaryOperator.identity();
    private volatile boolean entered;

    /**
     * Creates a container that follows no lease yet.
     *
     * @param name the listener's id or the bean's name
     * @param lifecycle starts and stops the container
     */
    public ListenerContainer(String name, SmartLifecycle lifecycle) {
        this.name = name;
        this.lifecycle = lifecycle;
        this.gate = new MessageGate(name);
    }

    /**
     * {@return the listener's id or the bean's name} It is used in {@code lease.listeners}, logs and health details.
     * A {@link LeaderOnly} listener without an id is named after its bean and its method.
     */
    public final String name() {
        return name;
    }

    final ContainerAdapter adapter() {
        return new Adapter(this);
    }

    /**
     * {@return the lease that this container follows}
     *
     * @throws NullPointerException if it follows none
     */
    protected final LeaderLease lease() {
        return gate.lease();
    }

    /**
     * Keeps the context from starting the container, and puts the guard in front of its listener. Called repeatedly,
     * and only for a container that follows a lease. It has to be idempotent.
     */
    protected void holdBack() {
        // SmartLifecycle has no setter for its auto-startup.
    }

    /**
     * {@return whether the context would start the container despite {@link #holdBack()}} If so, the application fails
     * to start.
     */
    protected boolean startsByItself() {
        return lifecycle.isAutoStartup();
    }

    /** {@return whether the container runs} It is false as soon as a stop has begun. */
    protected boolean isRunning() {
        return lifecycle.isRunning();
    }

    /**
     * Why the container no longer consumes, although the application didn't stop it. The leader polls this method.
     * After a failure it stops the container if it is still running, and starts it again. After repeated failures it
     * offers the lease to other instances.
     *
     * @return the cause, without message contents; null if the container works, recovers by itself, was stopped on
     *     purpose, or was started again since the failure
     */
    protected @Nullable String failure() {
        return null;
    }

    /**
     * Whether a running container has lost its source, and is trying to reach it again by itself. The leader polls this
     * method. If it stays true for a ttl, the container counts as failed, and the leader offers the lease to other
     * instances. The container isn't stopped in that case.
     *
     * <p>If the container calls {@link #enter()}, and has been disconnected for half a ttl, the release of the lease
     * waits for its running messages, but not for the end of its stop.
     *
     * @return false if the container is connected, or if that isn't known
     */
    protected boolean isDisconnected() {
        return false;
    }

    /** Starts the container. After an exception it is stopped and started again. */
    protected void start() {
        lifecycle.start();
    }

    /**
     * Stops the container, and may return before it has stopped.
     *
     * @param whenStopped to be called when the last message has been handled
     */
    protected void stop(Runnable whenStopped) {
        lifecycle.stop(whenStopped);
    }

    /** {@return the number of messages between {@link #enter()} and {@link #leave()}} */
    protected int inFlight() {
        return gate.messages().count();
    }

    /** Waits for the messages of a stopped container. Returns at once if the container is running. */
    protected final void awaitQuiet() {
        // A container that was started again never runs out of messages.
        BooleanSupplier draining = () -> !isRunning() && inFlight() > 0;
        Waits.awaitNone(gate.messages(), draining, Waits.NO_TIMEOUT);
        // A subclass can also count the container's consumers, which give no signal.
        waitWhile(draining);
    }

    /**
     * Polls a condition that has no callback. An interrupt does not end the wait.
     *
     * @param condition is checked every millisecond, until it is false
     */
    protected static void waitWhile(BooleanSupplier condition) {
        Waits.pollWhile(condition, Waits.NO_TIMEOUT);
    }

    /**
     * Puts the guard in front of a listener. It guards the methods {@code onMessage}, {@code onMessageBatch}, {@code
     * onAmqpMessage} and {@code received}.
     *
     * @param <L> an interface of the listener
     * @param listener the container's listener
     * @return a proxy with the interfaces of the listener
     */
    protected final <L> L guarded(L listener) {
        return guarded(listener, proxy -> {});
    }

    /**
     * Like {@link #guarded(Object)}, for a container that needs more than the interfaces of its listener.
     *
     * @param <L> a type that the proxy has too
     * @param listener the container's listener
     * @param customizer changes the proxy before it is made
     * @return the proxy
     */
    @SuppressWarnings("unchecked")
    protected final <L> L guarded(L listener, Consumer<ProxyFactory> customizer) {
        return (L) new ListenerGuard(adapter()).proxy(listener, customizer);
    }

    /** {@return the guard as an advice} Add it first to a proxy that the container has created. */
    protected final MethodInterceptor guard() {
        return new ListenerGuard(adapter());
    }

    /**
     * Whether a listener has a guard, from this object or from another one.
     *
     * @param listener the container's listener
     * @return false if it needs one
     */
    protected static boolean isGuarded(Object listener) {
        return ListenerGuard.isOn(listener);
    }

    /**
     * Called by the guard before each message. A subclass can report a refused message in the way that its container
     * expects. It has to call {@link #enter()}.
     *
     * @param arguments the arguments of the listener call
     */
    protected void admit(@Nullable Object... arguments) {
        enter();
    }

    /**
     * To be called before a message is handled. If it returns, {@link #leave()} must follow on the same thread.
     *
     * @throws NotHolderException when this process does not hold the lease: the message must not be handled
     */
    public final void enter() {
        entered = true;
        gate.enter(this::isRunning);
    }

    /**
     * To be called after a message has been handled or has failed, on the thread that called {@link #enter()}. For work
     * that continues on another thread, use {@link #awaitAsWell} and {@link #partOfWork}.
     */
    public final void leave() {
        gate.leave();
    }

    /**
     * Turns a listener's failure into a refusal if the term is ending or has ended. It then throws the exception of
     * {@link #admit}, and otherwise returns normally. Call it while the message still counts as being handled. The
     * guard calls it automatically.
     *
     * @param failure the listener's exception
     * @param arguments the arguments of the listener call
     */
    protected final void refuseIfTermEnded(Throwable failure, @Nullable Object... arguments) {

        gate.refuseIfTermEnded(failure, () -> admit(arguments));
    }

    /**
     * Counts a message as being handled until a future completes, on any thread.
     *
     * @param handled the rest of the work; pass it between {@link #enter()} and {@link #leave()}
     * @return a future that completes once the message is no longer counted
     */
    public final CompletableFuture<Void> awaitAsWell(CompletableFuture<Void> handled) {
        return gate.awaitAsWell(handled);
    }

    /**
     * Makes a task part of this thread's work, if it has any: a message, an event, a {@link LeaderOnly} call or the
     * work on a partition. The task's transactions are then fenced, and its {@code @LeaderOnly} calls throw instead of
     * being skipped. Its commits show that the work doesn't hang. The work has to wait for the task.
     *
     * @param task the work for another thread
     * @return the task for that thread
     */
    public static Runnable partOfWork(Runnable task) {
        return LeaderContext.propagate(task);
    }

    private record Adapter(ListenerContainer container) implements ContainerAdapter {
        @Override
        public String name() {
            return container.name;
        }

        @Override
        public void rename(UnaryOperator<String> namesOfIds) {
            container.namesOfIds = namesOfIds;
            String name = namesOfIds.apply(container.name);
            container.name = name;
            container.gate.rename(name);
        }

        @Override
        public SmartLifecycle lifecycle() {
            return container.lifecycle;
        }

        @Override
        public MessageGate gate() {
            return container.gate;
        }

        @Override
        public void holdBack() {
            // Several threads call this.
            synchronized (container) {
                container.holdBack();
            }
        }

        @Override
        public boolean startsByItself() {
            return container.startsByItself();
        }

        @Override
        public boolean isRunning() {
            return container.isRunning();
        }

        @Override
        public @Nullable String failure() {
            return container.failure();
        }

        @Override
        public boolean isDisconnected() {
            return container.isDisconnected();
        }

        @Override
        public boolean isGuarded() {
            return container instanceof GuardedContainer known ? known.guardsAllWork() : container.entered;
        }

        @Override
        public boolean lacksGuard() {
            return !(container instanceof ListenerOwner || container instanceof LeaderContainer) && !isGuarded();
        }

        @Override
        public @Nullable String handlerFailure() {
            return container instanceof RetryingContainer retrying ? retrying.handlerFailure() : null;
        }

        @Override
        public void start() {
            container.start();
        }

        @Override
        public void stop(Runnable whenStopped) {
            container.stop(whenStopped);
        }

        @Override
        public int inFlight() {
            return container.inFlight();
        }

        @Override
        public @Nullable String mainListener() {
            String id = container instanceof DependentContainer dependent ? dependent.mainListener() : null;
            return id == null ? null : container.namesOfIds.apply(id);
        }

        @Override
        public Set<String> outsideSources() {
            return container instanceof EndpointContainer endpoints ? endpoints.outsideSources() : Set.of();
        }

        @Override
        public void awaitQuiet() {
            container.awaitQuiet();
        }

        @Override
        public void admit(@Nullable Object... arguments) {
            container.admit(arguments);
        }

        @Override
        public void refuseIfTermEnded(Throwable failure, @Nullable Object... arguments) {
            container.refuseIfTermEnded(failure, arguments);
        }
    }
}
