package io.leasehold.spring.internal.leaderonly;

import io.leasehold.spring.internal.listener.Receiver;
import io.leasehold.spring.internal.setup.SetupCheck;
import io.leasehold.spring.internal.setup.SetupProblems;
import io.leasehold.store.LeaseConfigurationException;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.NativeDetector;

/**
 * Refuses a source that runs on every instance, and is known to call a method that throws on a standby. A container can follow
 * the lease after such a call, but a poller has taken its item, and a listener may have acknowledged its message or passed it on.
 */
public final class CallerCheck implements SetupCheck {
    private final ConfigurableListableBeanFactory beans;
    private final Set<LeaderOnlyMethod> throwing;

    /** @param throwing a live view of the methods that declare {@code THROW} */
    CallerCheck(ConfigurableListableBeanFactory beans, Set<LeaderOnlyMethod> throwing) {
        this.beans = beans;
        this.throwing = throwing;
    }

    @Override
    public void check(SetupProblems problems) {
        if (!throwing.isEmpty() && !problems.isClosed() && !NativeDetector.inNativeImage()) {
            beans.getBeanProvider(Receiver.Finder.class).stream()
                    .flatMap(Receiver.Finder::receivers)
                    .forEach(receiver -> check(receiver, problems));
        }
    }

    private void check(Receiver receiver, SetupProblems problems) {
        HandlerMethods handlers = new HandlerMethods(receiver.handlers());
        Set<LeaderOnlyMethod> called = new CallSearch(beans, throwing).from(handlers, receiver.beans());
        if (called.isEmpty()) {
            return;
        }
        List<LeaderOnlyMethod> listeners = handlers.methods().stream()
                .filter(method ->
                        method.isListener() || ListenerAnnotations.isCalledByListenerOf(method.type(), method.method()))
                .toList();
        problems.add(new LeaseConfigurationException(
                (listeners.isEmpty() ? "The source '" + receiver.name() + "'" : "The listener " + namesOf(listeners))
                        + " runs on every instance, and calls the @LeaderOnly method " + namesOf(called)
                        + ", which throws on a standby. A standby would take messages that it can't handle, and lose them.",
                (listeners.isEmpty()
                                ? "Add '" + receiver.name() + "' to lease.listeners"
                                : "Annotate the listener with @LeaderOnly")
                        + ", so that only the leader receives messages. If every instance gets each message, call a method"
                        + " with onStandby = SKIP instead."));
    }

    static String namesOf(Collection<LeaderOnlyMethod> methods) {
        return methods.stream()
                .map(LeaderOnlyMethod::shortName)
                .distinct()
                .sorted()
                .collect(Collectors.joining(", "));
    }
}
