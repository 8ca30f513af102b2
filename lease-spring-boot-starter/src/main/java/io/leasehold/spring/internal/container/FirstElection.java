package io.leasehold.spring.internal.container;

import io.leasehold.partition.Partitions;
import io.leasehold.spring.internal.runtime.Candidacy;
import io.leasehold.spring.internal.runtime.Waits;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.ApplicationContext;

/**
 * Makes the application's start wait for the first election, so that an instance that can lead at once does so before its
 * first work. Otherwise every instance would skip the calls of its runners.
 */
final class FirstElection {
    private static final Logger LOG = LoggerFactory.getLogger(FirstElection.class);

    private FirstElection() {}

    static void await(ApplicationContext context, List<ManagedLease> leases, Duration timeout) {
        Map<String, BooleanSupplier> undecided = new TreeMap<>();
        leases.forEach(lease -> undecided.put(lease.name(), lease::isUndecided));
        if (!Candidacy.startsPaused(context)) {
            context.getBeanProvider(Partitions.class)
                    .forEach(partitions -> undecided.put(partitions.name(), () -> isUndecided(partitions.status())));
        }
        Waits.pollWhile(() -> undecided.values().stream().anyMatch(BooleanSupplier::getAsBoolean), timeout);
        undecided.values().removeIf(election -> !election.getAsBoolean());
        for (String name : undecided.keySet()) {
            LOG.warn(
                    "Lease {}: the first election didn't finish within {} s. The application starts anyway, and skips"
                            + " the work that needs the lease until it holds it",
                    name,
                    timeout.toSeconds());
        }
    }

    /** Until this instance has joined, the status can show a predecessor. Transfers from running instances aren't awaited. */
    private static boolean isUndecided(Partitions.Status status) {
        boolean joining = status.share() == 0 && status.instances().size() <= status.total();
        boolean alone = status.share() == status.total();
        return status.failure() == null && status.held() < status.total() && (joining || alone || status.free() > 0);
    }
}
