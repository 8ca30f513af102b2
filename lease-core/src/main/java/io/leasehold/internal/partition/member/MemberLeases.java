package io.leasehold.internal.partition.member;

import static io.leasehold.internal.partition.member.PartitionContext.LOG;

import io.leasehold.internal.telemetry.Failures;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/**
 * All member leases up to the highest one that was ever used, and a spare. Finds them, and decides which ones this instance
 * contends for. Used by one thread, except for {@link #all()} and {@link #close()}.
 */
public final class MemberLeases {
    /** A higher number in an assignment is damage, and is not followed. */
    static final int MOST_LEASES = 10_000;

    /** A free lease is released only after this many polls. By then, no other instance is its standby any more. */
    private static final int POLLS_BEFORE_RELEASE = 3;

    private final PartitionContext context;
    private final MemberStore store;
    private final MemberLease.Listener listener;
    private final List<MemberLease> all = new CopyOnWriteArrayList<>();
    private final Map<Integer, Long> freeSinceNs = new HashMap<>();
    private final Map<Integer, Long> triedSinceNs = new HashMap<>();
    private @Nullable MemberTerm main;
    private int used;
    private boolean spareFails;
    private volatile boolean closed;

    public MemberLeases(PartitionContext context, MemberStore store, MemberLease.Listener listener) {
        this.context = context;
        this.store = store;
        this.listener = listener;
    }

    public List<MemberLease> all() {
        return all;
    }

    public List<MemberLease> used() {
        return List.copyOf(all).subList(0, used);
    }

    /** The terms of this instance, by member lease. */
    SortedMap<Integer, MemberTerm> terms() {
        SortedMap<Integer, MemberTerm> terms = new TreeMap<>();
        for (MemberLease lease : all) {
            MemberTerm term = lease.term();
            if (term != null) {
                terms.put(lease.number(), term);
            }
        }
        return terms;
    }

    /** The term that this instance keeps, even without partitions. It gives up the others. Null if it has none. */
    public @Nullable MemberTerm main(SortedMap<Integer, MemberTerm> terms) {
        if (main == null || !terms.containsValue(main)) {
            main = terms.isEmpty() ? null : terms.get(terms.firstKey());
        }
        return main;
    }

    /** Counts all leases up to this one as used. Returns whether that has added any. */
    boolean include(int member) {
        if (member < used || member >= MOST_LEASES || !openUpTo(member)) {
            return false;
        }
        used = member + 1;
        return true;
    }

    /** Opens no lease after the close, and then returns false. */
    private boolean openUpTo(int member) {
        while (all.size() <= member && !closed) {
            all.add(store.open(all.size(), listener));
        }
        return all.size() > member;
    }

    /** Reads the leases that this instance doesn't hold, and finds new ones. Returns the failure of each that can't be read. */
    Map<Integer, RuntimeException> readLeases(Set<Integer> own) {
        if (used == 0) {
            include(store.highestMember());
        }
        own.forEach(this::include);
        List<MemberLease> leases = new ArrayList<>(spareFails ? used() : all);
        leases.removeIf(lease -> own.contains(lease.number()));
        boolean spareIsRead = !spareFails && all.size() > used;
        Map<Integer, RuntimeException> failures = new TreeMap<>();
        if (failureOf(leases) != null) {
            spareIsRead = false;
            for (MemberLease lease : leases) {
                RuntimeException failure = lease.number() < used ? failureOf(List.of(lease)) : null;
                if (failure != null) {
                    failures.put(lease.number(), failure);
                }
            }
        }
        findSpare(spareIsRead);
        return failures;
    }

    private @Nullable RuntimeException failureOf(List<MemberLease> leases) {
        try {
            if (!leases.isEmpty()) {
                store.readLeases(leases);
            }
            return null;
        } catch (Exception e) {
            return Failures.unchecked(e);
        }
    }

    /** Without a spare, no further instance can join, and the others go on. */
    private void findSpare(boolean isRead) {
        try {
            for (boolean known = isRead; openUpTo(used); known = false) {
                MemberLease spare = all.get(used);
                if (!known) {
                    store.readLeases(List.of(spare));
                }
                if (spare.heartbeat().epoch() == 0 || !include(used)) {
                    break;
                }
            }
            if (spareFails) {
                LOG.info("{}: further instances can join again", context.name());
            }
            spareFails = false;
        } catch (Exception e) {
            if (!spareFails) {
                LOG.warn(
                        "{}: the lease {}-{} can't be read, so no further instance can join; retrying. The running"
                                + " instances aren't affected. {}",
                        context.name(),
                        context.name(),
                        used,
                        e.getMessage());
                LOG.debug("{}: the spare member lease can't be read", context.name(), e);
            }
            spareFails = true;
        }
    }

    /** Contends for each lease that is in use, and for each that can't be read, because opening its state may repair it. */
    public void standBy(View view, Set<Integer> unreadable, boolean othersFirst) {
        for (MemberLease lease : used()) {
            if (!view.isFree(lease.number()) || unreadable.contains(lease.number())) {
                contend(lease, othersFirst);
            }
        }
    }

    /**
     * Contends for each lease that is in use. An instance without a lease also contends for free ones, until one can be
     * claimed at once. Leaves the other elections.
     */
    public void reconcile(View view, Set<Integer> own) {
        if (!own.isEmpty()) {
            triedSinceNs.clear();
        }
        boolean needsOne =
                own.isEmpty() && all.stream().noneMatch(lease -> !view.isFree(lease.number()) && expectsClaim(lease));
        for (MemberLease lease : all) {
            int number = lease.number();
            if (!view.isFree(number)) {
                freeSinceNs.remove(number);
                contend(lease, false);
            } else if (own.contains(number)) {
                releaseAfterDelay(lease);
            } else if (needsOne) {
                contend(lease, false);
                needsOne = !expectsClaim(lease);
            } else {
                lease.leave();
            }
        }
    }

    /** The election may wait or refuse, for example after a deletion. So a vacant lease gets only one renew interval. */
    private boolean expectsClaim(MemberLease lease) {
        long nowNs = context.nowNs();
        return lease.isClaimable()
                && nowNs - triedSinceNs.computeIfAbsent(lease.number(), unused -> nowNs) < context.intervalNs();
    }

    private void releaseAfterDelay(MemberLease lease) {
        long nowNs = context.nowNs();
        long sinceNs = freeSinceNs.computeIfAbsent(lease.number(), unused -> nowNs);
        if (nowNs - sinceNs >= POLLS_BEFORE_RELEASE * context.pollNs()) {
            freeSinceNs.remove(lease.number());
            lease.leave();
        }
    }

    private synchronized void contend(MemberLease lease, boolean othersFirst) {
        if (!closed) {
            lease.contend(othersFirst);
        }
    }

    /** Stops opening leases and joining their elections. */
    public synchronized void close() {
        closed = true;
    }
}
