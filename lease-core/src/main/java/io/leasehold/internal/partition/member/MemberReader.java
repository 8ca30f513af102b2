package io.leasehold.internal.partition.member;

import io.leasehold.internal.partition.member.MemberLease.Heartbeat;
import io.leasehold.internal.partition.member.MemberState.Offer;
import io.leasehold.internal.telemetry.Failures;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Builds the {@link View}, and decides how often to read. Used by one thread. It has three speeds:
 *
 * <ul>
 *   <li>At rest, it reads the leases twice per renew interval. It reads a state only if its lease names a new version.
 *   <li>While something changes, it reads the leases and the states of their holders five times per renew interval.
 *   <li>During a transfer, sender and receiver also read each other's state every 20 ms.
 * </ul>
 */
public final class MemberReader {
    private static final long FAST_POLL_NS = TimeUnit.MILLISECONDS.toNanos(20);

    /** Fast polls end after this time without a transfer. */
    private static final long FAST_FOR_NS = TimeUnit.SECONDS.toNanos(3);

    /**
     * The result of one poll.
     *
     * @param terms those of this instance, by member lease
     * @param failures the members whose lease or state can't be read; the view has their last known state
     * @param isCurrent whether everything was read after all these terms had begun
     */
    public record Reading(
            View view,
            SortedMap<Integer, MemberTerm> terms,
            SortedMap<Integer, RuntimeException> failures,
            boolean isCurrent) {}

    /**
     * @param before the lease as it was known before the read; null if the state has to be read again
     * @param isWhole false if assignments that no longer count may be missing
     */
    private record Known(MemberState state, @Nullable Heartbeat before, boolean isWhole) {}

    private final PartitionContext context;
    private final MemberLeases leases;
    private final Heartbeats heartbeats;
    private final Map<Integer, Known> known = new HashMap<>();
    private Map<Integer, RuntimeException> unreadableLeases = Map.of();
    private Map<Integer, MemberTerm> lastTerms = Map.of();
    private Set<Integer> partners = Set.of();
    private @Nullable View last;
    private boolean isCurrent;
    private long leasesReadNs;
    private long busyUntilNs;
    private long fastUntilNs;

    public MemberReader(PartitionContext context, MemberLeases leases, Heartbeats heartbeats) {
        this.context = context;
        this.leases = leases;
        this.heartbeats = heartbeats;
    }

    public Reading read() {
        long nowNs = context.nowNs();
        SortedMap<Integer, MemberTerm> terms = leases.terms();
        boolean termsChanged = last == null || !terms.equals(lastTerms);
        if (termsChanged) {
            isCurrent = false;
            known.replaceAll((member, old) -> new Known(old.state, null, false));
            stayBusy();
        }
        boolean due = termsChanged || untilDueNs(nowNs) <= 0;
        if (due) {
            leasesReadNs = nowNs;
            unreadableLeases = leases.readLeases(terms.keySet());
        }
        lastTerms = terms;
        SortedMap<Integer, RuntimeException> failures = new TreeMap<>(unreadableLeases);
        boolean readsAll = due && (isBusy(nowNs) || !isCurrent);
        View view = readStates(terms, readsAll, failures);
        // A lease may be missing although it owns partitions.
        if (leases.include(view.highestOwner())) {
            last = null;
            return read();
        }
        isCurrent |= readsAll && failures.isEmpty();
        adjustSpeed(view, terms.keySet(), !failures.isEmpty());
        return new Reading(view, terms, failures, isCurrent);
    }

