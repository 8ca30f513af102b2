package io.leasehold.internal.term;

import io.leasehold.Lease;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Gives the starter the {@link Term} behind a {@link Lease}, without a method in the API. */
public final class Terms {
    private static volatile @Nullable Function<Lease, Term> accessor;

    private Terms() {}

    /** Called when the class {@link Lease} is initialized, and so before any lease exists. */
    public static void accessWith(Function<Lease, Term> given) {
        accessor = given;
    }

    public static Term of(Lease lease) {
        return Objects.requireNonNull(accessor).apply(lease);
    }
}
