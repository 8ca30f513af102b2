package io.leasehold.spring.internal.leaderonly;

import io.leasehold.NotHolderException;
import io.leasehold.spring.internal.setup.SetupProblems;
import io.leasehold.spring.internal.work.LeaderContext;
import io.leasehold.spring.internal.work.RefusedCall;
import io.leasehold.store.LeaseConfigurationException;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/** The methods that declare {@code THROW}, and the exception of a call that can't run. Thread-safe. */
public final class Refusals {
    private final ConfigurableListableBeanFactory beans;
    private final LeaseResolver leases;
    private final Set<LeaderOnlyMethod> throwing = ConcurrentHashMap.newKeySet();

    Refusals(ConfigurableListableBeanFactory beans, LeaseResolver leases) {
        this.beans = beans;
        this.leases = leases;
    }

    void addThrowing(LeaderOnlyMethod method) {
        throwing.add(method);
    }

    boolean throwsOnStandby(LeaderOnlyMethod method) {
        return throwing.contains(method);
    }

    public boolean hasThrowingMethods() {
        return !throwing.isEmpty();
    }

    public CallerCheck callerCheck() {
        return new CallerCheck(beans, throwing);
    }

    /** Creates the exception. Unless the caller is the leader's work, it also tells the beans that may have made the call. */
    NotHolderException refuse(LeaderOnlyMethod method) {
        LeaderContext caller = LeaderContext.current();
        caller.markIncomplete();
        String lease = leases.resolve(method).name();
        NotHolderException exception = new NotHolderException("The @LeaderOnly method " + method
                + " was called while this process does not hold the lease '" + lease + "'");
        if (caller.worksFor(lease)) {
            return exception;
        }
        // Also records a nested call, so that a container adopted by another lease returns its message.
        RefusedCall refusal = RefusedCall.of(exception, lease, haveSeveralLeases(throwing), caller.isAtWork());
        if (!caller.isAtWork()) {
            if (refusal.countsIfCaught()) {
                caller.noteRefusal(refusal);
            }
            beans.getBeanProvider(RefusedCall.Listener.class).forEach(listener -> listener.onRefusal(refusal));
        }
        return exception;
    }

    void checkEvents(SetupProblems problems) {
        throwing.forEach(method -> problems.collect(() -> requireOneLeaseForItsEvents(method)));
    }

    /** While different instances lead, each would fail to publish the event, and a broker would redeliver without end. */
    private void requireOneLeaseForItsEvents(LeaderOnlyMethod listener) {
        List<LeaderOnlyMethod> sharing =
                throwing.stream().filter(other -> shareAnEvent(listener, other)).toList();
        if (haveSeveralLeases(sharing)) {
            throw new LeaseConfigurationException(
                    "The event listeners " + CallerCheck.namesOf(sharing)
                            + " throw on a standby, and belong to different"
                            + " leases. While those have different leaders, no instance can publish their event.",
                    "Give these listeners one lease, or let each receive its own messages from a broker.");
        }
    }

    private static boolean shareAnEvent(LeaderOnlyMethod first, LeaderOnlyMethod second) {
        return StartupMethods.unconditionalEventsOf(first)
                .anyMatch(one -> StartupMethods.unconditionalEventsOf(second)
                        .anyMatch(other -> one.isAssignableFrom(other) && other.isAssignableFrom(one)));
    }

    private boolean haveSeveralLeases(Collection<LeaderOnlyMethod> methods) {
        return methods.stream().map(leases::resolve).distinct().count() > 1;
    }
}
