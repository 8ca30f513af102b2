package io.leasehold.spring.internal.container;

import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.LeaseStatus;
import io.leasehold.SurrenderReason;
import io.leasehold.internal.Accessor;
import io.leasehold.internal.RunningCalls;
import io.leasehold.internal.election.LeaseMemory;
import io.leasehold.internal.term.Terms;
import io.leasehold.spring.LeadershipLost;
import io.leasehold.spring.ListenerStopPolicy;
import io.leasehold.spring.internal.runtime.Candidacy;
import io.leasehold.spring.internal.runtime.DefaultLease;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import io.leasehold.spring.internal.runtime.ShutdownRenewals;
import io.leasehold.spring.internal.runtime.StopTimeouts;
import io.leasehold.spring.internal.runtime.Waits;
import io.leasehold.spring.internal.work.LeaseJobs;
import io.leasehold.spring.internal.work.LeaseWork;
import io.leasehold.spring.internal.work.TermPreparation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.context.ApplicationContext;
import org.springframework.context.Lifecycle;
import org.springframework.context.event.ApplicationContextEvent;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.context.event.ContextStartedEvent;

/** Runs one lease and its {@link ContainerGroup} in an application context, as {@code LeaderLifecycle} describes. Thread-safe. */
public final class ManagedLease {
    /** Gets the object behind a {@code LeaderLifecycle}. */
    public static final Accessor<ManagedLease> ACCESSOR = new Accessor<>();

    // Applications configure this logger by the name of the public type.
    private static final Logger LOG = LoggerFactory.getLogger("io.leasehold.spring.LeaderLifecycle");

    /** The first term begins before Spring registers the jobs. */
    private static final Duration JOBS_REGISTERED = Duration.ofSeconds(5);

    /** For any other reason, the state may not accept a write. */
    private static final Set<SurrenderReason> ORDERLY =
            Set.of(SurrenderReason.CLOSED, SurrenderReason.STEPPED_DOWN, SurrenderReason.LISTENER_FAILED);

    private enum State {
        /** The context hasn't started this object yet. */
        NEW,
        /** Running, but not in the election: the context is still starting, or this instance isn't a candidate. */
        STARTED,
        /** In the election, as the leader or as a standby. */
        CONTENDING,
        CLOSING,
        /** Still closing, although the context has started again. {@link #STARTED} follows. */
        RESTARTING,
        CLOSED
    }

    private final LeaderLease lease;
    private final List<String> listenerNames;
    private final LeaseRuntime runtime;
    private final TermPreparation preparation;
    private final ContainerGroup group;
    private final LeaseJobs jobs = new LeaseJobs();
    private final ApplicationContext context;
    private final LeadershipEvents events;
    private final ShutdownRenewals renewals;
    private final Duration phaseTimeout;
    private final boolean candidate;
    private final boolean isDefault;

    private volatile ListenerStopPolicy onListenerStop = ListenerStopPolicy.WARN;
    /** The state changes only under this object's lock. */
    private volatile State state = State.NEW;
    /** Completes when the latest close has returned. */
    private volatile CompletableFuture<Void> closed = CompletableFuture.completedFuture(null);

    private volatile boolean applicationStarted;
    private volatile boolean watches;
    private volatile @Nullable Lease surrendered;
    private volatile long acquiredNs;
    private volatile @Nullable FirstStage firstStage;

    /** For how long the context has waited for long jobs before it began to stop its beans. */
    private volatile Duration stopDelay = Duration.ZERO;

    /** The term whose pauses haven't been compared with the work yet. */
    private volatile @Nullable Lease unchecked;

    /** False if the latest term began to end during its preparation. */
    private boolean startsContainers;

    public ManagedLease(
            LeaderLease lease,
            List<String> listenerNames,
            int startAttempts,
            ApplicationContext context,
            Duration phaseTimeout) {
        this.lease = lease;
        this.listenerNames = List.copyOf(listenerNames);
        this.runtime = LeaseRuntime.of(context);
        this.preparation = new TermPreparation(runtime);
        this.group = new ContainerGroup(lease, startAttempts, preparation, runtime);
        this.context = context;
        this.phaseTimeout = phaseTimeout;
        this.isDefault = DefaultLease.isNamed(lease.settings().name(), context.getEnvironment());
        this.candidate = Candidacy.isCandidate(context);
        if (Candidacy.startsPaused(context)) {
            group.admission().pauses().startPaused();
        }
        this.events = new LeadershipEvents(context);
        this.renewals = new ShutdownRenewals(context, phaseTimeout, () -> ShutdownRenewals.termOf(lease), () -> closed);
    }

