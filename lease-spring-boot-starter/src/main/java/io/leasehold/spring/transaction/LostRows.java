package io.leasehold.spring.transaction;

import io.leasehold.spring.internal.transaction.DiscardedRows;
import io.leasehold.spring.internal.work.LeaderContext;
import io.leasehold.state.StateStoreException;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Keeps checkpoints behind the rows that an {@link EarlyRollback} has discarded. Work that catches duplicates has to get past
 * them, so a method that has cost a checkpoint gets savepoints from then on. Thread-safe.
 */
final class LostRows {
    private final Set<String> methodsWithSavepoints = ConcurrentHashMap.newKeySet();

    /** For each message or call, the methods that have lost rows since its last checkpoint. */
    private final Map<Object, Set<String>> byWork = Collections.synchronizedMap(new WeakHashMap<>());

    void begin(EarlyRollback transaction) {
        transaction.useSavepointsIfAmong(methodsWithSavepoints);
    }

    /** Fails the next checkpoint of the thread's work. The transaction itself has none, and ends as in plain Spring. */
    void add(String method) {
        Object work = work();
        if (work != null) {
            byWork.computeIfAbsent(work, absent -> ConcurrentHashMap.newKeySet())
                    .add(method);
        }
    }

    /**
     * To be called before a checkpoint is written. Throws once for each loss, so that the work can be repeated.
     *
     * @param method that of the checkpoint's own transaction, if it has lost rows
     */
    void requireNone(@Nullable String method) {
        Object work = work();
        Set<String> earlier = work == null ? null : byWork.remove(work);
        Set<String> methods = new TreeSet<>(earlier == null ? Set.of() : earlier);
        if (method != null) {
            methods.add(method);
        }
        if (!methods.isEmpty()) {
            methodsWithSavepoints.addAll(methods);

            throw new StateStoreException(
                    "The checkpoint wasn't written, because an earlier statement failed in "
                            + String.join(", ", methods)
                            + " and its exception was caught. The database has discarded that transaction's rows. Repeat"
                            + " the work: on PostgreSQL, the next attempt sets a savepoint before each statement. To skip"
                            + " duplicates at the first attempt, use 'insert ... on conflict do nothing'",
                    new DiscardedRows());
        }
    }

    private static @Nullable Object work() {
        LeaderContext context = LeaderContext.current();
        Object call = context.outermostCall();
        return call == null ? context.partition() : call;
    }
}
