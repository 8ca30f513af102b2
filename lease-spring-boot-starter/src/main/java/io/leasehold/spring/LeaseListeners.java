package io.leasehold.spring;

import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.internal.InFlight;
import io.leasehold.spring.ListenersStatus.Stage;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The listener containers and {@link LeaderOnly} methods that follow one lease: how they stand, and what was refused. {@link
 * LeaseFollowers} adds them, {@link LeaderLifecycle} starts and stops them. Safe for use by several threads.
 */
final class LeaseListeners {
    private static final Logger LOG = LoggerFactory.getLogger(LeaseListeners.class);

    /** What a thread works for, and what it goes back to after that. */
    private record Work(Lease term, @Nullable Work before) {}

    private static final ThreadLocal<@Nullable Work> WORK = new ThreadLocal<>();

    private final LeaderLease lease;
    private final int startAttempts;
    private final Executor workers;
    private final InFlight calls = new InFlight();
    private final TermPreparation preparation = new TermPreparation();
    private final LongAdder skipped = new LongAdder();
    private final LongAdder refused = new LongAdder();
    private final ListenersProgress progress;
    private final Map<String, FollowedContainer> containers = new ConcurrentHashMap<>();
    private final AtomicBoolean holdingBack = new AtomicBoolean();
    /** The term for which containers are started. */
    private volatile @Nullable Lease term;
    /** The term that lets work in: longer than the above, until all work has been seen to end. */
    private volatile @Nullable Lease admitting;

    private volatile Consumer<Lease> onWork = begun -> {};
    private volatile @Nullable ContainerSupervisor supervisor;

    /**
     * @param startAttempts how often a container is tried to be started in one term
     * @param workers run what may block
     */
    LeaseListeners(LeaderLease lease, int startAttempts, Executor workers) {
        if (startAttempts < 1) {
            throw new IllegalArgumentException("startAttempts is " + startAttempts + ", and must be 1 or more");
        }
        this.lease = lease;
        this.startAttempts = startAttempts;
        this.workers = workers;
        this.progress = new ListenersProgress(lease.settings().drainTimeout());
    }

    LeaderLease lease() {
        return lease;
    }

    TermPreparation preparation() {
        return preparation;
    }

    ListenersStatus status() {
        return new ListenersStatus(
                progress.stage(),
                progress.since(),
                names(FollowedContainer::isRunning),
                names(container -> !container.isRunning()),
                calls.count()
                        + containers.values().stream()
                                .mapToInt(FollowedContainer::inFlight)
                                .sum(),
                progress.startFailure(),
                progress.startFailures(),
                refused.sum(),
                skipped.sum());
    }

    boolean isAnyRunning() {
        return containers.values().stream().anyMatch(FollowedContainer::isRunning);
    }

    /** Whether a container follows already. One that is registered again under its id replaces the old one when that is quiet. */
    boolean isFollowedBy(String name, @Nullable ListenerContainer found) {
        FollowedContainer known = containers.get(name);
        return known != null && (found == null || known.isSameAs(found) || !known.isQuiet());
    }

    /** A start that is under way knows only the old container, which is replaced afterwards. */
    synchronized void add(ListenerContainer container) {
        if (progress.stage() != Stage.STARTING || !containers.containsKey(container.name())) {
            container.follow(this);
            containers.put(container.name(), new FollowedContainer(container, workers));
        }
    }

    Collection<FollowedContainer> containers() {
        return containers.values();
    }

    /** Keeps all containers from starting by themselves, and has stopped what runs without the lease. */
    void holdBack() {
        RuntimeException failure = null;
        for (FollowedContainer container : containers.values()) {
            try {
                container.holdBack();
            } catch (RuntimeException e) {
                // The others are held back all the same.
                failure = e;
            }
        }
        stopWithoutLease();
        if (failure != null) {
            throw failure;
        }
    }

    /** The same on another thread, because a container may not answer. On the leader, it also supervises the containers. */
    void holdBackSoon() {
        if (!containers.isEmpty() && holdingBack.compareAndSet(false, true)) {
            workers.execute(() -> {
                try {
                    holdBack();
                    supervise();
                } catch (RuntimeException e) {
                    LOG.warn("Lease {}: can't hold back or check a listener container; retrying", name(), e);
                } finally {
                    holdingBack.set(false);
                }
            });
        }
    }

    private void supervise() {
        ContainerSupervisor current = supervisor;
        if (current != null) {
            current.poll(containers.values(), System.nanoTime());
        }
    }

    /** Registers the listener that is called before each message and each call, on its thread. */
    void onWork(Consumer<Lease> listener) {
        onWork = listener;
    }

    /** The term for which this thread handles a message or runs an annotated method; null for none. */
    static @Nullable Lease termAtWork() {
        Work current = WORK.get();
        return current == null ? null : current.term;
    }

    /** Whether a term lets work in. */
    boolean isAdmitting() {
        return admitting != null;
    }

