package io.leasehold.spring.internal.container;

import io.leasehold.Lease;
import io.leasehold.spring.ListenersStatus;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.internal.stream.StreamBean;
import io.leasehold.spring.internal.stream.StreamLifecycle;
import io.leasehold.spring.internal.work.FailureStreak;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The condition of a {@link ContainerGroup}, for the status, the meters, the health and the log. It starts and stops
 * nothing. Thread-safe.
 */
public final class GroupReport {
    private static final Logger LOG = LoggerFactory.getLogger(ContainerGroup.class);

    private final ContainerGroup group;
    private final GroupProgress progress;
    private final LongAdder refused = new LongAdder();
    private final LongAdder startFailures = new LongAdder();

    GroupReport(ContainerGroup group, GroupProgress progress) {
        this.group = group;
        this.progress = progress;
    }

    /** A meter calls only the method of its own component. */
    public ListenersStatus status() {
        return new ListenersStatus(
                stage(),
                progress.since(),
                running(),
                stopped(),
                inFlight(),
                startFailure(),
                startFailures(),
                refusedMessages(),
                skippedCalls());
    }

    public Stage stage() {
        return progress.stage();
    }

    public List<String> running() {
        return group.names(ManagedContainer::consumes);
    }

    public List<String> stopped() {
        return group.names(container -> !container.consumes() && (isExpected(container) || awaitsMessage(container)));
    }

    public int inFlight() {
        return group.admission().callCount()
                + group.containers().stream()
                        .mapToInt(ManagedContainer::inFlight)
                        .sum();
    }

    private @Nullable String startFailure() {
        Stream<FailureStreak> ofStarts = Stream.concat(
                Stream.of(group.preparationStreak()),
                group.containers().stream().map(ManagedContainer::streak));
        return Stream.concat(ofStarts.map(FailureStreak::failure), streams().map(StreamBean::failure))
                .filter(Objects::nonNull)
                .findFirst()
                .or(() -> delayedResume(container -> true))
                .orElse(null);
    }

    public long startFailures() {
        return startFailures.sum() + streams().mapToLong(StreamBean::failures).sum();
    }

    public long refusedMessages() {
        return refused.sum();
    }

    public long skippedCalls() {
        return group.counts().skippedCalls();
    }

    private Stream<StreamBean> streams() {
        return group.containers().stream().flatMap(ManagedContainer::stream).map(StreamLifecycle::bean);
    }

    /** See {@link io.leasehold.spring.LeaderLifecycle#isDegraded()}. */
    public boolean isDegraded() {
        return group.hasTerm()
                && expected().anyMatch(ManagedContainer::keepsFailing)
                && expected().allMatch(container -> container.keepsFailing() || container.isHealthy());
    }

    /**
     * Whether work doesn't run and isn't retried: the term's preparation hasn't ended, or a container is {@linkplain
     * ContainerSupervisor#isStalled() stalled}. A retry passes through neither state.
     */
    public boolean isStalled() {
        TermSupervisor current = group.supervisor();
        return current == null
                ? group.hasTerm() && group.preparationStreak().failure() == null
                : current.isAny(ContainerSupervisor::isStalled);
    }

    Stream<FailureStreak> streaks() {
        return expected().flatMap(ManagedContainer::streaks);
    }

    /** Paused work hasn't failed. */
    private Stream<ManagedContainer> expected() {
        return group.containers().stream().filter(this::isExpected);
    }

    private boolean isExpected(ManagedContainer container) {
        TermSupervisor current = group.supervisor();
        return current == null || current.matches(container, ContainerSupervisor::isExpected);
    }

    /** Whether the container was resumed, but can't start before a message from before its pause has finished. */
    private boolean awaitsMessage(ManagedContainer container) {
        TermSupervisor current = group.supervisor();
        return current != null
                && current.matches(container, ContainerSupervisor::isPaused)
                && container.hasMessages()
                && !group.admission().pauses().includes(container.name());
    }

    Optional<String> delayedResume(Predicate<ManagedContainer> among) {
        return Optional.of(group.names(among.and(this::awaitsMessage)))
                .filter(names -> !names.isEmpty())
                .map(names ->
                        "The resumed work " + names + " stays stopped until its messages from before the pause have"
                                + " finished. If one hangs, replace the leader");
    }

    boolean hasStoppedForPause(ManagedContainer container) {
        TermSupervisor current = group.supervisor();
        return (current == null || current.matches(container, ContainerSupervisor::isPaused)) && container.isQuiet();
    }

    void countRefusal() {
        refused.increment();
    }

    void countStartFailure() {
        startFailures.increment();
    }

    /** Logs once what a slow stop waits for. Doesn't call the containers, which might block. */
    void logIfSlow(Lease ending) {
        if (!ending.isHeld()) {
            return;
        }
        List<String> awaited = new ArrayList<>(group.admission().runningCalls().names());
        group.names(container -> container.isStopping() && !container.hasMessages())
                .forEach(name -> awaited.add("the container " + name));
        if (!awaited.isEmpty() && progress.becomesSlow()) {
            LOG.info(
                    "Lease {}, epoch {}: the stop is waiting for {}. Any other work of this lease waits too, on all"
                            + " instances. If that is a long job, set @LeaderOnly(longRunning = true), and keep the"
                            + " shutdown timeouts above its duration",
                    ending.name(),
                    ending.epoch(),
                    awaited);
        }
    }

    /** Warns once if the stop is overdue. Doesn't call the containers, which might block. */
    void warnIfOverdue(Lease ended) {
        if (progress.becomesOverdue(ended)) {
            LOG.warn(
                    "Lease {}, epoch {}: work didn't stop in time: listeners {}, and {} calls of @LeaderOnly methods."
                            + " This instance can't lead again until they return",
                    ended.name(),
                    ended.epoch(),
                    group.names(ManagedContainer::isStopping),
                    group.admission().callCount());
        }
    }
}
