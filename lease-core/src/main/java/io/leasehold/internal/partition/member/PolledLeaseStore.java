package io.leasehold.internal.partition.member;

import io.leasehold.internal.election.CachingLeaseStore;
import io.leasehold.internal.election.UncontestedStore;
import io.leasehold.internal.json.LeaseContents;
import io.leasehold.internal.partition.member.MemberLease.Heartbeat;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import io.leasehold.store.PreparedWrite;
import io.leasehold.store.StateVersion;
import io.leasehold.store.WriteOutcome;
import java.io.Closeable;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The store of a member lease, as its election sees it. An instance is a standby for every other member lease, and one poll of
 * all leases answers the reads of all these elections. Thread-safe.
 *
 * <p>An old answer is safe only because a claim is a conditional write. A store without one, such as the file store, is
 * therefore always read.
 *
 * <p>A standby reads the lease from the server again before it takes over from a leader that has crashed or gone
 * silent.
 */
final class PolledLeaseStore implements CachingLeaseStore, UncontestedStore {
    private final LeaseStore store;
    private final Runnable onNewHolder;

    /** The result of the last poll, until the election has used it. Without further polls, the election reads by itself. */
    private final AtomicReference<@Nullable LeaseSnapshot> polled = new AtomicReference<>();

    private final AtomicBoolean notified = new AtomicBoolean();
    private volatile Heartbeat heartbeat = Heartbeat.UNUSED;
    private volatile boolean lastReadWasCached;
    private volatile @Nullable String claimant;
    private volatile Runnable wakeElection = () -> {};

    /** @param onNewHolder called if the lease has changed hands or was released; must not block */
    PolledLeaseStore(LeaseStore store, Runnable onNewHolder) {
        this.store = store;
        this.onNewHolder = onNewHolder;
    }

    static void poll(List<PolledLeaseStore> leases) throws LeaseStoreException {
        List<LeaseStore> stores = leases.stream().map(lease -> lease.store).toList();
        List<LeaseSnapshot> found = stores.get(0).readAll(stores);
        for (int i = 0; i < leases.size(); i++) {
            leases.get(i).accept(found.get(i));
        }
    }

    private void accept(LeaseSnapshot found) throws LeaseStoreException {
        Heartbeat before = heartbeat;
        LeaseSnapshot current = observe(unlessOutdated(found));
        if (store.hasConditionalWrites()) {
            polled.set(current);
        }
        // A standby counts the ttl from the moment it sees a renewal.
        if (!heartbeat.equals(before)) {
            wakeElection.run();
        }
    }

    Heartbeat heartbeat() {
        return heartbeat;
    }

    /** The holder, as long as it has neither renewed nor released the lease. */
    @Nullable
    String claimant() {
        return claimant;
    }

    @Override
    public LeaseSnapshot read() throws LeaseStoreException {
        LeaseSnapshot found = polled.getAndSet(null);
        boolean hasChanged = notified.getAndSet(false);
        lastReadWasCached = found != null && !hasChanged;
        if (hasChanged) {
            return observe(unlessOutdated(store.readAll(List.of(store)).get(0)));
        }
        return found != null ? found : observe(store.read());
    }

    @Override
    public boolean lastReadWasCached() {
        return lastReadWasCached;
    }

    @Override
    public boolean isUncontested() {
        return UncontestedStore.isUncontested(store);
    }

    @Override
    public boolean isAlone() {
        return store instanceof UncontestedStore own && own.isAlone();
    }

    /** A cache that stays behind would make the lease seem to change back and forth, and never to expire. */
    private LeaseSnapshot unlessOutdated(LeaseSnapshot found) throws LeaseStoreException {
        Heartbeat known = heartbeat;
        Heartbeat next = heartbeatOf(found);
        boolean outdated =
                next.epoch() < known.epoch() || (next.epoch() == known.epoch() && next.renewals() < known.renewals());
        return outdated ? store.read() : found;
    }

    private LeaseSnapshot observe(LeaseSnapshot found) {
        Heartbeat before = heartbeat;
        Heartbeat next = heartbeatOf(found);
        LeaseRecord record = found.record();
        claimant = record != null && record.sequence() == 0 ? record.holder() : null;
        heartbeat = next;
        if (!next.continues(before)) {
            onNewHolder.run();
        }
        return found;
    }

    private static Heartbeat heartbeatOf(LeaseSnapshot found) {
        LeaseRecord record = found.record();
        boolean vacant = LeaseContents.of(found).isFree();
        return record == null
                ? new Heartbeat(found.epoch(), 0, vacant, StateVersion.NONE)
                : new Heartbeat(found.epoch(), record.sequence(), vacant, record.state());
    }

    @Override
    public WriteOutcome replace(LeaseSnapshot expected, LeaseRecord next) throws LeaseStoreException {
        try {
            return store.replace(expected, next);
        } finally {
            polled.set(null);
        }
    }

    @Override
    public Closeable watch(Runnable onChange) {
        wakeElection = onChange;
        return store.watch(() -> {
            notified.set(true);
            onChange.run();
        });
    }

    @Override
    public Optional<PreparedWrite> prepare(LeaseSnapshot expected, LeaseRecord own) throws LeaseStoreException {
        return store.prepare(expected, own);
    }

    @Override
    public void check() throws LeaseStoreException {
        store.check();
    }

    @Override
    public void initialize() throws LeaseStoreException {
        try {
            store.initialize();
        } finally {
            polled.set(null);
        }
    }

    @Override
    public String location() {
        return store.location();
    }
}