    public LeaderLease lease() {
        return lease;
    }

    public ContainerGroup group() {
        return group;
    }

    public LeaseWork work() {
        return new LeaseWork(name(), isDefault, lease.keepsState(), group.admission(), group.counts(), jobs, runtime);
    }

    public WorkOperations operations() {
        return new WorkOperations(group, jobs);
    }

    public TermPreparation preparation() {
        return preparation;
    }

    public boolean isCandidate() {
        return candidate;
    }

    /** Lets an instance that is no candidate poll the lease, so that it can name the leader. */
    public void watch() {
        if (!candidate) {
            LeaseMemory.ACCESSOR.get(lease).watchOnly();
            watches = true;
        }
    }

    public RunningCalls calls() {
        return group.admission().runningCalls();
    }

    public void setOnListenerStop(ListenerStopPolicy policy) {
        onListenerStop = policy;
    }

    String name() {
        return lease.settings().name();
    }

    /** The value of {@code lease.listeners}. */
    List<String> listenerNames() {
        return listenerNames;
    }

    /** Doesn't join the election yet. That follows when the context has started. */
    public void start() {
        CompletableFuture<Void> previous;
        synchronized (this) {
            if (isOpen()) {
                return;
            }
            previous = closed;
        }
        // The next term must not begin before the lease is closed.
        previous.join();
        synchronized (this) {
            if (!isRunning()) {
                reopen();
            }
        }
    }

    private synchronized void reopen() {
        closed = new CompletableFuture<>();
        stopDelay = Duration.ZERO;
        state = State.STARTED;
    }

    /** If a stop has outlasted the phase's timeout, this object still counts as running, and the context skips its start. */
    private synchronized void startIfSkipped() {
        if (state == State.CLOSING) {
            state = State.RESTARTING;
        } else if (state == State.CLOSED) {
            reopen();
        }
    }

    public boolean isRunning() {
        State current = state;
        return current != State.NEW && current != State.CLOSED;
    }

    private boolean isOpen() {
        return state == State.STARTED || state == State.CONTENDING;
    }

    public void onContextEvent(ApplicationContextEvent event) {
        renewals.onContextEvent(event);
        if (event.getApplicationContext().equals(context) && isStart(event)) {
            applicationStarted = true;
            // A context that restarts starts every container, even those that were held back.
            group.holdBack();
            if (event instanceof ContextStartedEvent) {
                startIfSkipped();
            }
            contend();
        }
    }

    /** Whether the context has started, for the first time or again. */
    static boolean isStart(ApplicationContextEvent event) {
        return event instanceof ContextRefreshedEvent || event instanceof ContextStartedEvent;
    }

    private synchronized void contend() {
        if ((candidate || watches) && applicationStarted && state == State.STARTED) {

            lease.start();
            state = State.CONTENDING;
        }
    }

    /** Whether this instance may be about to lead. */
    boolean isUndecided() {
        LeaseStatus status = lease.status();
        return switch (status.phase()) {
            case HOLDING -> !group.admission().isOpen();
            case STANDBY ->
                status.currentHolder() == null
                        && status.reachable()
                        && status.stateFailure() == null
                        && status.resting().isZero();
            case DRAINING, CLOSED -> false;
        };
    }

    public void onAcquired(Lease term) {
        Terms.of(term).watch(calls());
        FirstStage stage = new FirstStage(Terms.of(term), group.admission().longRuns(), runtime, phaseTimeout);
        firstStage = stage;
        Terms.of(term).deferDrain(stage::begin);
        acquiredNs = runtime.nowNs();
        surrendered = null;
        unchecked = term;
        LeaseRuntime.runWith(context.getClassLoader(), () -> {
            preparation.run(term, () -> {
                group.beginTerm(term);
                new AcquiredListeners(events, group, runtime, this::hasOtherLeases).prepare(term);
            });
            jobs.onTerm(term);
            startsContainers = !term.isSurrendering();
            logContainers(term, "starting");
            group.startAll(term, onListenerStop);
        });
    }

    private boolean hasOtherLeases() {
        return BeanFactoryUtils.beanNamesForTypeIncludingAncestors(context, LeaderLease.class, true, false).length > 1;
    }

