package io.leasehold.internal.term;

import io.leasehold.Lease;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Gives the starter the {@link Term} behind a {@link Lease}, and the terms behind partitions, without a method in the API. */
public final class Terms {
    private static volatile @Nullable Function<Lease, Term> accessor;
    private static volatile @Nullable Function<Object, Stream<Lease>> memberLeases;

    private Terms() {}

    /** Called when the class {@link Lease} is initialized, and so before any lease exists. */
    public static void accessWith(Function<Lease, Term> given) {
        accessor = given;
    }

    /** Called when the class {@code Partitions} is initialized. This package can't depend on that class. */
    public static void accessPartitionsWith(Function<Object, Stream<Lease>> given) {
        memberLeases = given;
    }

    /** The current terms of the member leases of a {@code Partitions}. */
    public static Stream<Term> ofPartitions(Object partitions) {
        return Objects.requireNonNull(memberLeases).apply(partitions).map(Terms::of);
    }

    public static Term of(Lease lease) {
        return Objects.requireNonNull(accessor).apply(lease);
    }
}
