package io.leasehold.spring.internal.work;

import io.leasehold.Lease;
import io.leasehold.internal.state.TransactionalState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.Lock;

/** The records of several jobs that share one commit. Used by one thread. */
public final class RecordBatch implements AutoCloseable {
    private final List<Lock> locks = new ArrayList<>();
    private final Map<String, String> entries = new HashMap<>();
    private final List<Runnable> onWritten = new ArrayList<>();

    RecordBatch() {}

    /** Holds a job's lock until the batch is closed. All batches visit the jobs in one order, so they can't deadlock. */
    public void hold(Lock lock) {
        lock.lock();
        locks.add(lock);
    }

    /** Adds an entry, and an action that runs if the commit succeeds. */
    public void add(Map<String, String> entry, Runnable written) {
        entries.putAll(entry);
        onWritten.add(written);
    }

    void commit(Lease term) {
        if (!entries.isEmpty()) {
            ((TransactionalState) term.state()).commitAlone(entries, Set.of());
        }
        onWritten.forEach(Runnable::run);
    }

    @Override
    public void close() {
        locks.forEach(Lock::unlock);
    }
}
