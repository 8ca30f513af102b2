package io.leasehold.internal.partition;

import io.leasehold.internal.Accessor;
import io.leasehold.internal.RunningCalls;
import io.leasehold.internal.term.Term;
import io.leasehold.partition.Partitions;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The part of a {@link Partitions} that only the starter uses. A change applies from the next start on. Thread-safe. */
public final class PartitionWiring {
    public static final Accessor<PartitionWiring> ACCESSOR = new Accessor<>();

    private final Supplier<Stream<Term>> terms;
    private final RunningCalls calls;
    private volatile Supplier<String> note = () -> "";
    private volatile boolean isHint;

    public PartitionWiring(Supplier<Stream<Term>> terms, RunningCalls calls) {
        this.terms = terms;
        this.calls = calls;
    }

    public static PartitionWiring of(Partitions partitions) {
        return ACCESSOR.get(partitions);
    }

    /** The current terms of this instance's member leases. */
    public Stream<Term> terms() {
        return terms.get();
    }

    public RunningCalls calls() {
        return calls;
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