    private View readStates(Map<Integer, MemberTerm> terms, boolean readsAll, Map<Integer, RuntimeException> failures) {
        List<MemberState> states = new ArrayList<>();
        for (MemberLease lease : leases.used()) {
            int member = lease.number();
            Heartbeat heartbeat = lease.heartbeat();
            if (heartbeats.observe(member, heartbeat, context.nowNs())) {
                stayBusy();
            }
            Known before = known.getOrDefault(member, new Known(MemberState.EMPTY, null, true));
            MemberTerm term = terms.get(member);
            try {
                if (term != null) {
                    known.put(member, new Known(parse(term.state().acknowledged(), before), null, true));
                } else if (mayHaveChanged(before, heartbeat)
                        || partners.contains(member)
                        || (readsAll && !heartbeat.vacant())) {
                    known.put(member, new Known(MemberState.parse(lease.readState()), heartbeat, true));
                }
            } catch (Exception e) {
                known.put(member, new Known(before.state, null, false));
                failures.put(member, Failures.unchecked(e));
                // Only the acknowledged state says which assignments a term has already written.
                terms.remove(member);
            }
            states.add(known.getOrDefault(member, before).state);
        }
        View view = new View(states, context.count());
        known.replaceAll(
                (member, read) -> read.isWhole && !terms.containsKey(member) ? trim(read, member, view) : read);
        return view;
    }

    /** Each state can have an old assignment for every partition. Only its own holder needs those. */
    private static Known trim(Known read, int member, View view) {
        MemberState current =
                read.state.only(partition -> partition >= view.count() || view.writerOf(partition) == member);
        return new Known(current, read.before, false);
    }

    private static boolean mayHaveChanged(Known known, Heartbeat now) {
        Heartbeat before = known.before;
        return before == null || !now.continues(before) || !now.state().equals(before.state());
    }

    private static MemberState parse(Map<String, String> entries, Known before) {
        return before.isWhole && entries.equals(before.state.entries()) ? before.state : MemberState.parse(entries);
    }

    private void adjustSpeed(View view, Set<Integer> own, boolean failed) {
        boolean moved = last == null || !view.hasSameOwners(last);
        if (moved || failed) {
            stayBusy();
        }
        Set<Integer> now = leases.used().stream()
                .map(MemberLease::number)
                .filter(member -> !own.isEmpty() && !own.contains(member))
                .filter(member -> isSender(view, member, own) || isReceiver(view, member, own))
                .collect(Collectors.toSet());
        if (moved || !partners.containsAll(now)) {
            fastUntilNs = context.nowNs() + FAST_FOR_NS;
        }
        partners = now;
        last = view;
    }

    /** A sender has announced a transfer, or is the lease of a departed instance. */
    private boolean isSender(View view, int member, Set<Integer> own) {
        MemberState state = view.state(member);
        Offer offer = state.offer();
        boolean staysHere = offer != null
                && offer.main()
                && offer.epoch() == heartbeats.epoch(member)
                && !heartbeats.isVacant(member);
        return (heartbeats.isHeld(member) && state.receivers().stream().anyMatch(own::contains))
                || (view.hasPartitions(member) && !staysHere && heartbeats.changedHandsWithin(member, FAST_FOR_NS));
    }

    private static boolean isReceiver(View view, int member, Set<Integer> own) {
        return own.stream().anyMatch(sender -> view.state(sender).receivers().contains(member));
    }

    /** Polls at the busy rate for two renew intervals. */
    public void stayBusy() {
        busyUntilNs = context.nowNs() + 2 * context.intervalNs();
    }

    private boolean isBusy(long nowNs) {
        return busyUntilNs - nowNs > 0;
    }

    private long untilDueNs(long nowNs) {
        return leasesReadNs + (isBusy(nowNs) ? context.pollNs() : context.intervalNs() / 2) - nowNs;
    }

    /** The time until the next read. */
    public long delayNs() {
        long nowNs = context.nowNs();
        long delayNs = Math.max(0, untilDueNs(nowNs));
        return partners.isEmpty() || fastUntilNs - nowNs <= 0 ? delayNs : Math.min(delayNs, FAST_POLL_NS);
    }

    /** Why the last read of a member lease has failed; null if all were read. */
    public @Nullable String leaseFailure() {
        return unreadableLeases.values().stream()
                .findFirst()
                .map(Failures::describeWithoutSecrets)
                .orElse(null);
    }

    public boolean isLeaseReadable(int member) {
        return !unreadableLeases.containsKey(member);
    }
}
