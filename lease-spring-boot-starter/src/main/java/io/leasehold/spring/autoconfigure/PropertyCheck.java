package io.leasehold.spring.autoconfigure;

import io.leasehold.LeaderLease;
import io.leasehold.internal.partition.PartitionWiring;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderStream;
import io.leasehold.spring.internal.setup.SetupProblems;
import io.leasehold.store.LeaseConfigurationException;
import java.util.Objects;
import org.springframework.context.ApplicationContext;
import org.springframework.core.env.Environment;

/**
 * The first round of {@link SetupProblems}: checks the properties of all leases, before any store is opened. It skips
 * those that have no effect, because the application has replaced the bean that would use them.
 */
record PropertyCheck(LeaseProperties properties, ApplicationContext context, SetupProblems problems) {

    void run() {
        if (properties.leases().isEmpty()) {
            checkLease("", LeaseSpec.single(properties, context.getEnvironment()));
        }
        properties.leases().keySet().forEach(name -> checkLease(name, LeaseSpec.named(properties, name)));
        if (properties.spread()) {
            problems.collect(this::checkSpread);
        }
    }

    private void checkLease(String name, LeaseSpec spec) {
        Environment environment = context.getEnvironment();
        boolean hasStreams = context.getBeanNamesForType(LeaderStream.class, true, false).length > 0;
        boolean hasPartitions = defines(name, Partitions.class);
        if (hasPartitions || defines(name, LeaderLease.class)) {
            problems.collect(() -> spec.settings(environment));
        }
        if (hasPartitions || defines(name, LeaderLifecycle.class)) {
            problems.collect(() -> spec.stuckAfter(environment));
        }
        if (hasStreams || defines(name, LeaderLifecycle.class)) {
            problems.collect(spec::startAttempts);
        }
        if (hasStreams) {
            problems.collect(() -> spec.silenceTimeout(environment));
        }
        if (hasPartitions) {
            checkNumber(spec.ownKey(""), () -> PartitionWiring.requireValidCount(spec.partitions()));
            checkNoListeners(name);
            checkMembers(name);
        }
    }

    private boolean defines(String lease, Class<?> type) {
        return context.containsBean(LeasesRegistrar.beanName(lease, type));
    }

    private void checkSpread() {
        if (context.getBeanNamesForType(LeaderLease.class, true, false).length == 0) {
            throw new LeaseConfigurationException(
                    "lease.spread is true, but all leases have partitions, which are spread anyway.",
                    "Remove lease.spread.");
        }
        LeaseSpec spec = LeaseSpec.single(properties, context.getEnvironment());
        problems.collect(() -> spec.settings(context.getEnvironment()));
        String name = spec.name();
        if (name != null && properties.isPartitioned(name)) {
            throw new LeaseConfigurationException(
                    "The partitioned lease '" + name + "' has the name that lease.spread uses for its own leases.",
                    "Keep the name of the one that is already in use, and rename the new one.");
        } else if (name != null) {
            checkMembers(name);
        }
    }

    private void checkMembers(String partitioned) {
        checkNumber("lease.", () -> PartitionWiring.requireValidWeight(properties.weight()));
        for (String other : properties.leases().keySet()) {
            if (other.startsWith(partitioned + "-")
                    && other.substring(partitioned.length() + 1).matches("[0-9]+")) {
                problems.add(new LeaseConfigurationException(
                        "The lease name '" + other + "' is reserved: Leasehold uses " + partitioned + "-0, "
                                + partitioned + "-1 and so on.",
                        "Keep the name of the one that is already in use, and rename the new one."));
            }
        }
    }

    /** The problem begins with the setting, which is the last part of the key. */
    private void checkNumber(String prefix, Runnable check) {
        try {
            check.run();
        } catch (LeaseConfigurationException e) {
            problems.add(new LeaseConfigurationException("The property " + prefix + e.problem(), e.action(), e));
        }
    }

    private void checkNoListeners(String partitioned) {
        String ignored = null;
        if (Objects.requireNonNull(properties.leases().get(partitioned)).listeners() != null) {
            ignored = "lease.leases." + partitioned + ".listeners";
        } else if (!properties.listeners().isEmpty()
                && properties.partitioned().equals(properties.leases().keySet())) {
            ignored = "lease.listeners";
        }
        if (ignored != null) {
            problems.add(new LeaseConfigurationException(
                    ignored + " is set, but a lease with partitions has no leader that the listeners could follow.",
                    "Remove it, or let the listeners follow a lease without partitions, under lease.leases."));
        }
    }
}
