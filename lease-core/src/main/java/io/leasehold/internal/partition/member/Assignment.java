package io.leasehold.internal.partition.member;

import java.util.Locale;

/**
 * Names the owner of a partition. Only the previous owner writes an assignment, and a rewrite never changes its owner.
 *
 * @param number higher than that of every earlier assignment of the partition; the epoch of its worker
 * @param member the number of the member lease that owns the partition
 * @param opened the last epoch that is known to have opened the partition's record; 0 unless the layout is RECORD
 */
public record Assignment(long number, int member, Layout layout, long opened) {

    /** Where the checkpoints are. A partition passes through these in order, and never goes back. */
    public enum Layout {
        /** In the state that has the assignment. */
        SHARED,
        /** In the partition's record, unless that is missing or empty. Then they are still where they were. */
        MOVING,
        /** In the partition's record, which exists. */
        RECORD
    }

    /** Applies to a partition that has no stored assignment. */
    public static final Assignment FIRST = new Assignment(0, 0, Layout.SHARED, 0);

    public static Assignment parse(String text) {
        String[] parts = text.split(" ", 4);
        return new Assignment(
                Long.parseLong(parts[0]),
                MemberState.natural(parts[1]),
                parts.length == 2 ? Layout.SHARED : Layout.valueOf(parts[2].toUpperCase(Locale.ROOT)),
                parts.length == 4 ? Long.parseLong(parts[3]) : 0);
    }

    /** The assignment that follows this one. */
    public Assignment next(int owner) {
        return new Assignment(number + 1, owner, layout, opened);
    }

    /** This assignment, in a layout with a record. */
    public Assignment withRecord() {
        return layout == Layout.SHARED ? new Assignment(number, member, Layout.MOVING, 0) : this;
    }

    /** This assignment, once its owner has opened the record. */
    public Assignment confirmed() {
        return new Assignment(number, member, Layout.RECORD, number);
    }

    /** The stored form. */
    @Override
    public String toString() {
        return number + " " + member
                + switch (layout) {
                    case SHARED -> "";
                    case MOVING -> " moving";
                    case RECORD -> " record " + opened;
                };
    }
}
