package io.leasehold.spring;

import io.leasehold.LeaderLease;
import io.leasehold.NotHolderException;
import io.leasehold.internal.InFlight;
import io.leasehold.spring.internal.Causes;
import io.leasehold.state.StateFenceException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.aopalliance.intercept.MethodInterceptor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.context.SmartLifecycle;

/**
 * A listener container that can follow a lease. This class starts and stops any {@link SmartLifecycle}. It relies on the
 * callback of {@link SmartLifecycle#stop(Runnable)} to know when the last message has been handled.
 *
 * <p>A subclass can do more: {@link #holdBack()} puts a guard in front of the container's listener, see {@link #guarded}. It
 * calls {@link #enter()} before each message and {@link #leave()} after it. Messages that arrive without the lease are then
 * refused, and the lease is not released while a message is being handled.
 *
 * <p>Safe for use by several threads.
 */
public class ListenerContainer {
    private static final Logger LOG = LoggerFactory.getLogger(ListenerContainer.class);
    private static final Duration LONGEST_REFUSAL = Duration.ofSeconds(1);
    private static final long LOOK_AGAIN_NS = TimeUnit.MILLISECONDS.toNanos(1);

    private final String name;
    private final SmartLifecycle lifecycle;
    private final InFlight messages = new InFlight();
    private final AtomicBoolean refusing = new AtomicBoolean();
    private volatile @Nullable LeaseListeners followers;

    /**
     * A container that follows no lease yet.
     *
     * @param name the listener's id or the bean's name
     * @param lifecycle starts and stops the container
     */
    public ListenerContainer(String name, SmartLifecycle lifecycle) {
        this.name = name;
        this.lifecycle = lifecycle;
    }

    /**
     * What {@code lease.listeners}, logs and the health call this container.
     *
     * @return the listener's id or the bean's name
     */
    public final String name() {
        return name;
    }

    /** Whether both are the same container: sources make new objects of this class again and again. */
    final boolean isSameAs(ListenerContainer other) {
        return lifecycle == other.lifecycle;
    }

    /** Follows a lease from now on. */
    final void follow(LeaseListeners listeners) {
        followers = listeners;
    }

    /**
     * The lease that this container follows.
     *
     * @return the lease
     * @throws NullPointerException when it follows none
     */
    protected final LeaderLease lease() {
        return Objects.requireNonNull(followers, "follows no lease").lease();
    }

    /**
     * Keeps the context from starting the container, and puts the guard in front of its listener. Called only for a container
     * that follows a lease, again and again; does nothing if it was done before.
     */
    protected void holdBack() {
        // SmartLifecycle tells whether it starts by itself, but can't be told not to.
    }

    /**
     * Whether the context would start the container although it is held back.
     *
     * @return true to have the application refused at the start
     */
    protected boolean startsByItself() {
        return lifecycle.isAutoStartup();
    }

    /**
     * Whether the container runs.
     *
     * @return false as soon as a stop has begun
     */
    protected boolean isRunning() {
        return lifecycle.isRunning();
    }

