package io.leasehold.spring.internal.container;

import io.leasehold.spring.LeadershipAcquired;
import io.leasehold.spring.LeadershipLost;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.PayloadApplicationEvent;
import org.springframework.context.event.ApplicationEventMulticaster;
import org.springframework.context.event.SimpleApplicationEventMulticaster;
import org.springframework.context.support.AbstractApplicationContext;
import org.springframework.util.ErrorHandler;

/** Publishes the events of a term to every listener. Spring's own multicaster stops at the first listener that throws. */
final class LeadershipEvents {
    private static final Logger LOG = LoggerFactory.getLogger(LeadershipEvents.class);
    private static final String MULTICASTER = AbstractApplicationContext.APPLICATION_EVENT_MULTICASTER_BEAN_NAME;

    private final ApplicationContext context;

    LeadershipEvents(ApplicationContext context) {
        this.context = context;
    }

    /** Logs failures. Uses the application's multicaster if there is one: an asynchronous listener may run for the whole term. */
    void publish(LeadershipAcquired event) {
        ErrorHandler log = failure -> LOG.error("Lease {}: a listener of {} failed", event.name(), event, failure);
        publish(
                event,
                owner -> owner.containsBeanDefinition(MULTICASTER) ? multicasterOf(owner) : isolating(owner, log),
                log);
    }

    /** Calls the listeners on this thread, because the release has to wait for them. Returns what they threw. */
    List<Throwable> publish(LeadershipLost event) {
        List<Throwable> failures = new ArrayList<>();
        publish(event, owner -> isolating(owner, failures::add), failures::add);
        return failures;
    }

    private void publish(
            Object payload,
            Function<ApplicationContext, ApplicationEventMulticaster> multicaster,
            ErrorHandler onFailure) {
        PayloadApplicationEvent<Object> event = new PayloadApplicationEvent<>(context, payload);
        for (ApplicationContext owner = context; owner != null; owner = owner.getParent()) {
            if (owner instanceof ConfigurableApplicationContext configurable && !configurable.isActive()) {
                continue;
            }
            try {
                multicaster.apply(owner).multicastEvent(event);
            } catch (RuntimeException e) {
                onFailure.handleError(e);
            }
        }
    }

    /** A synchronous copy of a context's multicaster that continues after a failure. */
    private static ApplicationEventMulticaster isolating(ApplicationContext owner, ErrorHandler onFailure) {
        SimpleApplicationEventMulticaster copy =
                new SimpleApplicationEventMulticaster(owner.getAutowireCapableBeanFactory());
        copy.setErrorHandler(onFailure);
        // A multicaster shows its listeners only to these predicates. They remove nothing.
        ApplicationEventMulticaster original = multicasterOf(owner);
        original.removeApplicationListeners(listener -> {
            copy.addApplicationListener(listener);
            return false;
        });
        original.removeApplicationListenerBeans(name -> {
            copy.addApplicationListenerBean(name);
            return false;
        });
        return copy;
    }

    private static ApplicationEventMulticaster multicasterOf(ApplicationContext owner) {
        return owner.getBean(MULTICASTER, ApplicationEventMulticaster.class);
    }
}
