package io.leasehold.spring.internal.container;

import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.internal.Causes;
import io.leasehold.internal.LeaseClock;
import io.leasehold.spring.ListenerStopPolicy;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import io.leasehold.spring.internal.stream.StreamLifecycle;
import io.leasehold.spring.internal.work.FailureStreak;
import io.leasehold.spring.internal.work.FailureStreak.Kind;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps one container running for one term. It starts the container, and starts it again after each failure, with the pauses of
 * its {@link FailureStreak}. The failures are forgotten once the container has run for a ttl. Thread-safe.
 */
final class ContainerSupervisor {
    private static final Logger LOG = LoggerFactory.getLogger(ContainerSupervisor.class);
    private static final int TTLS_UNTIL_HANGING = 10;

    /**
     * What the supervisors of a term share.
     *
     * @param onFailure called after each failed attempt
     */
    record Setup(
            LeaderLease lease,
            Lease term,
            ListenerStopPolicy onStop,
            Predicate<ManagedContainer> mustPause,
            LeaseRuntime runtime,
            Runnable onFailure) {}

    private enum State {
        /** Stopped by an operator. */
        PAUSED,
        BACKING_OFF,
        STARTING,
        /** The start hasn't returned within a ttl. It may be waiting for a connect timeout. */
        SLOW,
        /** The start probably never returns. */
        HANGING,
        RUNNING,
        /** Running without a connection to its source, for less than a ttl. */
        CONNECTING,
        /** Running without a connection for a ttl or more, which counts as a failure. */
        DISCONNECTED,
        /** Running, but all its messages have failed for a ttl or more, which counts as a failure. */
        HANDLER_FAILS,
        /** Seen stopped once. The next poll shows whether it was a lasting stop, a restart, or a failure that is reported late. */
        STOP_SEEN,
        /** Stopped by the application, or registered during the term and not started yet. */
        STOPPED
    }

    private final ManagedContainer container;
    private final FailureStreak streak;
    private final Setup setup;
    private final long ttlNs;
    private final CompletableFuture<Void> started = new CompletableFuture<>();

    private volatile State state = State.STOPPED;
    private volatile Future<?> alarm = CompletableFuture.completedFuture(null);
    private volatile boolean retired;
    private volatile boolean resuming;
    private volatile boolean startWasPaused;
    private volatile long finishedAtFailure;
    private long sinceNs;
    private CompletableFuture<Void> start = CompletableFuture.completedFuture(null);
    private @Nullable String loggedCause;

    /** The number of handled messages at a restart whose outcome hasn't been logged yet. */
    private @Nullable Long handledAtRestart;

    ContainerSupervisor(ManagedContainer container, Setup setup) {
        this.container = container;
        this.streak = container.streak();
        this.setup = setup;
        this.ttlNs = setup.lease.settings().ttl().toNanos();
    }

    /** Doesn't block. The result completes when a start has succeeded, or the container is replaced. */
    synchronized CompletableFuture<Void> start() {
        enter(State.BACKING_OFF);
        proceed();
        return started;
    }

    /** To be called at the end of the term, so that the timer doesn't keep this object. */
    void cancelAlarm() {
        alarm.cancel(false);
    }

    /** Ends the supervision of a container that was replaced. Returns whether it was being retried. Doesn't block. */
    boolean retire() {
        retired = true;
        cancelAlarm();
        started.complete(null);
        boolean retried = isPaused() || state == State.BACKING_OFF || awaitsStart();
        if (retried) {
            // A start may have begun just now.
            container.stop();
        }
        return retried;
    }

    private boolean isWanted() {
        return !retired && !setup.term.isSurrendering();
    }

    /** Whether a start is in progress that can be expected to return, and that a release would wait for. */
    boolean isStarting() {
        return (state == State.STARTING || state == State.SLOW) && !container.awaitsLostSource();
    }

    boolean isPaused() {
        return state == State.PAUSED;
    }

    /** Whether the container should be running. False during a pause, and during the first start after it. */
    boolean isExpected() {
        return !isPaused() && !resuming;
    }

    /** Whether the container has stopped without a failure, so that it isn't retried, or a stream's event hangs. */
    boolean isStalled() {
        // The state is read twice, because this class may start or stop the container while it is being asked.
        boolean stopped =
                wasStarted() && !container.isRunning() && container.failure() == null && wasStarted() && isWanted();
        return (stopped && streak.failure() == null && !streak.isExhausted())
                || container.stream().anyMatch(StreamLifecycle::hangs);
    }

