package io.leasehold.internal.term;

import io.leasehold.Lease;
import io.leasehold.internal.Accessor;

/** Gives the starter the {@link Term} behind a {@link Lease}, without a method in the API. */
public final class Terms {
    public static final Accessor<Term> ACCESSOR = new Accessor<>();

    private Terms() {}

    public static Term of(Lease lease) {
        return ACCESSOR.get(lease);
    }
}
