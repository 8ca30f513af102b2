package io.leasehold.spring.internal.setup;

import io.leasehold.store.LeaseConfigurationException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.GenericApplicationListener;

/**
 * The problems of stores that answered too late to fail the start. While there is one, the application refuses traffic,
 * so that a rolling update stops. Thread-safe.
 */
public final class LateRefusals {
    private final ConfigurableApplicationContext context;
    private final Map<Object, LeaseConfigurationException> byCheck = new LinkedHashMap<>();

    /** Read without the lock, which is held while the application's listeners run. */
    private volatile @Nullable String reason;

    private boolean listens;

    public LateRefusals(ConfigurableApplicationContext context) {
        this.context = context;
    }

    /** The first problem and its remedy. */
    public Optional<String> reason() {
        return Optional.ofNullable(reason);
    }

    /** Returns whether the check wasn't already refused with this problem. */
    public synchronized boolean refuse(Object check, LeaseConfigurationException problem) {
        LeaseConfigurationException before = byCheck.put(check, problem);
        update();
        return before == null || !before.problem().equals(problem.problem());
    }

    /** Returns whether the check had been refused. */
    public synchronized boolean withdraw(Object check) {
        boolean wasRefused = byCheck.remove(check) != null;
        if (wasRefused) {
            update();
        }
        return wasRefused;
    }

    private synchronized void update() {
        reason =
                byCheck.values().stream().findFirst().map(Throwable::getMessage).orElse(null);
        ApplicationAvailability availability =
                context.getBeanProvider(ApplicationAvailability.class).getIfUnique();
        if (availability == null || context.isClosed()) {
            return;
        }
        if (!listens) {
            listens = true;
            // Spring Boot may declare the application ready later. This listener follows the one that records that.
            context.addApplicationListener(
                    GenericApplicationListener.forEventType(AvailabilityChangeEvent.class, event -> update()));
        }
        AvailabilityChangeEvent<ReadinessState> last = availability.getLastChangeEvent(ReadinessState.class);
        if (last == null) {
            return;
        }
        if (reason != null && last.getState() == ReadinessState.ACCEPTING_TRAFFIC) {
            AvailabilityChangeEvent.publish(context, this, ReadinessState.REFUSING_TRAFFIC);
        } else if (reason == null && last.getState() == ReadinessState.REFUSING_TRAFFIC && equals(last.getSource())) {
            // If the application has refused traffic itself, that stays.
            AvailabilityChangeEvent.publish(context, this, ReadinessState.ACCEPTING_TRAFFIC);
        }
    }
}
