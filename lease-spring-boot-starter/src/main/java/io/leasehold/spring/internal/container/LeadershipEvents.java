package io.leasehold.spring.internal.container;

import io.leasehold.spring.LeadershipAcquired;
import io.leasehold.spring.LeadershipLost;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.PayloadApplicationEvent;
import org.springframework.context.event.ApplicationEventMulticaster;
import org.springframework.context.event.SimpleApplicationEventMulticaster;
import org.springframework.context.support.AbstractApplicationContext;

/** Publishes the events of a term to every listener. Spring's own multicaster stops at the first listener that throws. */
final class LeadershipEvents {
    private static final String MULTICASTER = AbstractApplicationContext.APPLICATION_EVENT_MULTICASTER_BEAN_NAME;

    private final ApplicationContext context;

    LeadershipEvents(ApplicationContext context) {
        this.context = context;
    }

    /** @param retry calls the listener again, and throws its failure; null if the listener is unknown */
    record Failure(Throwable cause, @Nullable Runnable retry) {}

    /** Uses the application's multicaster if there is one: an asynchronous listener may run for the whole term. */
    List<Failure> publish(LeadershipAcquired event) {
        return publish(event, owner -> owner.containsBeanDefinition(MULTICASTER));
    }

    /** Calls the listeners on this thread, because the release has to wait for them. Returns what they threw. */
    List<Throwable> publish(LeadershipLost event) {
        return publish(event, owner -> false).stream().map(Failure::cause).toList();
    }

    private List<Failure> publish(Object payload, Predicate<ApplicationContext> usesOwnMulticaster) {
        List<Failure> failures = new ArrayList<>();
        PayloadApplicationEvent<Object> event = new PayloadApplicationEvent<>(context, payload);
        for (ApplicationContext owner = context; owner != null; owner = owner.getParent()) {
            if (owner instanceof ConfigurableApplicationContext configurable && !configurable.isActive()) {
                continue;
            }
            try {
                (usesOwnMulticaster.test(owner) ? multicasterOf(owner) : isolating(owner, failures))
                        .multicastEvent(event);
            } catch (RuntimeException e) {
                failures.add(new Failure(e, null));
            }
        }
        return failures;
    }

    /** A synchronous copy of a context's multicaster that continues after a failure. */
    private static ApplicationEventMulticaster isolating(ApplicationContext owner, List<Failure> failures) {
        SimpleApplicationEventMulticaster copy =
                new SimpleApplicationEventMulticaster(owner.getAutowireCapableBeanFactory()) {
                    @Override
                    protected void invokeListener(ApplicationListener<?> listener, ApplicationEvent event) {
                        Runnable call = () -> super.invokeListener(listener, event);
                        try {
                            call.run();
                        } catch (Throwable e) {
                            failures.add(new Failure(e, call));
                        }
                    }
                };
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
