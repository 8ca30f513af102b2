package io.leasehold.spring.internal;

import io.leasehold.Lease;
import io.leasehold.state.Transactions;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The leader's work that the current thread is doing: for a term, on a partition, or both. Listeners, {@code @LeaderOnly} methods
 * and partitions set it. Nested calls and transactions read it. Immutable.
 */
public final class LeaderContext {
    /** A message or a {@code @LeaderOnly} call, and the one that it is nested in. */
    private record Work(Lease term, @Nullable Work outer) {}

    private static final LeaderContext EMPTY = new LeaderContext(null, null, null);
    private static final ThreadLocal<@Nullable LeaderContext> CURRENT = new ThreadLocal<>();

    private final @Nullable Work work;
    private final @Nullable Lease preparedTerm;
    private final Transactions.@Nullable TermState partition;

    private LeaderContext(
            @Nullable Work work, @Nullable Lease preparedTerm, Transactions.@Nullable TermState partition) {
        this.work = work;
        this.preparedTerm = preparedTerm;
        this.partition = partition;
    }

    public static LeaderContext current() {
        return Objects.requireNonNullElse(CURRENT.get(), EMPTY);
    }

    /** The term of the current message or {@code @LeaderOnly} call. A call within such work is never skipped. */
    public @Nullable Lease admittedTerm() {
        return work == null ? null : work.term;
    }

    /** The term whose {@code LeadershipAcquired} listeners this thread is calling. */
    public @Nullable Lease preparedTerm() {
        return preparedTerm;
    }

    /** The term that fences this thread's transactions: the admitted one, or else the prepared one. */
    public @Nullable Lease term() {
        return work == null ? preparedTerm : work.term;
    }

    public Transactions.@Nullable TermState partition() {
        return partition;
    }

    /** Begins a message or a call. {@link #exit()} must follow on the same thread. */
    static void enter(Lease term) {
        setWork(new Work(term, current().work));
    }

    public static void exit() {
        Work ended = current().work;
        setWork(ended == null ? null : ended.outer);
    }

    /** Wraps a task so that it is part of the current message or call, on any thread. */
    public static Runnable propagate(Runnable task) {
        Work work = current().work;
        return () -> {
            LeaderContext outer = current();
            new LeaderContext(work, outer.preparedTerm, outer.partition).run(task);
        };
    }

    static void runPreparation(Lease term, Runnable listeners) {
        LeaderContext outer = current();
        new LeaderContext(outer.work, term, outer.partition).run(listeners);
    }

    public static void runOnPartition(Transactions.TermState partition, Runnable task) {
        LeaderContext outer = current();
        new LeaderContext(outer.work, outer.preparedTerm, partition).run(task);
    }

    private void run(Runnable task) {
        LeaderContext outer = current();
        bind();
        try {
            task.run();
        } finally {
            outer.bind();
        }
    }

    private static void setWork(@Nullable Work work) {
        LeaderContext outer = current();
        new LeaderContext(work, outer.preparedTerm, outer.partition).bind();
    }

    /** Leaves nothing behind on an idle thread, which may belong to a pool that outlives the application. */
    private void bind() {
        if (work == null && preparedTerm == null && partition == null) {
            CURRENT.remove();
        } else {
            CURRENT.set(this);
        }
    }
}
