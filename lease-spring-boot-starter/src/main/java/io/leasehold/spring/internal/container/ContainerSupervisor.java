package io.leasehold.spring.internal.container;

import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.spring.ListenerStopPolicy;
import io.leasehold.spring.internal.FailureStreak;
import io.leasehold.spring.internal.FailureStreak.Kind;
import io.leasehold.spring.internal.LeaseRuntime;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps one container running for one term. It starts the container, and starts it again after each failure, with the pauses of
 * its {@link FailureStreak}. The failures are forgotten once the container has run for a ttl. Thread-safe.
 */
final class ContainerSupervisor {
    private static final Logger LOG = LoggerFactory.getLogger(ContainerSupervisor.class);

    /**
     * What the supervisors of a term share.
     *
     * @param onFailure called after each failed attempt
     */
    record Setup(LeaderLease lease, Lease term, ListenerStopPolicy onStop, LeaseRuntime runtime, Runnable onFailure) {}

    private enum State {
        BACKING_OFF,
        STARTING,
        /** The start hasn't returned within a ttl. */
        HANGING,
        RUNNING,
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
    private long sinceNs;
    private CompletableFuture<Void> start = CompletableFuture.completedFuture(null);
    private @Nullable String loggedCause;

    ContainerSupervisor(ManagedContainer container, Setup setup) {
        this.container = container;
        this.streak = container.streak();
        this.setup = setup;
        this.ttlNs = setup.lease.settings().ttl().toNanos();
    }

    /** Doesn't block. The result completes when a start has succeeded. */
    synchronized CompletableFuture<Void> start() {
        streak.resume();
        enter(State.BACKING_OFF);
        proceed();
        return started;
    }

    /** To be called at the end of the term, so that the timer doesn't keep this object. */
    void cancel() {
        alarm.cancel(false);
    }

    boolean hangs() {
        return state == State.HANGING;
    }

    /** Checks a container that should be running, which may block. Also makes up for a lost signal. */
    synchronized void poll() {
        boolean wasStarted = state != State.BACKING_OFF && !isStarting();
        proceed();
        if (wasStarted && !setup.term.isSurrendering()) {
            check();
        }
    }

    private boolean isStarting() {
        return state == State.STARTING || state == State.HANGING;
    }

    /** Takes the step that is due after a pause, a start or a timeout. */
    private synchronized void proceed() {
        if (setup.term.isSurrendering()) {
            return;
        }
        if (state == State.BACKING_OFF) {
            long leftNs = streak.pauseLeftNs();
            if (leftNs > 0) {
                proceedAfter(leftNs);
            } else {
                attempt();
            }
        } else if (isStarting() && start.isDone()) {
            returned();
        } else if (state == State.STARTING && hasLastedATtl()) {
            enter(State.HANGING);
            String cause = "it did not start within a ttl";
            report(streak.hangs(subject(), cause), cause, null);
        }
    }

    private void attempt() {
        streak.attemptBegins();
        enter(State.STARTING);
        proceedAfter(ttlNs);
        start = container.start(() -> !setup.term.isSurrendering());
        // On a worker, because the thread that completes the start may hold the container's lock.
        CompletableFuture<Void> unused = start.whenComplete((done, failure) -> setup.runtime.tryRun(this::proceed));
    }

    private void returned() {
        cancel();
        Throwable thrown = start.handle((done, failure) -> failure).join();
        if (thrown == null) {
            runs();
            started.complete(null);
        } else {
            Throwable cause = thrown.getCause() == null ? thrown : thrown.getCause();
            failed(cause.toString(), cause);
        }
    }

    private void runs() {
        if (streak.failure() != null) {
            LOG.info("Lease {}: listener {} runs again", setup.term.name(), container.name());
        }
        streak.runsAgain();
        enter(State.RUNNING);
    }

    private void check() {
        String failure = container.failure();
        if (failure != null) {
            failed(failure, null);
        } else if (!container.isRunning()) {
            stopped();
        } else if (state != State.RUNNING) {
            enter(State.RUNNING);
        } else if (hasLastedATtl()) {
            streak.reset();
            loggedCause = null;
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
        if (state == State.RUNNING) {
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
                    "Lease {}: listener {} was stopped on the leader; stepping down",
                    setup.term.name(),
                    container.name());
            setup.lease.stepDown();
        } else {
            LOG.warn(
                    "Lease {}: listener {} was stopped on the leader, so no instance consumes its messages. Start it"
                            + " again, or set lease.on-listener-stop=step-down to let another instance take over",
                    setup.term.name(),
                    container.name());
        }
    }

    private String subject() {
        return "Listener " + container.name();
    }

    private void proceedAfter(long delayNs) {
        cancel();
        alarm = setup.runtime.runAfter(delayNs, this::proceed);
    }

    private boolean hasLastedATtl() {
        return setup.runtime.nowNs() - sinceNs >= ttlNs;
    }

    private void enter(State next) {
        state = next;
        sinceNs = setup.runtime.nowNs();
    }
}