    private boolean wasStarted() {
        return switch (state) {
            case PAUSED, BACKING_OFF, STARTING, SLOW, HANGING -> false;
            default -> true;
        };
    }

    boolean hangs() {
        return state == State.HANGING;
    }

    /**
     * Whether an offer should wait for its running messages. A failed container that goes from one prefetched message to the next
     * would only make the offer wait in vain.
     */
    boolean delaysOffer() {
        boolean failing = state == State.DISCONNECTED || state == State.HANDLER_FAILS;
        return container.hasMessages() && !(failing && container.finishedMessages() != finishedAtFailure);
    }

    /** Checks a container that should be running, which may block. Also makes up for a lost signal. */
    synchronized void poll() {
        boolean wasStarted = wasStarted();
        proceed();
        if (wasStarted && isWanted() && !isPaused()) {
            check();
        }
    }

    private boolean awaitsStart() {
        return state == State.STARTING || state == State.SLOW || hangs();
    }

    /** Takes the step that is due after a back-off, a start, a timeout, or a change of the pauses. */
    synchronized void proceed() {
        if (!isWanted()) {
            return;
        }
        if (setup.mustPause.test(container)) {
            pause();
        } else if (isPaused()) {
            resume();
        } else if (state == State.BACKING_OFF) {
            long leftNs = streak.pauseLeftNs();
            if (leftNs > 0) {
                proceedAfter(leftNs);
            } else {
                attempt();
            }
        } else if (awaitsStart() && start.isDone()) {
            returned();
        } else if (state == State.STARTING && hasLasted(1)) {
            state = State.SLOW;
            resuming = false;
            proceedAfter(sinceNs + TTLS_UNTIL_HANGING * ttlNs - setup.runtime.nowNs());
            String cause = "it did not start within a ttl";
            String failure = container.awaitsLostSource()
                    ? streak.keepsFailing(subject() + " still has no connection to its source")
                    : streak.takesTooLong(subject(), cause);
            report(failure, cause, null);
        } else if (state == State.SLOW && hasLasted(TTLS_UNTIL_HANGING)) {
            enter(State.HANGING);
            String cause = "it did not start within " + TTLS_UNTIL_HANGING + " times the ttl";
            report(streak.failed(subject(), Kind.CONNECTION, cause), cause, null);
        }
    }

    /** Also stops a container that other code has started during the pause. */
    private void pause() {
        if (!isPaused() || container.isRunning()) {
            cancelAlarm();
            enter(State.PAUSED);
            container.stop();
            container.streaks().forEach(FailureStreak::reset);
            started.complete(null);
        }
    }

    /** A message from before the pause finishes first, or the next one could overtake it. A later poll tries again. */
    private void resume() {
        if (!container.hasMessages()) {
            resuming = true;
            container.streaks().forEach(FailureStreak::reset);
            attempt();
        }
    }

    private void attempt() {
        startWasPaused = false;
        streak.attemptBegins();
        enter(State.STARTING);
        proceedAfter(ttlNs);
        start = container.start(this::mayStart);
        // On a worker, because the thread that completes the start may hold the container's lock.
        CompletableFuture<Void> unused = start.whenComplete((done, failure) -> setup.runtime.tryRun(this::proceed));
    }

    /** Asked when a queued start has its turn. */
    private boolean mayStart() {
        startWasPaused = setup.mustPause.test(container);
        return isWanted() && !startWasPaused;
    }

    private void returned() {
        if (startWasPaused) {
            // The pause has ended before this supervisor saw it.
            attempt();
            return;
        }
        resuming = false;
        cancelAlarm();
        Throwable thrown = start.handle((done, failure) -> failure).join();
        if (thrown == null) {
            handledAtRestart = streak.failure() == null ? null : container.handledMessages();
            runs();
            started.complete(null);
        } else {
            Throwable cause = thrown.getCause() == null ? thrown : thrown.getCause();
            // The message may quote a password, and the endpoints show this text.
            failed(Causes.rootType(cause), cause);
        }
    }

    private void runs() {
        streak.runsAgain();
        enter(State.RUNNING);
    }

