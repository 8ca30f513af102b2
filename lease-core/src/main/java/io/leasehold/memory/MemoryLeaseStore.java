package io.leasehold.memory;

import io.leasehold.store.ConditionalLeaseStore;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStoreException;
import io.leasehold.store.WriteOutcome;
import java.io.Closeable;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/**
 * Stores a lease in memory. Only contenders that use the same store object compete, so it guarantees nothing across
 * processes. Thread-safe.
 */
final class MemoryLeaseStore extends ConditionalLeaseStore {
    private final String leaseId = UUID.randomUUID().toString();
    private final List<Runnable> watchers = new CopyOnWriteArrayList<>();
    private LeaseSnapshot current = LeaseSnapshot.empty(leaseId);

    @Override
    public synchronized LeaseSnapshot read() {
        return current;
    }

    /** Throws no checked exception, because the outcome of a write to memory is always known. */
    @Override
    public WriteOutcome replace(LeaseSnapshot expected, LeaseRecord next) {
        try {
            return super.replace(expected, next);
        } catch (LeaseStoreException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    protected @Nullable LeaseSnapshot write(LeaseSnapshot expected, LeaseRecord next) {
        LeaseSnapshot now;
        synchronized (this) {
            if (!current.unchangedFrom(expected)) {
                return null;
            }
            now = new LeaseSnapshot(leaseId, next.epoch(), next.toString(), next, next.ttl());
            current = now;
        }
        watchers.forEach(Runnable::run);
        return now;
    }

    @Override
    public Closeable watch(Runnable onChange) {
        watchers.add(onChange);
        return () -> watchers.remove(onChange);
    }

    @Override
    public String location() {
        return "memory:" + leaseId;
    }
}
