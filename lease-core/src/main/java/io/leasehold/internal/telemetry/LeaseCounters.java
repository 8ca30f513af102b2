package io.leasehold.internal.telemetry;

import io.leasehold.LeaseCounts;
import io.leasehold.LeaseCounts.CommitOutcome;
import io.leasehold.LeaseCounts.HandOvers;
import io.leasehold.LeaseCounts.RenewOutcome;
import io.leasehold.SurrenderReason;
import java.time.Duration;
import java.util.Collections;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** The counters behind {@link LeaseCounts} and the meters. Thread-safe. */
public final class LeaseCounters {
    private final AtomicLong acquired = new AtomicLong();
    private final Map<SurrenderReason, AtomicLong> surrendered = zeros(SurrenderReason.class);
    private final Map<RenewOutcome, AtomicLong> renewals = zeros(RenewOutcome.class);
    private final Map<CommitOutcome, AtomicLong> commits = zeros(CommitOutcome.class);
    private final AtomicLong unverifiedStreak = new AtomicLong();
    private final AtomicReference<HandOvers> handOvers = new AtomicReference<>(new HandOvers(0, Duration.ZERO));
    private volatile @Nullable String stateFailure;

    public void acquired() {
        acquired.incrementAndGet();
        unverifiedStreak.set(0);
        stateFailure = null;
    }

    public void surrendered(SurrenderReason reason) {
        get(surrendered, reason).incrementAndGet();
    }

    public void renewed(RenewOutcome outcome) {
        get(renewals, outcome).incrementAndGet();
        if (outcome != RenewOutcome.CONFIRMED) {
            unverifiedStreak.incrementAndGet();
        }
    }

    public void resetUnverifiedStreak() {
        unverifiedStreak.set(0);
    }

    public void committed(CommitOutcome outcome, int number) {
        get(commits, outcome).addAndGet(number);
    }

    /** Why the current term's last commit or verification of the state failed; null if it succeeded. */
    public @Nullable String stateFailure() {
        return stateFailure;
    }

    public void stateFailure(@Nullable String failure) {
        stateFailure = failure;
    }

    public void handedOver(long tookNs) {
        handOvers.updateAndGet(
                before -> new HandOvers(before.number() + 1, before.time().plusNanos(tookNs)));
    }

    public long unverifiedRenews() {
        return get(renewals, RenewOutcome.UNVERIFIED).get()
                + get(renewals, RenewOutcome.FAILED).get();
    }

    public long unverifiedStreak() {
        return unverifiedStreak.get();
    }

    public LeaseCounts counts() {
        return new LeaseCounts(
                acquired.get(),
                values(surrendered),
                values(renewals),
                values(commits),
                Objects.requireNonNull(handOvers.get()));
    }

    private static <E extends Enum<E>> AtomicLong get(Map<E, AtomicLong> counts, E constant) {
        return Objects.requireNonNull(counts.get(constant));
    }

    private static <E extends Enum<E>> Map<E, AtomicLong> zeros(Class<E> type) {
        Map<E, AtomicLong> zeros = new EnumMap<>(type);
        for (E constant : type.getEnumConstants()) {
            zeros.put(constant, new AtomicLong());
        }
        return zeros;
    }

    private static <E extends Enum<E>> Map<E, Long> values(Map<E, AtomicLong> counts) {
        Map<E, Long> values = new EnumMap<>(counts.keySet().iterator().next().getDeclaringClass());
        counts.forEach((constant, count) -> values.put(constant, count.get()));
        return Collections.unmodifiableMap(values);
    }
}
