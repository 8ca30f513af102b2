package io.leasehold.spring.internal.container;

import io.leasehold.Lease;
import io.leasehold.LeaseSettings;
import io.leasehold.spring.ListenerStopPolicy;
import io.leasehold.spring.internal.Waits;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.backoff.BackOffExecution;

/**
 * Watches the started containers of one term. It restarts a container that has failed, with the back-off of a failed start,
 * and steps down after repeated failures. A container's failures are forgotten once it has run for a ttl. Used by one thread
 * at a time.
 */
final class ContainerSupervisor {
    private static final Logger LOG = LoggerFactory.getLogger(ContainerSupervisor.class);

    private enum State {
        RUNNING,
        /** Seen stopped once. The next poll shows whether it was a lasting stop, a restart, or a failure that is reported late. */
        STOP_SEEN,
        STOPPED,
        BACKING_OFF,
        RESTARTING
    }

    private final Lease term;
    private final LeaseSettings settings;
    private final int attempts;
    private final ListenerStopPolicy onStop;
    private final GroupProgress progress;
    private final Runnable stepDown;
    private final Map<ManagedContainer, Supervised> supervised = new HashMap<>();

    ContainerSupervisor(
            Lease term,
            LeaseSettings settings,
            int attempts,
            ListenerStopPolicy onStop,
            GroupProgress progress,
            Runnable stepDown) {
        this.term = term;
        this.settings = settings;
        this.attempts = attempts;
        this.onStop = onStop;
        this.progress = progress;
        this.stepDown = stepDown;
    }

    /** Records the containers that were started for the term. A container that is registered later counts once it runs. */
    void expectRunning(Collection<ManagedContainer> containers) {
        containers.forEach(container -> supervised.put(container, new Supervised(container, State.RUNNING)));
    }

    void poll(Collection<ManagedContainer> containers, long nowNs) {
        supervised.keySet().retainAll(Set.copyOf(containers));
        for (ManagedContainer container : containers) {
            if (term.isSurrendering()) {
                return;
            }
            supervised
                    .computeIfAbsent(container, added -> new Supervised(added, State.STOPPED))
                    .poll(nowNs);
        }
        if (supervised.values().stream().noneMatch(Supervised::isFailing)) {
            progress.recovered();
        }
    }

    private final class Supervised {
        private final ManagedContainer container;
        private State state;
        private long sinceNs;
        private int failures;
        private BackOffExecution backOff = Waits.backOff(settings);
        private long pauseNs;
        private CompletableFuture<Void> restart = CompletableFuture.completedFuture(null);

        Supervised(ManagedContainer container, State state) {
            this.container = container;
            this.state = state;
        }

        boolean isFailing() {
            return state == State.BACKING_OFF || state == State.RESTARTING;
        }

        void poll(long nowNs) {
            if (state == State.BACKING_OFF) {
                if (nowNs - sinceNs >= pauseNs) {
                    restart = container.start(() -> !term.isSurrendering());
                    enter(State.RESTARTING, nowNs);
                }
            } else if (state == State.RESTARTING && !restart.isDone()) {
                if (hasLastedATtl(nowNs)) {
                    giveUp("Listener " + container.name() + " did not restart within a ttl");
                }
            } else if (state == State.RESTARTING && restart.isCompletedExceptionally()) {
                failed(ContainerStarter.causeOf(restart).toString(), nowNs);
            } else {
                check(nowNs);
            }
        }

        private void check(long nowNs) {
            String failure = container.failure();
            if (failure != null) {
                failed(failure, nowNs);
            } else if (container.isRunning()) {
                running(nowNs);
            } else if (state == State.STOP_SEEN) {
                enter(State.STOPPED, nowNs);
                stoppedByApplication();
            } else if (state != State.STOPPED) {
                enter(State.STOP_SEEN, nowNs);
            }
        }

        private void running(long nowNs) {
            if (state == State.RESTARTING) {
                LOG.info("Lease {}: listener {} was restarted", term.name(), container.name());
            }
            if (state != State.RUNNING) {
                enter(State.RUNNING, nowNs);
            } else if (failures > 0 && hasLastedATtl(nowNs)) {
                failures = 0;
                backOff = Waits.backOff(settings);
            }
        }

        private void failed(String cause, long nowNs) {
            failures++;
            enter(State.BACKING_OFF, nowNs);
            String failure =
                    "Listener " + container.name() + " failed, attempt " + failures + " of " + attempts + ": " + cause;
            if (failures >= attempts) {
                giveUp(failure);
                return;
            }
            progress.startFailed(failure);
            LOG.warn("Lease {}: {}; restarting it", term.name(), failure);
            pauseNs = TimeUnit.MILLISECONDS.toNanos(backOff.nextBackOff());
            container.stop();
        }

        private void giveUp(String failure) {
            progress.startFailed(failure);
            LOG.warn("Lease {}: {}; stepping down", term.name(), failure);
            stepDown.run();
        }

        private void stoppedByApplication() {
            if (onStop == ListenerStopPolicy.STEP_DOWN) {
                LOG.warn(
                        "Lease {}: listener {} was stopped on the leader; stepping down",
                        term.name(),
                        container.name());
                stepDown.run();
            } else {
                LOG.warn(
                        "Lease {}: listener {} was stopped on the leader, so no instance consumes its messages. Start it"
                                + " again, or set lease.on-listener-stop=step-down to let another instance take over",
                        term.name(),
                        container.name());
            }
        }

        private boolean hasLastedATtl(long nowNs) {
            return nowNs - sinceNs >= settings.ttl().toNanos();
        }

        private void enter(State next, long nowNs) {
            state = next;
            sinceNs = nowNs;
        }
    }
}
