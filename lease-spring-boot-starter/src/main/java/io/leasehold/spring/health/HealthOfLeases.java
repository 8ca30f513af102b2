package io.leasehold.spring.health;

import io.leasehold.LeaderLease;
import io.leasehold.LeaseStatus;
import io.leasehold.LeaseStatus.Phase;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.health.HealthReport.Status;
import io.leasehold.spring.internal.setup.LateRefusals;
import io.leasehold.spring.internal.stream.Streams;
import io.leasehold.spring.internal.transaction.FencingStatus;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.Environment;

/** The health checks of an application's leases, by the lease's name. They apply to every version of Spring Boot. */
final class HealthOfLeases {

    private HealthOfLeases() {}

    static Map<String, Supplier<HealthReport>> leases(BeanFactory beans) {
        return byName(
                beans,
                LeaderLifecycle.class,
                lifecycle -> lifecycle.lease().settings().name(),
                lifecycle -> ofApplication(new LeaseHealth(lifecycle), beans));
    }

    static Map<String, Supplier<HealthReport>> partitions(BeanFactory beans) {
        Streams streams = beans.getBeanProvider(Streams.class).getIfAvailable();
        return byName(
                beans,
                Partitions.class,
                Partitions::name,
                partitions -> ofApplication(
                        new PartitionsHealth(
                                partitions,
                                streams,
                                beans.getBean(ConfigurableApplicationContext.ENVIRONMENT_BEAN_NAME, Environment.class)),
                        beans));
    }

    static Map<String, Supplier<HealthReport>> leaders(BeanFactory beans) {
        return byName(beans, LeaderLease.class, lease -> lease.settings().name(), lease -> () -> leader(lease));
    }

    /**
     * Reports UP on the leader until it begins to step down, and OUT_OF_SERVICE otherwise. Does no I/O, and is thread-safe.
     * A request that a load balancer has routed by this status can still arrive after the instance has lost the lease.
     */
    private static HealthReport leader(LeaderLease lease) {
        LeaseStatus status = lease.status();
        return new HealthReport()
                .status(status.phase() == Phase.HOLDING && lease.isHeld() ? Status.UP : Status.OUT_OF_SERVICE)
                .withDetail("name", lease.settings().name())
                .withDetail("role", status.role());
    }

    private static <B, T> Map<String, T> byName(
            BeanFactory beans, Class<B> type, Function<B, String> name, Function<B, T> check) {
        return beans.getBeanProvider(type).stream().collect(Collectors.toMap(name, check));
    }

    /** Adds a late refusal of a store, and the detail {@code transactions} if Spring's transactions are in use. */
    private static Supplier<HealthReport> ofApplication(Supplier<HealthReport> check, BeanFactory beans) {
        FencingStatus fencing = beans.getBeanProvider(FencingStatus.class).getIfAvailable();
        LateRefusals late = beans.getBeanProvider(LateRefusals.class).getIfAvailable();
        return () -> {
            HealthReport report = check.get();
            if (fencing != null) {
                fencing.describe().ifPresent(text -> report.withDetail("transactions", text));
            }
            if (late != null) {
                late.reason().ifPresent(reason -> report.status(Status.DOWN).withDetail("reason", reason));
            }
            return report;
        };
    }
}
