package io.leasehold.spring.autoconfigure;

import io.leasehold.LeaseSettings;
import io.leasehold.internal.partition.member.MemberState;
import io.leasehold.spring.autoconfigure.LeaseProperties.Store;
import io.leasehold.spring.autoconfigure.internal.StoreFactory;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseConfigurationException;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects at startup that an earlier configuration kept a lease or its state elsewhere. It fails the start only while
 * an instance with that configuration is working, and otherwise warns. It changes no record.
 *
 * @param defaultName the lease's name without {@code lease.leases}
 */
record ChangeCheck(
        LeaseProperties properties,
        @Nullable String defaultName,
        StoreFactory leases,
        Supplier<StoreFactory> states,
        StoreFactory files) {
    private static final Logger LOG = LoggerFactory.getLogger(ChangeCheck.class);
    private static final String FIRST = "-0";
    private static final String MANUAL = " See \"Changing the configuration\" in deployments.md.";

    /**
     * A lease that has been used for the same work.
     *
     * @param holder null if it is released or has expired
     * @param remedy how to go on using it
     */
    private record Former(String description, @Nullable String holder, String remedy) {}

    /** Checks a lease or the first member of a partitioned one. */
    void checkLease(LeaseSettings settings, LeaseStore store) throws LeaseStoreException {
        String name = configuredName(settings);
        LeaseSnapshot own = store.read();
        // The members of lease.spread can have the same names as those of partitions.
        boolean isNew = own.epoch() == 0 || (properties.isPartitioned(name) && partitionsOf(settings) == 0);
        if (!isNew && holderOf(own) != null) {
            return;
        }
        if (isNew && !leases.name().equals(files.name())) {
            report(name, true, () -> former(files, settings, "in files", "Set lease.store=file"));
        }
        if (properties.isPartitioned(name)) {
            String remedy = "Remove lease.leases." + name + ".partitions";
            report(name, isNew, () -> former(leases, settings.named(name), "without partitions", remedy));
        } else {
            report(name, isNew, () -> withPartitions(settings, store));
        }
        String unlisted = defaultName;
        if (unlisted != null && !isConfigured(unlisted)) {
            String remedy = "Add lease.leases." + unlisted;
            report(name, isNew, () -> former(leases, settings.named(unlisted), "that lease.leases omits", remedy));
        }
    }

    /** Otherwise an instance with another state would look like a healthy standby until the leader has gone. */
    void checkState(LeaseSettings settings, LeaseStore lease, StateStore state) throws LeaseStoreException {
        LeaseSnapshot found = lease.read();
        LeaseRecord record = found.record();
        if (record == null || record.state().epoch() == 0) {
            return;
        }
        long epoch = state.head().epoch();
        String problem = "The state at " + state.location() + " lacks the checkpoints that " + record.holder()
                + " has written for the lease '" + settings.name() + "'.";
        String action =
                "If you have changed lease.state.store, lease.state.path or lease.jdbc.state-table, undo that, or"
                        + " stop all instances and move the state. Otherwise mount or restore the state." + MANUAL;
        if (holderOf(found) != null && epoch < record.state().epoch()) {
            throw new LeaseConfigurationException(problem, action);
        } else if (epoch == 0) {
            LOG.warn("{} {}", problem, action);
        }
    }

    /** False for the members of {@code lease.spread}, and for an instance that takes no part in an election. */
    boolean appliesTo(LeaseSettings settings) {
        return properties.candidate() && properties.store() != Store.NONE && isConfigured(configuredName(settings));
    }

    private boolean isConfigured(String name) {
        return properties.leases().isEmpty()
                ? name.equals(defaultName)
                : properties.leases().containsKey(name);
    }

    private String configuredName(LeaseSettings settings) {
        String base = settings.name().replaceFirst(FIRST + "$", "");
        return properties.isPartitioned(base) ? base : settings.name();
    }

    private static void report(String name, boolean isNew, Callable<Optional<Former>> search) {
        Former former;
        try {
            former = search.call().orElse(null);
        } catch (Exception e) {
            // The store may grant access only to the configured names.
            LOG.debug("Lease {}: can't look for the lease of an earlier configuration", name, e);
            return;
        }
        if (former == null) {
            return;
        }
        String remedy = former.remedy + " to keep using that lease.";
        if (former.holder != null) {
            String problem = former.holder + " is working under " + former.description + ". This instance would work"
                    + " beside it under a separate lease '" + name + "', without its checkpoints.";
            String action = remedy + " If the change is intended, stop all instances first. If that is another"
                    + " application, give this one a lease name of its own." + MANUAL;
            if (isNew) {
                throw new LeaseConfigurationException(problem, action);
            }
            LOG.warn("{} {}", problem, action);
        } else if (isNew) {
            LOG.warn(
                    "Lease {} is new, and doesn't have the checkpoints of {}. {}{}",
                    name,
                    former.description,
                    remedy,
                    MANUAL);
        }
    }

    private static Optional<Former> former(StoreFactory factory, LeaseSettings settings, String kind, String remedy)
            throws LeaseStoreException {
        LeaseSnapshot found = read(factory, settings);
        return found.epoch() == 0
                ? Optional.empty()
                : Optional.of(new Former("the lease '" + settings.name() + "' " + kind, holderOf(found), remedy));
    }

    private Optional<Former> withPartitions(LeaseSettings settings, LeaseStore own) throws LeaseStoreException {
        String name = settings.name();
        LeaseSettings first = settings.named(name + FIRST);
        try (LeaseStore store = leases.findLeaseStore(first).orElse(null)) {
            // With lease.kubernetes.name, all names lead to one object.
            if (store == null || store.location().equals(own.location())) {
                return Optional.empty();
            }
            LeaseSnapshot member = store.read();
            int count = member.epoch() == 0 ? 0 : partitionsOf(first);
            if (count == 0) {
                return Optional.empty();
            }
            for (int next = 1; member.epoch() > 0 && holderOf(member) == null; next++) {
                member = read(leases, settings.named(name + "-" + next));
            }
            return Optional.of(new Former(
                    "the lease '" + name + "' with partitions",
                    holderOf(member),
                    "Set lease.leases." + name + ".partitions=" + count));
        }
    }

    /** The number of partitions in a member's state, or 0. */
    private int partitionsOf(LeaseSettings member) {
        return states.get()
                .findStateStore(member)
                .map(state -> state.snapshot().get(MemberState.COUNT))
                .filter(count -> count.matches("[0-9]{1,9}"))
                .map(Integer::valueOf)
                .orElse(0);
    }

    private static LeaseSnapshot read(StoreFactory factory, LeaseSettings settings) throws LeaseStoreException {
        try (LeaseStore store = factory.findLeaseStore(settings).orElse(null)) {
            return store == null ? LeaseSnapshot.empty(null) : store.read();
        }
    }

    private static @Nullable String holderOf(LeaseSnapshot lease) {
        LeaseRecord record = lease.record();
        return record != null && !record.released() && record.expiresAt().isAfter(Instant.now())
                ? record.holder()
                : null;
    }
}
