package io.leasehold.internal.partition.member;

import io.leasehold.state.StateStore;
import java.util.List;

/** All I/O of the partitions goes through this interface and {@link MemberLease}, so that a simulation can replace it. */
public interface MemberStore {

    MemberLease open(int number, MemberLease.Listener listener);

    /** Searches for the highest member lease that has been claimed, also beyond deleted ones. Returns 0 if it finds none. */
    int highestMember();

    /** Updates the heartbeats of these leases, with one request if the store allows it. */
    void readLeases(List<MemberLease> leases);

    /** Whether partitions can have records of their own here. May do I/O, and is false if that fails. */
    boolean offersRecords();

    /** Whether this instance can use records after the switch to them. Like {@link #offersRecords()}, it may do I/O. */
    default boolean continuesRecords() {
        return offersRecords();
    }

    /** The record of a partition. Thread-safe. Throws if the store has none. */
    StateStore record(int partition);
}
