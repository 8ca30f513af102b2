package io.leasehold.spring.internal.container;

import io.leasehold.Lease;
import io.leasehold.NotHolderException;
import io.leasehold.spring.JobRun;
import io.leasehold.spring.internal.runtime.Waits;
import io.leasehold.spring.internal.work.LeaseJobs;
import io.leasehold.spring.internal.work.Pauses;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs, pauses and resumes the work of one lease by name, as {@code LeaderLifecycle} describes. Thread-safe. */
public final class WorkOperations {

    // Applications configure this logger by the name of the public type.
    private static final Logger LOG = LoggerFactory.getLogger("io.leasehold.spring.LeaderLifecycle");

    /** Long enough for an idle container to stop, and shorter than the usual timeouts of HTTP proxies. */
    public static final Duration STOP_TIMEOUT = Duration.ofSeconds(5);

    private final ContainerGroup group;
    private final LeaseJobs jobs;
    private final Pauses pauses;

    WorkOperations(ContainerGroup group, LeaseJobs jobs) {
        this.group = group;
        this.jobs = jobs;
        this.pauses = group.admission().pauses();
    }

    /** The jobs, streams and listeners. */
    public Set<String> names() {
        Set<String> names = new TreeSet<>(jobs.controls().keySet());
        group.containers().forEach(container -> names.add(container.name()));
        return names;
    }

    public LeaseJobs.Reply run(String name, @Nullable Instant asOf) {
        Lease term = activeTerm();
        Map<String, LeaseJobs.Control> known = jobs.controls();
        LeaseJobs.Control job = known.get(name);
        if (job == null) {
            throw unknown("job", name, known.keySet());
        }
        if (group.admission().longRuns().hasJob(name) && group.admission().isHandingOver()) {
            throw new NotHolderException(
                    "This instance is handing over " + term.name() + ", and begins no long job. Ask the next leader");
        }
        LeaseJobs.Reply reply = job.request(term, asOf);
        JobRun run = reply.run();
        LOG.info(
                "{}: an operator has requested a run of the job {} for {}: {}",
                term,
                name,
                run.time(),
                reply.withRemark(run.outcome().name()));
        return reply;
    }

    public boolean pause(String name, Duration timeout) {
        Set<String> paused = set(name, true);
        Waits.pollWhile(() -> isRunning(paused), timeout);
        return !isRunning(paused);
    }

    /** The paused work that hasn't finished yet, with {@code *} if any of the work that it has paused is running. */
    public List<String> pausing() {
        Set<String> paused = new TreeSet<>(pauses.all().keySet());
        if (paused.contains(Pauses.ALL)) {
            paused.addAll(names());
        }
        return paused.stream().filter(name -> isRunning(Set.of(name))).toList();
    }

    public boolean resume(String name) {
        return set(name, false).stream().noneMatch(pauses::includes);
    }

    /** Says why resumed work hasn't started yet. */
    public Optional<String> delayedResume(String name) {
        return group.report()
                .delayedResume(each -> name.equals(Pauses.ALL) || name.equals(each.name()) || each.belongsTo(name));
    }

    void warnOfUnknownPauses(Lease term) {
        Set<String> unknown = new TreeSet<>(pauses.all().keySet());
        unknown.remove(Pauses.ALL);
        unknown.removeAll(names());
        jobs.names().forEach(unknown::remove);
        if (!unknown.isEmpty()) {
            LOG.warn(
                    "{}: the pauses {} match no job, stream or listener. If that work was renamed, it isn't paused any"
                            + " more. Pause it under its new name, which is among {}, and resume the old name",
                    term,
                    unknown,
                    names());
        }
    }

    /** Returns the affected names. A job includes its further schedules, and a listener its further containers. */
    private Set<String> set(String name, boolean paused) {
        if (!group.lease().keepsState()) {
            throw new IllegalStateException(
                    "The lease " + group.lease().settings().name()
                            + " has no state, so the next leader couldn't know what is paused. Set lease.state.store");
        }
        Lease term = activeTerm();
        Set<String> known = new TreeSet<>(names());
        known.add(Pauses.ALL);
        // A deployment may have removed paused work.
        known.addAll(pauses.all().keySet());
        if (!known.contains(name)) {
            throw unknown("job, stream or listener", name, known);
        }
        if (paused) {
            requireOwnSources(name);
        }
        Set<String> affected = new TreeSet<>(Set.of(name));
        jobs.names().stream().filter(job -> job.startsWith(name + "#")).forEach(affected::add);
        group.containers().stream().filter(each -> each.belongsTo(name)).forEach(each -> affected.add(each.name()));
        pauses.set(term, affected, paused);
        LOG.info("{}: an operator has {} {}", term, paused ? "paused" : "resumed", affected);
        group.followPauses();
        return affected;
    }

    private void requireOwnSources(String name) {
        for (ManagedContainer container : group.containers()) {
            if (container.name().equals(name) && !container.outsideSources().isEmpty()) {
                throw new IllegalStateException(
                        "The listener " + name + " consumes the messages of " + container.outsideSources()
                                + ", which would fail during its pause. Pause these sources instead");
            }
        }
    }

    private boolean isRunning(Set<String> paused) {
        boolean all = paused.contains(Pauses.ALL);
        return group.containers().stream()
                        .anyMatch(container -> (all || paused.contains(container.name()))
                                && !group.report().hasStoppedForPause(container))
                || paused.stream().anyMatch(name -> jobs.detailsOf(name).runningSince() != null)
                || (all && group.admission().hasCalls());
    }

    private Lease activeTerm() {
        // The admission is open only for the latest term, once that has read its pauses.
        return group.lease()
                .current()
                .filter(term -> group.admission().isOpen() && !term.isSurrendering())
                .orElseThrow(() -> new NotHolderException("This instance isn't the active leader of "
                        + group.lease().settings().name() + ". Ask the leader"));
    }

    private NoSuchElementException unknown(String kind, String name, Set<String> known) {
        return new NoSuchElementException("The lease "
                + group.lease().settings().name() + " has no " + kind + " '" + name + "'. Choose one of " + known);
    }
}
