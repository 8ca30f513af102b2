package io.leasehold.internal.partition.member;

import io.leasehold.internal.partition.member.MemberLease.Heartbeat;
import java.util.HashMap;
import java.util.Map;

/** Judges from their renewals which member leases have a live holder. Safety doesn't depend on it. Used by one thread. */
public final class Heartbeats {
    /** An instance that keeps restarting gets no partitions, because it doesn't live this long. */
    private static final int RENEWALS_BEFORE_TRANSFER = 2;

    /**
     * @param renewed whether a renewal was seen in this term
     * @param changedHandsNs when the term was first seen, or its release
     */
    private record Seen(Heartbeat heartbeat, boolean renewed, long changedNs, long changedHandsNs) {}

    private static final Seen NOTHING = new Seen(Heartbeat.UNUSED, false, 0, 0);

    private final long silentAfterNs;
    private final Map<Integer, Seen> seen = new HashMap<>();
    private long nowNs;

    public Heartbeats(PartitionContext context) {
        // Other instances may be configured with a longer renew interval.
        this.silentAfterNs = Math.max(3 * context.intervalNs(), context.ttlNs() / 2);
    }

    /** Returns whether the lease has changed hands or was released. */
    boolean observe(int member, Heartbeat heartbeat, long atNs) {
        nowNs = atNs;
        Seen before = of(member);
        if (!heartbeat.continues(before.heartbeat)) {
            seen.put(member, new Seen(heartbeat, false, atNs, atNs));
            return true;
        }
        if (heartbeat.renewals() != before.heartbeat.renewals()) {
            seen.put(member, new Seen(heartbeat, true, atNs, before.changedHandsNs));
        }
        return false;
    }

    public long epoch(int member) {
        return of(member).heartbeat.epoch();
    }

    public boolean isVacant(int member) {
        return of(member).heartbeat.vacant();
    }

    /** Whether the lease has a holder that isn't known to be silent. */
    public boolean isHeld(int member) {
        return !isVacant(member) && nowNs - of(member).changedNs < silentAfterNs;
    }

    /** Whether the holder is alive, and has been for long enough to get partitions. */
    public boolean isSteady(int member) {
        Seen known = of(member);
        return isHeld(member) && known.renewed && known.heartbeat.renewals() >= RENEWALS_BEFORE_TRANSFER;
    }

    boolean changedHandsWithin(int member, long timeNs) {
        return epoch(member) > 0 && nowNs - of(member).changedHandsNs < timeNs;
    }

    private Seen of(int member) {
        return seen.getOrDefault(member, NOTHING);
    }
}
