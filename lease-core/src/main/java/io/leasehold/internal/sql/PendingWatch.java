package io.leasehold.internal.sql;

import java.sql.Connection;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Dialect.RollbackWatch} that can begin in the round trip of its transaction's tag. It is bound to the thread,
 * because the interfaces between the transaction and the tag are the same for all stores.
 */
public final class PendingWatch {
    private static final ThreadLocal<@Nullable PendingWatch> CURRENT = new ThreadLocal<>();

    private final Supplier<Connection> transaction;
    private Dialect.@Nullable RollbackWatch begun;

    private PendingWatch(Supplier<Connection> transaction) {
        this.transaction = transaction;
    }

    /** Runs code that may tag the transaction. Returns null unless the watch has begun with that tag. */
    public static Dialect.@Nullable RollbackWatch during(Supplier<Connection> transaction, Runnable tagging) {
        PendingWatch pending = new PendingWatch(transaction);
        CURRENT.set(pending);
        try {
            tagging.run();
            return pending.begun;
        } finally {
            CURRENT.remove();
        }
    }

    /** Returns the thread's watch once, and only for its own connection. */
    @SuppressWarnings("ReferenceEquality")
    static @Nullable PendingWatch take(Connection transaction) {
        PendingWatch pending = CURRENT.get();
        CURRENT.remove();
        return pending != null && pending.transaction.get() == transaction ? pending : null;
    }

    void begunAs(Dialect.RollbackWatch watch) {
        begun = watch;
    }
}
