package io.leasehold.internal.partition;

import io.leasehold.internal.term.Term;
import io.leasehold.partition.Partitions;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The part of a {@link Partitions} that only the starter uses. A change applies from the next start on. Thread-safe. */
public final class PartitionWiring {
    private static volatile @Nullable Function<Partitions, PartitionWiring> accessor;

    private final Supplier<Stream<Term>> terms;
    private volatile Supplier<String> note = () -> "";
    private volatile boolean isHint;

    public PartitionWiring(Supplier<Stream<Term>> terms) {
        this.terms = terms;
    }

    /** Called when the class {@link Partitions} is initialized, and so before it has an instance. */
    public static void accessWith(Function<Partitions, PartitionWiring> given) {
        accessor = given;
    }

    public static PartitionWiring of(Partitions partitions) {
        return Objects.requireNonNull(accessor).apply(partitions);
    }

    /** The current terms of this instance's member leases. */
    public Stream<Term> terms() {
        return terms.get();
    }

    /** Sets this instance's entry in {@link Partitions#notes()}. Each poll calls the supplier, and stores a changed text. */
    public void publishNote(Supplier<String> text) {
        note = text;
    }

    public Supplier<String> note() {
        return note;
    }

    /** Makes the partitions a hint for spreading leases. Ownership isn't logged, and other instances may have another count. */
    public void useAsHint() {
        isHint = true;
    }

    public boolean isHint() {
        return isHint;
    }
}
