package io.leasehold.partition;

import io.leasehold.internal.partition.work.OwnedPartition;
import io.leasehold.state.LeaderState;

/**
 * One part of the work, valid for as long as this instance works on it. If this instance gets the same partition again
 * later, it receives a new object with a higher epoch. Thread-safe.
 *
 * <p>Not guaranteed: that a side effect begun while {@link #isHeld()} was true ends before another instance begins its work.
 * If the receiver can check a fencing token, send it the {@link #epoch()}.
 */
public final class Partition {
    private final OwnedPartition owned;

    Partition(OwnedPartition owned) {
        this.owned = owned;
    }

    /** {@return the partition's number, from 0} */
    public int number() {
        return owned.number();
    }

    /** {@return the fencing token} It is higher than that of every earlier worker on this partition. */
    public long epoch() {
        return owned.epoch();
    }

    /**
     * Whether this instance may work on the partition. Needs no I/O.
     *
     * @return true even while the work is stopping; once false, it stays false
     */
    public boolean isHeld() {
        return owned.isHeld();
    }

    /**
     * Whether the work has to stop, usually because another instance is about to get the partition.
     *
     * @return whether the work has to stop; once true, it stays true
     */
    public boolean isEnding() {
        return owned.isEnding();
    }

    /** {@return the checkpoints of this partition} They move with the partition to the next instance. */
    public LeaderState state() {
        return owned.state();
    }

    /**
     * Stops the work on this partition because it keeps failing here, and returns at once. The partition goes to another instance
     * if one accepts it. Otherwise its work begins here again. Does nothing if the work already has to stop.
     *
     * @param reason shown in {@link Partitions#problems()}
     */
    public void giveUp(String reason) {
        owned.giveUp(reason);
    }

    @Override
    public String toString() {
        return owned.toString();
    }
}
