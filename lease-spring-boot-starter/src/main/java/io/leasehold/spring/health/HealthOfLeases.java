package io.leasehold.spring.health;

import io.leasehold.spring.internal.FencingStatus;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.health.contributor.CompositeHealthContributor;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthContributor;
import org.springframework.boot.health.contributor.HealthIndicator;

/** The health of the only lease, or that of each of several. */
final class HealthOfLeases {

    private HealthOfLeases() {}

    static <T> HealthContributor of(List<T> leases, Function<T, String> name, Function<T, HealthIndicator> health) {
        return leases.size() == 1
                ? health.apply(leases.get(0))
                : CompositeHealthContributor.fromMap(leases.stream().collect(Collectors.toMap(name, health)));
    }

    /** Adds the detail {@code transactions} if the application has Spring's transaction support. */
    static HealthIndicator withFencing(HealthIndicator indicator, @Nullable FencingStatus fencing) {
        if (fencing == null) {
            return indicator;
        }
        return () -> {
            Health health = Objects.requireNonNull(indicator.health());
            Health.Builder builder = Health.status(health.getStatus()).withDetails(health.getDetails());
            fencing.describe().ifPresent(text -> builder.withDetail("transactions", text));
            return builder.build();
        };
    }
}
