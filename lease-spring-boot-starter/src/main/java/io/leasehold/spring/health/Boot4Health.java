package io.leasehold.spring.health;

import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.springframework.boot.health.contributor.AbstractHealthIndicator;
import org.springframework.boot.health.contributor.CompositeHealthContributor;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthContributor;

/** A health check as an indicator of Spring Boot 4. */
final class Boot4Health extends AbstractHealthIndicator {
    private final Supplier<HealthReport> check;

    private Boot4Health(Supplier<HealthReport> check) {
        this.check = check;
    }

    static HealthContributor of(Map<String, Supplier<HealthReport>> checks) {
        return combine(checks.entrySet().stream()
                .collect(Collectors.toMap(Map.Entry::getKey, check -> new Boot4Health(check.getValue()))));
    }

    /** Returns a single indicator as it is, and combines several into a composite. */
    static HealthContributor combine(Map<String, ? extends HealthContributor> indicators) {
        return indicators.size() == 1
                ? indicators.values().iterator().next()
                : CompositeHealthContributor.fromMap(indicators);
    }

    static void copy(HealthReport report, Health.Builder builder) {
        builder.status(report.code()).withDetails(report.details());
    }

    @Override
    protected void doHealthCheck(Health.Builder builder) {
        copy(check.get(), builder);
    }
}
