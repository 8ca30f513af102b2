package io.leasehold.internal.partition;

import io.leasehold.LeaderLease;
import io.leasehold.internal.term.Term;
import io.leasehold.internal.term.Terms;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

/** This instance's elections for member leases since the last start. Thread-safe. */
public final class MemberElections {
    private final List<LeaderLease> leases = new CopyOnWriteArrayList<>();
    private final long unverifiedBeforeStart;

    public MemberElections(long unverifiedBeforeStart) {
        this.unverifiedBeforeStart = unverifiedBeforeStart;
    }

    public void add(LeaderLease lease) {
        leases.add(lease);
    }

    public Stream<Term> terms() {
        return leases.stream().flatMap(lease -> lease.current().stream()).map(Terms::of);
    }

    public long unverifiedRenews() {
        return unverifiedBeforeStart
                + leases.stream()
                        .mapToLong(lease -> lease.status().unverifiedRenews())
                        .sum();
    }

    public long unverifiedStreak() {
        return leases.stream()
                .mapToLong(lease -> lease.status().unverifiedStreak())
                .max()
                .orElse(0);
    }
}
