package io.leasehold.spring.internal.leaderonly;

import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.work.Admission;
import io.leasehold.spring.internal.listener.Refusals;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/** Resolves the lease that a {@link LeaderOnly} annotation names. Thread-safe. */
public final class LeaseResolver {
    private final Supplier<List<Admission>> leases;
    private final Map<LeaderOnlyMethod, Admission> resolved = new ConcurrentHashMap<>();

    public LeaseResolver(Supplier<List<Admission>> leases) {
        this.leases = leases;
    }

    public List<Admission> all() {
        return leases.get();
    }

    Admission resolve(LeaderOnlyMethod method) {
        return resolved.computeIfAbsent(method, called -> {
            LeaderOnly annotation = called.annotation();
            return resolve(called.toString(), annotation == null ? "" : annotation.value());
        });
    }

    /**
     * @param where the annotated element, for the error message
     * @param name the lease's name; empty for the only lease
     */
    Admission resolve(String where, String name) {
        List<Admission> all = all();
        List<Admission> matching = all.stream()
                .filter(each -> name.isEmpty() || each.leaseName().equals(name))
                .toList();
        if (all.isEmpty()) {
            throw Refusals.listener(
                    "@LeaderOnly on " + where + " needs a leader, and a lease with partitions has none.",
                    "Add a lease without partitions under lease.leases.");
        }
        if (matching.size() != 1) {
            throw Refusals.listener(
                    "@LeaderOnly on " + where
                            + (name.isEmpty() ? " names no lease" : " names the lease '" + name + "'")
                            + ", and the leases are "
                            + all.stream().map(Admission::leaseName).toList()
                            + ".",
                    "Let it name one of them.");
        }
        return matching.get(0);
    }
}