    /** Begins a call of an annotated method, if one may be made now. Only then {@link #endCall()} must follow. */
    boolean beginCall() {
        boolean begun = beginCall(current -> !current.isSurrendering());
        if (!begun) {
            skipped.increment();
        }
        return begun;
    }

    /** The same for a call that is part of a message or of another call. It is also admitted while the term drains. */
    boolean beginRequiredCall() {
        return beginCall(Lease::isHeld);
    }

    private boolean beginCall(Predicate<Lease> admits) {
        // Counted before the look: a surrender that begins after it waits for this call.
        calls.begin();
        boolean begun = false;
        try {
            Lease current = admitting;
            if (current != null && preparation.await() && admits.test(current)) {
                beginWork(current);
                begun = true;
            }
        } finally {
            if (!begun) {
                calls.end();
            }
        }
        return begun;
    }

    void endCall() {
        endWork();
        calls.end();
    }

    /**
     * Notes that this thread works for the term. What it calls meanwhile is part of that work, and is not skipped when the term
     * begins to end: the work could commit without it.
     */
    private void beginWork(Lease current) {
        onWork.accept(current);
        WORK.set(new Work(current, WORK.get()));
    }

    static void endWork() {
        Work ended = WORK.get();
        goOnWith(ended == null ? null : ended.before);
    }

    /** A task that is part of the work of this thread, for another one. */
    static Runnable partOfWork(Runnable task) {
        Work work = WORK.get();
        return () -> {
            Work before = WORK.get();
            goOnWith(work);
            try {
                task.run();
            } finally {
                goOnWith(before);
            }
        };
    }

    private static void goOnWith(@Nullable Work work) {
        if (work == null) {
            WORK.remove();
        } else {
            WORK.set(work);
        }
    }

    /** Begins to handle a message, if one may be handled now. Only then {@link #endWork()} must follow. */
    boolean beginMessage() {
        Lease current = admitting;
        if (current == null || !current.isHeld()) {
            return false;
        }
        beginWork(current);
        return true;
    }

    /** A message was not handled. Its container should not be running. */
    void refused() {
        refused.increment();
        holdBackSoon();
    }

    /** A term has begun: from now on its work is let in, and has to be awaited with {@link #awaitStopped()}. */
    synchronized void beginTerm(Lease begun) {
        term = begun;
        admitting = begun;
        progress.enterWell(Stage.STARTING);
    }

    /**
     * Starts all containers and waits for that, but not beyond the moment when the surrender begins.
     *
     * @throws IllegalStateException when one could not be started: the term is to surrender, which stops all
     */
    void startAll(Lease begun, ListenerStopPolicy onStop) {
        ListenersStart start = new ListenersStart(
                begun,
                lease.settings(),
                () -> begun.equals(term) && begun.isHeld(),
                startAttempts,
                progress::startFailed);
        List<FollowedContainer> all = List.copyOf(containers.values());
        if (start.start(all)) {
            progress.enterWell(Stage.STARTED);
            ContainerSupervisor next =
                    new ContainerSupervisor(begun, lease.settings(), startAttempts, onStop, progress, lease::stepDown);
            next.expectRunning(all);
            supervisor = next;
        }
    }

    /** Tells all containers to stop. */
    synchronized void beginStop() {
        term = null;
        supervisor = null;
        progress.enter(Stage.STOPPING);
        containers.values().forEach(FollowedContainer::stop);
    }

    /** Returns when all work has ended, and none can begin any more; that may be never. */
    void awaitStopped() {
        awaitQuiet();
        // Something may have come in since it was looked at. Nothing does from now on, so a second look is enough.
        admitting = null;
        awaitQuiet();
        progress.enter(Stage.HELD_BACK);
    }

    private void awaitQuiet() {
        calls.awaitNone();
        containers.values().forEach(FollowedContainer::awaitQuiet);
    }

    /** Says once when the drain timeout has passed. Asks no container, which might not answer. */
    void tellWhenOverdue(Lease ended) {
        if (progress.becomesOverdue(ended)) {
            LOG.warn(
                    "Lease {}, epoch {}: work didn't stop in time: listeners {}, and {} calls of @LeaderOnly methods. This"
                            + " instance can't lead again before they return",
                    ended.name(),
                    ended.epoch(),
                    names(FollowedContainer::isStopping),
                    calls.count());
        }
    }

    private void stopWithoutLease() {
        List<FollowedContainer> running = containers.values().stream()
                .filter(FollowedContainer::isRunning)
                .toList();
        synchronized (this) {
            Lease current = term;
            if (current == null || !current.isHeld()) {
                running.forEach(FollowedContainer::stop);
            }
        }
    }

    private List<String> names(Predicate<FollowedContainer> chosen) {
        return containers.values().stream()
                .filter(chosen)
                .map(FollowedContainer::name)
                .sorted()
                .toList();
    }

    private String name() {
        return lease.settings().name();
    }
}
