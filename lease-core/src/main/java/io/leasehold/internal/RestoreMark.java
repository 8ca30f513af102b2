package io.leasehold.internal;

/** A leader that has noticed a restore leaves this mark in the lease. */
public final class RestoreMark {
    /** Replaces the sequence in the lease's field {@code state}. No state reaches it. */
    public static final long SEQUENCE = 999_999_999_999_999L;

    private RestoreMark() {}
}