    /** A start that returns proves nothing, because a client may subscribe in the background. */
    private void checkRecovery() {
        if (handledAtRestart != null && container.handledMessages() > handledAtRestart) {
            logRecovery("runs again");
        }
        if (hasLasted(1)) {
            if (handledAtRestart != null) {
                logRecovery("has reported no further failure for " + LeaseClock.seconds(ttlNs));
            }
            streak.reset();
            loggedCause = null;
        }
    }

    private void logRecovery(String evidence) {
        handledAtRestart = null;
        LOG.info("Lease {}: listener {} {}", setup.term.name(), container.name(), evidence);
    }

    private void check() {
        String failure = container.failure();
        String handlerFailure = container.handlerFailure();
        if (failure != null) {
            failed(failure, null);
        } else if (!container.isRunning()) {
            stopped();
        } else if (container.isDisconnected()) {
            disconnected();
        } else if (handlerFailure != null) {
            keepsFailing(State.HANDLER_FAILS, handlerFailure);
        } else if (streak.failure() != null) {
            // After a successful start, only a lost connection or a failing handler leaves a failure behind.
            logRecovery("runs again");
            runs();
        } else if (state != State.RUNNING) {
            enter(State.RUNNING);
        } else {
            checkRecovery();
        }
    }

    /** The container isn't stopped, because it reconnects by itself, as it does without a lease. */
    private void disconnected() {
        if (state == State.CONNECTING && hasLasted(1)) {
            keepsFailing(State.DISCONNECTED, "has had no connection to its source for " + LeaseClock.seconds(ttlNs));
        } else if (state != State.CONNECTING && state != State.DISCONNECTED) {
            enter(State.CONNECTING);
        }
    }

    private void keepsFailing(State failing, String problem) {
        if (state != failing) {
            finishedAtFailure = container.finishedMessages();
            enter(failing);
            report(streak.keepsFailing(subject() + " " + problem), failing.name(), null);
        }
    }

    private void failed(String cause, @Nullable Throwable thrown) {
        enter(State.BACKING_OFF);
        container.stop();
        report(streak.failed(subject(), Kind.CONNECTION, cause), cause, thrown);
        proceed();
    }

    /** An outage can last for hours, so a cause is a warning only the first time. */
    private void report(String failure, String cause, @Nullable Throwable thrown) {
        if (cause.equals(loggedCause)) {
            LOG.debug("Lease {}: {}; retrying", setup.term.name(), failure, thrown);
        } else {
            LOG.warn("Lease {}: {}; retrying", setup.term.name(), failure, thrown);
        }
        loggedCause = cause;
        setup.onFailure.run();
    }

    private void stopped() {
        // A RabbitMQ container reports a consumer's failure only after its other consumers have ended.
        if (container.awaitsConsumers()) {
            return;
        }
        if (state != State.STOP_SEEN && state != State.STOPPED) {
            enter(State.STOP_SEEN);
        } else if (state == State.STOP_SEEN) {
            enter(State.STOPPED);
            streak.reset();
            stoppedByApplication();
        }
    }

    private void stoppedByApplication() {
        if (setup.onStop == ListenerStopPolicy.STEP_DOWN) {
            LOG.warn(
                    "Lease {}: listener {} was stopped on the leader, or has never run; stepping down",
                    setup.term.name(),
                    container.name());
            setup.lease.stepDown();
        } else {
            LOG.warn(
                    "Lease {}: listener {} was stopped on the leader, or has never run, so no instance consumes its"
                            + " messages. Start it, or set lease.on-listener-stop=step-down to let another instance take"
                            + " over. If its start() can't start it yet, throw an exception there, and the leader retries",
                    setup.term.name(),
                    container.name());
        }
    }

    private String subject() {
        return "Listener " + container.name();
    }

    private void proceedAfter(long delayNs) {
        cancelAlarm();
        alarm = setup.runtime.runAfter(delayNs, this::proceed);
    }

    private boolean hasLasted(int ttls) {
        return setup.runtime.nowNs() - sinceNs >= ttls * ttlNs;
    }

    private void enter(State next) {
        if (next == State.CONNECTING) {
            container.setOutage(new Outage(setup.runtime, ttlNs));
        } else if (next == State.RUNNING || next == State.HANDLER_FAILS) {
            container.setOutage(null);
        }
        state = next;
        sinceNs = setup.runtime.nowNs();
    }
}
