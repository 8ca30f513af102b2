package io.leasehold.spring.internal.container;

import io.leasehold.Lease;
import io.leasehold.NotHolderException;
import io.leasehold.internal.Causes;
import io.leasehold.internal.term.Term;
import io.leasehold.internal.term.Terms;
import io.leasehold.spring.LeadershipAcquired;
import io.leasehold.spring.internal.container.LeadershipEvents.Failure;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import io.leasehold.spring.internal.work.FailureStreak;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Calls the listeners of {@link LeadershipAcquired}, and retries those that fail as failing work. One thread at a time uses it. */
final class AcquiredListeners {
    private static final Logger LOG = LoggerFactory.getLogger(LeadershipEvents.class);
    private static final String NAME = "a listener of LeadershipAcquired";

    private final LeadershipEvents events;
    private final ContainerGroup group;
    private final FailureStreak streak;
    private final LeaseRuntime runtime;
    private final BooleanSupplier hasOtherLeases;

    AcquiredListeners(
            LeadershipEvents events, ContainerGroup group, LeaseRuntime runtime, BooleanSupplier hasOtherLeases) {

        this.events = events;
        this.group = group;
        this.streak = group.preparationStreak();
        this.runtime = runtime;
        this.hasOtherLeases = hasOtherLeases;
    }

    /** Returns when each synchronous listener has succeeded, or the term has begun to end. */
    void prepare(Lease lease) {
        Term term = Terms.of(lease);
        streak.resume();
        List<Failure> failures = new ArrayList<>();
        call(() ->
                failures.addAll(events.publish(new LeadershipAcquired(lease.name(), lease.holder(), lease.epoch()))));
        failures.removeIf(failure -> needsAnotherLease(failure.cause(), lease));
        failures.forEach(
                failure -> LOG.error("{}: {} failed. No work begins until it succeeds", lease, NAME, failure.cause()));
        while (!failures.isEmpty()) {
            if (!awaitNextAttempt(term, failures)) {
                return;
            }
            failures.removeIf(failure -> succeeds(failure, lease));
        }
        streak.reset();
    }

    private boolean succeeds(Failure earlier, Lease term) {
        try {
            call(Objects.requireNonNull(earlier.retry()));
            LOG.info("{}: {} has succeeded after its failure", term, NAME);
            return true;
        } catch (Throwable e) {
            LOG.debug("{}: {} has failed again", term, NAME, e);
            return needsAnotherLease(e, term);
        }
    }

    /** The term admits the listener's calls, so a refusal comes from another lease. A retry could wait for that one forever. */
    private boolean needsAnotherLease(Throwable failure, Lease term) {
        boolean needs = !term.isSurrendering()
                && Causes.of(failure).stream().anyMatch(NotHolderException.class::isInstance)
                && hasOtherLeases.getAsBoolean();
        if (needs) {
            LOG.error(
                    "{}: {} needs another lease, and isn't retried. It receives the events of all leases, so check event.name()",
                    term,
                    NAME,
                    failure);
        }
        return needs;
    }

    private void call(Runnable listeners) {
        group.admission().runningCalls().run(NAME, listeners);
    }

    /** Returns false if the term is ending. */
    private boolean awaitNextAttempt(Term term, List<Failure> failures) {
        if (term.isSurrendering()) {
            return false;
        }
        group.report().countStartFailure();
        String failure = streak.failed(
                "A listener of LeadershipAcquired",
                FailureStreak.Kind.CONNECTION,
                failures.get(0).cause().getClass().getName());
        if (failures.stream().anyMatch(each -> each.retry() == null)) {
            LOG.warn(
                    "{}: the failed listener is unknown, so this instance steps down, and the next term retries all",
                    term);
            group.lease().stepDown();
            term.whenSurrendering().join();
        } else if (streak.needsAnotherInstance() && !term.isAlone() && term.offer()) {
            LOG.warn("Lease {}: offering the lease to other instances. {}", term.leaseName(), failure);
        }
        runtime.either(term.whenSurrendering(), term.whenSurrendering(), Duration.ofNanos(streak.pauseLeftNs()))
                .join();
        return !term.isSurrendering();
    }
}