    private void logContainers(Lease term, String action) {
        List<String> names = group.unpausedListeners();
        if (startsContainers && !names.isEmpty()) {
            LOG.info("Lease {}, epoch {}: {} the listener containers {}", name(), term.epoch(), action, names);
        }
    }

    public void onSurrendered(Lease term, SurrenderReason reason) {
        group.beginStop();
        logContainers(term, "stopping");
        jobs.onTerm(null);
        surrendered = term;
        Duration held = Duration.ofNanos(runtime.nowNs() - acquiredNs);
        LeaseRuntime.runWith(context.getClassLoader(), () -> {
            LeadershipLost event = new LeadershipLost(term.name(), term.epoch(), reason, held);
            List<Throwable> failures = new ArrayList<>();
            calls().run("a listener of LeadershipLost", () -> failures.addAll(events.publish(event)));
            group.awaitStopped();
            jobs.writeRecords(term);
            if (ORDERLY.contains(reason)) {
                jobs.handOver(term);
            }
            if (!failures.isEmpty()) {
                IllegalStateException unconfirmed = new IllegalStateException(
                        "A listener of LeadershipLost failed, so the lease expires instead of being released");
                failures.forEach(unconfirmed::addSuppressed);
                throw unconfirmed;
            }
        });
    }

    /** Closes the lease on a worker thread, or on this thread if no worker can be started. */
    public CompletableFuture<Void> closeAsync() {
        return closeAsync(runtime.workers());
    }

    /** Like {@link #closeAsync()}, but the time that the context has waited for long jobs counts towards Spring's timeout. */
    public CompletableFuture<Void> closeInPhase() {
        long leftNs = TimeUnit.NANOSECONDS.convert(phaseTimeout.minus(stopDelay));
        return stopDelay.isZero()
                ? closeAsync()
                : closeAsync().copy().completeOnTimeout(null, leftNs, TimeUnit.NANOSECONDS);
    }

    CompletableFuture<Void> closeAsync(Executor workers) {
        CompletableFuture<Void> done;
        synchronized (this) {
            done = closed;
            boolean wasOpen = isOpen();
            if (isRunning()) {
                state = State.CLOSING;
            }
            if (!wasOpen) {
                return done;
            }
        }
        try {
            renewals.begin();
            workers.execute(() -> close(done));
        } catch (RuntimeException | Error e) {
            close(done);
        }
        return done;
    }

    private void close(CompletableFuture<Void> done) {
        try {
            lease.close();
            group.awaitStoppedOnStandby();
        } catch (RuntimeException e) {
            LOG.error("Lease {} could not be closed", name(), e);
        } finally {
            finishClose(done);
        }
    }

    /** Reopens the lease first, so that the context never sees a stopped lifecycle that then starts by itself. */
    private synchronized void finishClose(CompletableFuture<Void> done) {
        if (state == State.RESTARTING) {
            reopen();
        } else {
            state = State.CLOSED;
        }
        done.complete(null);
    }

    /** To be called after {@link #closeAsync()}. Returns whether the hand-over has waited for long jobs. */
    boolean awaitLongRuns() {
        FirstStage stage = firstStage;
        return stage != null && beginsWork() && stage.await();
    }

    void setStopDelay(Duration delay) {
        stopDelay = delay;
    }

    /** Waits until the term is ending and all containers have begun to stop, for a limited time. */
    void awaitStopping() {
        Waits.pollWhile(
                () -> isRunning() && (beginsWork() || group.isAnyRunning()),
                StopTimeouts.containerStop(lease.settings()));
    }

    private boolean beginsWork() {
        return lease.current().filter(term -> !term.isSurrendering()).isPresent();
    }

    /** Called periodically while the context runs. Doesn't call the containers, which might block. */
    void poll() {
        Lease ended = surrendered;
        if (ended != null) {
            group.report().logIfSlow(ended);
            group.report().warnIfOverdue(ended);
        }
        // No event follows a restore from a process snapshot, or the end of an overdue stop.
        if (context instanceof Lifecycle lifecycle && lifecycle.isRunning()) {
            contend();
        }
        Lease term = unchecked;
        if (term != null && group.admission().isOpen() && runtime.nowNs() - acquiredNs >= JOBS_REGISTERED.toNanos()) {
            unchecked = null;
            operations().warnOfUnknownPauses(term);
        }
        calls().warnOfHanging();
        group.offerIfDue();
        jobs.writeRecordsOn(runtime.workers());
        jobs.controls().values().forEach(LeaseJobs.Control::warnOfLongWait);
    }
}