    /**
     * Why the container no longer consumes, although the application didn't stop it. The leader polls this method. After a
     * failure it stops the container if that still runs, and starts it again. After repeated failures it steps down.
     *
     * @return the cause, without message contents; null if the container works, recovers by itself, was stopped on purpose, or
     *     was started again since the failure
     */
    protected @Nullable String failure() {
        return null;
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

    /**
     * How many messages are being handled.
     *
     * @return the calls of {@link #enter()} without their {@link #leave()}
     */
    protected int inFlight() {
        return messages.count();
    }

    /** Whether a message is being handled, without asking the container, which might not answer. */
    final boolean isHandling() {
        return messages.count() > 0;
    }

    /** Waits until no message is being handled. */
    protected final void awaitQuiet() {
        // Messages of a container that was started again never end.
        waitWhile(() -> !isRunning() && inFlight() > 0);
    }

    /**
     * Waits for something that no callback tells. An interrupt does not end the wait.
     *
     * @param condition is asked again every millisecond, until it is false
     */
    protected static void waitWhile(BooleanSupplier condition) {
        boolean interrupted = false;
        while (condition.getAsBoolean()) {
            LockSupport.parkNanos(LOOK_AGAIN_NS);
            // Otherwise the next pause would not be one.
            interrupted |= Thread.interrupted();
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** The same, but not for longer than the limit. */
    static void waitWhile(BooleanSupplier condition, Duration limit) {
        long begunNs = System.nanoTime();
        waitWhile(() -> System.nanoTime() - begunNs < limit.toNanos() && condition.getAsBoolean());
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
     * The same for a container that looks for more than the interfaces of its listener.
     *
     * @param <L> a type that the proxy has too
     * @param listener the container's listener
     * @param customizer changes the proxy before it is made
     * @return the proxy
     */
    @SuppressWarnings("unchecked")
    protected final <L> L guarded(L listener, Consumer<ProxyFactory> customizer) {
        return (L) new ListenerGuard(this).proxy(listener, customizer);
    }

    /**
     * The guard alone, for a proxy that the container has made.
     *
     * @return what to add as its first advice
     */
    protected final MethodInterceptor guard() {
        return new ListenerGuard(this);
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
     * Called by the guard before each message. A subclass can tell the container in its own way that a message is refused. It
     * has to call {@link #enter()}.
     *
     * @param arguments what the container has called the listener with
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
        // Counted before the look: whoever ends the term after it waits for this message.
        messages.begin();
        boolean begun = false;
        try {
            LeaseListeners current = followers;
            if (current != null && !current.beginMessage()) {
                refuse(current);
            }
            refusing.set(false);
            begun = true;
        } finally {
            if (!begun) {
                messages.end();
            }
        }
    }

    /**
     * To be called after a message has been handled, well or not, on the thread that called {@link #enter()}. For work that goes on
     * elsewhere there are {@link #awaitAsWell} and {@link #partOfWork}.
     */
    public final void leave() {
        if (followers != null) {
            LeaseListeners.endWork();
        }
        messages.end();
    }

    /**
     * Refuses a message whose listener has failed because the term has ended, by throwing what {@link #admit} throws. Returns
     * for any other failure. To be called while the message still counts as being handled. The guard does this itself.
     *
     * @param failure what the listener has thrown
     * @param arguments what the container has called the listener with
     */
    protected final void refuseIfTermEnded(Throwable failure, @Nullable Object... arguments) {
        if (Causes.include(failure, NotHolderException.class) || Causes.include(failure, StateFenceException.class)) {
            // No new term begins while a message is being handled, so this checks the term of the message.
            admit(arguments);
            leave();
        }
    }

    /**
     * Counts a message as being handled until a future is complete, whatever thread that is on.
     *
     * @param handled the rest of the work; to be called between {@link #enter()} and {@link #leave()}
     * @return the same, complete once it isn't counted any more
     */
    public final CompletableFuture<Void> awaitAsWell(CompletableFuture<Void> handled) {
        messages.begin();
        return handled.whenComplete((done, failure) -> messages.end());
    }

    /**
     * Makes a task part of the message that this thread handles, if it handles one.
     *
     * @param task what another thread will do
     * @return the task for that thread
     */
    public static Runnable partOfWork(Runnable task) {
        return LeaseListeners.partOfWork(task);
    }

    private void refuse(LeaseListeners current) {
        if (refusing.compareAndSet(false, true)) {
            LOG.warn("Listener {} received a message while this process does not hold the lease; it is refused", name);
        }
        current.refused();
        // The broker redelivers a refused message at once and counts the attempts, so the container stops first.
        waitWhile(this::isRunning, LONGEST_REFUSAL);
        throw new NotHolderException(
                "Listener " + name + " received a message while this process does not hold the lease");
    }
}
