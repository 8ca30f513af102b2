package io.leasehold.partition;

import java.util.Locale;

/**
 * Names the owner of a partition. Each assignment is written once, by the member lease that the previous one names.
 *
 * @param number higher than that of every earlier assignment of the partition; the epoch of its worker
 * @param member the number of the member lease that owns the partition
 */
record Assignment(long number, int member, Layout layout) {

    /** Where the checkpoints are. A partition passes through these in order, and never goes back. */
    enum Layout {
        /** In the state that has the assignment. */
        SHARED,
        /** In the partition's record, unless that is missing or empty. Then they are still where they were. */
        MOVING,
        /** In the partition's record, which exists. */
        RECORD;

        Layout atLeast(Layout other) {
            return compareTo(other) < 0 ? other : this;
        }
    }

    /** Applies to a partition that has no stored assignment. */
    static final Assignment FIRST = new Assignment(0, 0, Layout.SHARED);

    static Assignment parse(String text) {
        String[] parts = text.split(" ", 3);
        return new Assignment(
                Long.parseLong(parts[0]),
                MemberState.natural(parts[1]),
                parts.length == 2 ? Layout.SHARED : Layout.valueOf(parts[2].toUpperCase(Locale.ROOT)));
    }

    /** Releases without records can't parse the third word. They refuse the whole state, and so resume no old checkpoint. */
    @Override
    public String toString() {
        return number + " " + member
                + (layout == Layout.SHARED ? "" : " " + layout.name().toLowerCase(Locale.ROOT));
    }
}
