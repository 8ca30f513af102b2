package io.leasehold.spring.autoconfigure;

import io.leasehold.LeaseSettings;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.ListenerSource;
import io.leasehold.spring.ListenersStatus;
import io.leasehold.spring.internal.listener.EndpointContainer;
import io.leasehold.spring.internal.listener.ListenerNames;
import io.leasehold.spring.internal.listener.OptionalContainer;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.core.Ordered;

/**
 * Warns at startup about deprecated properties, and about settings whose meaning has changed since Preview 1.
 */
final class UpgradeWarnings implements ApplicationListener<ContextRefreshedEvent>, Ordered {
    static final String LEADER_ONLY_IS_OFF = "lease.leader-only.enabled is false: @LeaderOnly methods run on every"
            + " instance, and their transactions aren't fenced. The property is deprecated. Remove it. In a test, use"
            + " @LeaseTest, and call grant() on its TestLease";

    private static final Logger LOG = LoggerFactory.getLogger(UpgradeWarnings.class);

    private final LeaseProperties properties;
    private final ApplicationContext context;

    UpgradeWarnings(LeaseProperties properties, ApplicationContext context) {
        this.properties = properties;
        this.context = context;
    }

    /** Runs before the election begins, so that no container starts while the status is read. */
    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    @Override
    public boolean supportsAsyncExecution() {
        return false;
    }

    @Override
    public void onApplicationEvent(ContextRefreshedEvent event) {
        if (!event.getApplicationContext().equals(context)) {
            return;
        }
        List<LeaderLifecycle> leases =
                context.getBeanProvider(LeaderLifecycle.class).stream().toList();
        Set<String> everywhere = new TreeSet<>();
        context.getBeanProvider(ListenerSource.class).stream()
                .flatMap(ListenerSource::containers)
                .filter(container -> !(container instanceof OptionalContainer optional && optional.isUnused()))
                // Preview 1 selected Spring Integration endpoints only by their role.
                .filter(container -> !(container instanceof EndpointContainer)
                        || container.name().startsWith(ListenerNames.ROLE))
                .map(ListenerContainer::name)
                .forEach(everywhere::add);
        leases.forEach(lease -> followers(lease).forEach(everywhere::remove));

        checkProperties();
        leases.forEach(lease -> checkRole(lease, everywhere));
        if (properties.leases().isEmpty()) {
            checkListeners(everywhere);
            checkSettingsBean(leases);
        }
    }

    private void checkProperties() {
        if (!properties.leaderOnly().enabled()) {
            LOG.warn(LEADER_ONLY_IS_OFF);
        }
        if (properties.verifyDelay() != null) {
            LOG.warn("lease.verify-delay is deprecated. Use lease.retry-delay");
        }
        if (properties.integrationRole() != null && !properties.leases().isEmpty()) {
            warnOfIgnoredRole("lease.", properties.integrationRole(), "named leases don't inherit it");
        }
        properties.leases().forEach((name, lease) -> {
            if (lease.verifyDelay() != null) {
                LOG.warn("lease.leases.{}.verify-delay is deprecated. Use lease.leases.{}.retry-delay", name, name);
            }
            if (lease.integrationRole() != null && lease.partitions() != null) {
                warnOfIgnoredRole("lease.leases." + name + ".", lease.integrationRole(), "the lease has partitions");
            }
        });
    }

    private void checkRole(LeaderLifecycle lease, Set<String> everywhere) {
        String name = lease.lease().settings().name();
        LeaseSpec spec = new LeaseSpec(properties, name, properties.leases().get(name));
        String prefix = spec.own() == null ? "lease." : spec.ownKey("");
        String role = spec.integrationRole();
        if (role == null) {
            if (everywhere.contains(ListenerNames.ROLE + name)) {
                LOG.warn(
                        "The endpoints with the role '{}' don't follow the lease of that name, as they did in Preview 1."
                                + " To run them on the leader only, add role:{} to {}listeners. Otherwise, rename the role",
                        name,
                        name,
                        prefix);
            }
        } else if (followers(lease).contains(ListenerNames.ROLE + role)) {
            LOG.warn("{}integration-role is deprecated. Add role:{} to {}listeners instead", prefix, role, prefix);
        } else {
            warnOfIgnoredRole(prefix, role, "no endpoint has that role, or the role follows another lease");
        }
    }

    private static void warnOfIgnoredRole(String prefix, String role, String reason) {
        LOG.warn(
                "{}integration-role is '{}' and has no effect: {}. Remove it, and name the role in the listeners of one lease",
                prefix,
                role,
                reason);
    }

    private void checkListeners(Set<String> everywhere) {
        List<String> listeners = everywhere.stream()
                .filter(name -> !name.startsWith(ListenerNames.ROLE))
                .toList();
        boolean isSet = Binder.get(context.getEnvironment())
                .bind("lease.listeners", String[].class)
                .isBound();
        if (!isSet && !listeners.isEmpty()) {
            // Not a warning, because this is normal in a new application.
            LOG.info(
                    "lease.listeners is not set, so the listeners {} run on every instance. If you intend that, set"
                            + " lease.listeners to an empty value. To run a listener on the leader only, annotate it with"
                            + " @LeaderOnly. If you are upgrading from Preview 1, which ran all listeners on the"
                            + " leader only, set lease.listeners=* to keep that",
                    listeners);
        }
    }

    private void checkSettingsBean(List<LeaderLifecycle> leases) {
        LeaseSettings settings = context.getBeanProvider(LeaseSettings.class).getIfUnique();
        if (settings != null
                && leases.stream().noneMatch(lease -> lease.lease().settings().equals(settings))) {
            LOG.warn(
                    "The LeaseSettings bean for '{}' doesn't configure the starter's lease, as it did in Preview 1."
                            + " Set lease.name, lease.ttl and the other properties, or define a LeaderLease bean",
                    settings.name());
        }
    }

    private static List<String> followers(LeaderLifecycle lease) {
        ListenersStatus status = lease.listeners();
        return Stream.concat(status.running().stream(), status.stopped().stream())
                .toList();
    }
}
