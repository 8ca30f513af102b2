package io.leasehold.spring;

import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.LeaseListener;
import io.leasehold.LeaseStatus;
import io.leasehold.SurrenderReason;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.context.Lifecycle;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ApplicationContextEvent;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.context.event.ContextStartedEvent;
import org.springframework.core.Ordered;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.util.ClassUtils;

/**
 * Ties a lease to an application context. It contends once the context has started, starts and stops what follows
 * the lease with each term, publishes {@link LeadershipAcquired} and {@link LeadershipLost}, and when the context
 * closes or is stopped it stops the listeners, waits for their work, and releases the lease, in that order. A context that
 * is started again contends again. Safe for use by several threads.
 *
 * <p>It begins to stop when the context begins to close, and its phase makes the context wait for it before clients and
 * connection factories are closed. The wait is bounded by {@code spring.lifecycle.timeout-per-shutdown-phase}; where that
 * is too short the lease may not be released, and another process takes over after the ttl.
 *
 * <p>What {@link #holdingBack} returns has to be a bean of the same context: it finds what follows the lease.
 */
public final class LeaderLifecycle
        implements SmartLifecycle, LeaseListener, ApplicationListener<ApplicationContextEvent>, Ordered {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderLifecycle.class);

    /** Starts after most beans, and stops before them. */
    public static final int PHASE = Integer.MAX_VALUE / 4;

    private static final SimpleAsyncTaskExecutor WORKERS = workers();

    private final LeaderLease lease;
    private final List<String> named;
    private final LeaseListeners followers;
    private final ApplicationContext context;
    private final LeadershipEvents events;
    private final Duration phaseTimeout;
    private volatile ListenerStopPolicy onListenerStop = ListenerStopPolicy.WARN;
    private volatile CompletableFuture<Void> ended = CompletableFuture.completedFuture(null);
    private boolean ending;
    private volatile @Nullable Lease surrendered;
    private volatile boolean refreshed;
    private boolean contending;
    private boolean warned;
    private long acquiredNs;

    /**
     * Becomes a listener of the lease.
     *
     * @param lease the lease; not started yet, and started and closed by nobody else
     * @param named the ids and bean names of the listener containers that follow it, or {@code "*"} for all
     * @param startAttempts how often a container is tried to be started in one term; 1 or more
     * @param context the context whose start and end count
     * @param phaseTimeout how long the context waits for one phase to stop
     */
    public LeaderLifecycle(
            LeaderLease lease,
            List<String> named,
            int startAttempts,
            ApplicationContext context,
            Duration phaseTimeout) {
        this.lease = lease;
        this.named = List.copyOf(named);
        this.followers = new LeaseListeners(lease, startAttempts, WORKERS);
        this.context = context;
        this.events = new LeadershipEvents(context);
        this.phaseTimeout = phaseTimeout;
        lease.addListener(this);
    }

    /**
     * Holds back what follows the leases of an application context, and starts to look for it. Has to be a bean of that context
     * which is not lazy.
     *
     * @param context the context
     * @param leaderOnly knows the annotated methods
     * @param leases the leases; not asked for before all singletons exist, unless a listener bean is lazy
     * @param sources the listener containers; not asked for before all singletons exist
     * @return runs before everything else in the context
     */
    public static SmartLifecycle holdingBack(
            ApplicationContext context,
            LeaderOnlyPostProcessor leaderOnly,
            ObjectProvider<LeaderLifecycle> leases,
            ObjectProvider<ListenerSource> sources) {
        new LazyListeners((ConfigurableListableBeanFactory) context.getAutowireCapableBeanFactory(), leases).create();
        return new LeaseFollowers(context, leaderOnly, leases, sources);
    }

    /**
     * The lease.
     *
     * @return the lease that this object starts and closes
     */
    public LeaderLease lease() {
        return lease;
    }

    /**
     * How the listener containers and {@link LeaderOnly} methods that follow the lease stand.
     *
     * @return a snapshot
     */
    public ListenersStatus listeners() {
        return followers.status();
    }

    /**
     * Sets what the leader does when the application stops a container. Applies from the next term on.
     *
     * @param policy {@link ListenerStopPolicy#WARN} by default
     */
    public void setOnListenerStop(ListenerStopPolicy policy) {
        onListenerStop = policy;
    }

    String name() {
        return lease.settings().name();
    }

    LeaseListeners followers() {
        return followers;
    }

    private static SimpleAsyncTaskExecutor workers() {
        SimpleAsyncTaskExecutor workers = new SimpleAsyncTaskExecutor("lease-listeners-");
        workers.setDaemon(true);
        return workers;
    }

    /** As {@code lease.listeners} names them. */
    List<String> named() {
        return named;
    }

    /** After clients and connection factories when starting, before them when stopping. */
    @Override
    public int getPhase() {
        return PHASE;
    }

    /** Contends only when the context tells that it has started. */
    @Override
    public void start() {
        // A stop that ran into the phase's timeout: the next term must not begin before the lease is closed.
        ended.join();
        synchronized (this) {
            if (isRunning()) {
                return;
            }
            warnOfShortPhase();
            contending = false;
            ending = false;
            ended = new CompletableFuture<>();
        }
    }

    /** Closes the lease and waits for that. */
    @Override
    public void stop() {
        end().join();
    }

    /**
     * Closes the lease without waiting.
     *
     * @param callback called when the lease has been closed
     */
    @Override
    public void stop(Runnable callback) {
        CompletableFuture<Void> unused = end().thenRun(callback);
    }

    @Override
    public boolean isRunning() {
        return !ended.isDone();
    }

    /**
     * Contends when the context has started.
     *
     * @param event an event of any context; only those of the own one count
     */
    @Override
    public void onApplicationEvent(ApplicationContextEvent event) {
        if (!event.getApplicationContext().equals(context)) {
            return;
        }
        if (isStart(event)) {
            refreshed = true;
            // A context that starts again starts every container, held back or not.
            followers.holdBack();
            contend();
        }
    }

    /** Whether the context has finished its first start. The lease doesn't contend before that. */
    boolean hasRefreshed() {
        return refreshed;
    }

    /** Whether the context has started, for the first time or again. */
    static boolean isStart(ApplicationContextEvent event) {
        return event instanceof ContextRefreshedEvent || event instanceof ContextStartedEvent;
    }

    /** Before {@link LeaseFollowers} waits for the election. */
    @Override
    public int getOrder() {
        return LeaseFollowers.ORDER - 1;
    }

    /** Whether this instance may be about to lead. */
    boolean isUndecided() {
        LeaseStatus status = lease.status();
        return switch (status.phase()) {
            case HOLDING -> !followers.isAdmitting();
            case STANDBY ->
                status.currentHolder() == null
                        && status.reachable()
                        && status.stateFailure() == null
                        && status.resting().isZero();
            case DRAINING, CLOSED -> false;
        };
    }

    @Override
    public boolean supportsAsyncExecution() {
        return false;
    }

    @Override
    public void onAcquired(Lease begun) {
        acquiredNs = System.nanoTime();
        surrendered = null;
        withOwnClassLoader(() -> {
            followers.preparation().run(begun, () -> {
                followers.beginTerm(begun);
                events.publish(new LeadershipAcquired(begun.name(), begun.holder(), begun.epoch()));
            });
            followers.startAll(begun, onListenerStop);
        });
    }

    @Override
    public void onSurrendered(Lease term, SurrenderReason reason) {
        followers.beginStop();
        surrendered = term;
        Duration held = Duration.ofNanos(System.nanoTime() - acquiredNs);
        withOwnClassLoader(() -> {
            List<Throwable> failures = events.publish(new LeadershipLost(term.name(), term.epoch(), reason, held));
            followers.awaitStopped();
            if (!failures.isEmpty()) {
                IllegalStateException unconfirmed = new IllegalStateException(
                        "A listener of LeadershipLost failed, so the lease expires instead of being released");
                failures.forEach(unconfirmed::addSuppressed);
                throw unconfirmed;
            }
        });
    }

    /**
     * After a restart by Spring Boot's developer tools, threads of the election may still have the class loader of the
     * earlier context, and those of the listeners would inherit it.
     */
    private void withOwnClassLoader(Runnable work) {
        ClassLoader before = ClassUtils.overrideThreadContextClassLoader(context.getClassLoader());
        try {
            work.run();
        } finally {
            if (before != null) {
                Thread.currentThread().setContextClassLoader(before);
            }
        }
    }

    private synchronized void contend() {
        if (refreshed && !contending && !ending && isRunning()) {
            lease.start();
            contending = true;
        }
    }

    /** Begins to close the lease, and returns at once. */
    synchronized CompletableFuture<Void> end() {
        if (!ending && isRunning()) {
            ending = true;
            CompletableFuture<Void> end = ended;
            WORKERS.execute(() -> close(end));
        }
        return ended;
    }

    /** Returns when the containers have begun to stop, or had the drain timeout to. */
    void awaitStops() {
        ListenerContainer.waitWhile(
                () -> isRunning() && followers.isAnyRunning(), lease.settings().drainTimeout());
    }

    private void close(CompletableFuture<Void> end) {
        try {
            lease.close();
        } catch (RuntimeException e) {
            LOG.error("Lease {} could not be closed", name(), e);
        } finally {
            end.complete(null);
        }
    }

    /** Called again and again while the context runs. Asks no container, which might not answer. */
    void watch() {
        Lease ended = surrendered;
        if (ended != null) {
            followers.tellWhenOverdue(ended);
        }
        // A restore from a checkpoint starts the context again without an event.
        if (context instanceof Lifecycle lifecycle && lifecycle.isRunning()) {
            contend();
        }
    }

    private void warnOfShortPhase() {
        Duration drain = lease.settings().drainTimeout();
        if (!warned && drain.compareTo(phaseTimeout) > 0) {
            warned = true;
            LOG.warn(
                    "Lease {}: the drain timeout is {}, but the context waits only {} for a phase to stop; lengthen"
                            + " spring.lifecycle.timeout-per-shutdown-phase, or the lease may not be released at shutdown",
                    name(),
                    drain,
                    phaseTimeout);
        }
    }
}
