package io.leasehold.kubernetes;

import io.fabric8.kubernetes.api.model.coordination.v1.Lease;
import io.fabric8.kubernetes.api.model.coordination.v1.LeaseBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.leasehold.internal.MemberNames;
import io.leasehold.store.ConditionalLeaseStore;
import io.leasehold.store.LeaseConfigurationException;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import java.io.Closeable;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/**
 * A lease in a {@code coordination.k8s.io/v1} Lease object. The epoch is {@code leaseTransitions}, so it ends at 2147483647;
 * the whole record is in an annotation, and the other fields are as every election on Leases writes them. A look is one
 * request, and so is a write, which names the version that it replaces. Safe for use by several threads.
 *
 * <p>An election by another library on the same Lease is respected: whoever it names holds the lease until it has been
 * seen unchanged for the duration that it names. Released, it names nobody, and others may take it at once.
 *
 * <p>Not guaranteed: where a person deletes the Lease under its holder, and no state store remembers the epoch.
 */
public final class KubernetesLeaseStore extends ConditionalLeaseStore {
    /** A look at the lease, with the version that a write replaces; null where there was none. */
    private record Look(LeaseSnapshot snapshot, @Nullable Lease lease) {}

    private final KubernetesStores api;
    private final String name;
    private final String location;
    private final ApiObject<Lease> object;
    private volatile @Nullable Look last;

    KubernetesLeaseStore(KubernetesStores api, String name) {
        this.api = api;
        this.name = ObjectNames.ofLease(name);
        this.location = "kubernetes:" + api.namespace() + "/" + name;
        this.object = new ApiObject<>(api, KubernetesClient::leases, "coordination.k8s.io", "leases", name);
    }

    /**
     * Creates the store.
     *
     * @param api the API server
     * @param leaseName the lease's name
     * @deprecated Use {@link KubernetesStores#lease}.
     */
    @Deprecated
    public KubernetesLeaseStore(KubernetesApi api, String leaseName) {
        this(api.stores(), leaseName);
    }

    @Override
    public void check() throws LeaseStoreException {
        object.check(blank());
    }

    @Override
    public LeaseSnapshot read() throws LeaseStoreException {
        return look().snapshot();
    }

    /**
     * Sends no request for a lease that is being watched, and lists the others if that is allowed and cheaper. The answer of a
     * watch may be stale. That is safe, because each write names a version that it got from the server.
     */
    @Override
    public List<LeaseSnapshot> readAll(List<LeaseStore> stores) throws LeaseStoreException {
        Map<String, LeaseWatch> watches = api.currentWatches();
        int unwatched = (int) stores.stream()
                .filter(store -> store instanceof KubernetesLeaseStore sibling
                        && sibling.api == api
                        && !watches.containsKey(sibling.location))
                .count();
        Map<String, Lease> listed =
                api.listing().isCheaperThan(unwatched) ? api.listing().list(object) : null;
        List<LeaseSnapshot> found = new ArrayList<>();
        for (LeaseStore store : stores) {
            found.add(
                    store instanceof KubernetesLeaseStore sibling && sibling.api == api
                            ? sibling.read(watches.get(sibling.location), listed)
                            : store.read());
        }
        return found;
    }

    private LeaseSnapshot read(@Nullable LeaseWatch watch, @Nullable Map<String, Lease> listed)
            throws LeaseStoreException {
        if (listed != null) {
            return snapshot(listed.get(name));
        }
        return watch != null ? snapshot(watch.cached()) : read();
    }

    private LeaseSnapshot snapshot(@Nullable Lease lease) {
        return lease == null ? LeaseSnapshot.empty(location) : lookAt(lease).snapshot();
    }

    /** Empty unless the Role allows a list of all Leases in the namespace. */
    @Override
    public OptionalInt highestMember() throws LeaseStoreException {
        Map<String, Lease> listed = MemberNames.isFirst(name) ? api.listing().list(object) : null;
        return listed == null
                ? OptionalInt.empty()
                : OptionalInt.of(MemberNames.highest(name, listed.keySet().stream()));
    }

    @Override
    protected @Nullable LeaseSnapshot write(LeaseSnapshot expected, LeaseRecord next) throws LeaseStoreException {
        if (next.epoch() > LeaseObjects.HIGHEST_EPOCH) {
            throw new LeaseStoreException("The lease at " + location + " cannot have epoch " + next.epoch()
                    + ": leaseTransitions ends at " + LeaseObjects.HIGHEST_EPOCH
                    + ". Begin a new lease, with another name and another state.");
        }
        Look basis = last;
        if (basis == null || !basis.snapshot().unchangedFrom(expected)) {
            basis = look();
            if (!basis.snapshot().unchangedFrom(expected)) {
                return null;
            }
        }
        Lease written = send(basis.lease(), next);
        if (written == null) {
            return null;
        }
        Look look = lookAt(written);
        if (!next.equals(look.snapshot().record())) {
            throw new LeaseStoreException(
                    "The API server stored something else at " + location + " than what was written."
                            + " An admission webhook may change Leases, or take away the annotation "
                            + LeaseObjects.ANNOTATION);
        }
        last = look;
        return look.snapshot();
    }

    private @Nullable Lease send(@Nullable Lease before, LeaseRecord next) throws LeaseStoreException {
        if (before != null) {
            return object.replace(LeaseObjects.write(before, next));
        }
        return object.create(LeaseObjects.write(blank(), next));
    }

    private Lease blank() {
        return new LeaseBuilder()
                .withNewMetadata()
                .withName(name)
                .withNamespace(api.namespace())
                .endMetadata()
                .build();
    }

    private Look look() throws LeaseStoreException {
        Lease found = object.get();
        Look look = found == null ? new Look(LeaseSnapshot.empty(location), null) : lookAt(found);
        last = look;
        return look;
    }

    private Look lookAt(Lease lease) {
        LeaseObjects.Reading reading = LeaseObjects.read(lease);
        String contents = LeaseObjects.contents(lease, api.serialization());
        return new Look(new LeaseSnapshot(location, reading.epoch(), contents, reading.record(), reading.ttl()), lease);
    }

    /**
     * Tells of changes of the Lease, by a watch that the client opens again after the server closed it, forgot its
     * beginning, or was away.
     *
     * @param onChange called on a thread of the client's
     * @return ends the watch
     * @throws LeaseConfigurationException when the account may not watch the Lease
     */
    @Override
    public Closeable watch(Runnable onChange) {
        object.requireWatchPermissions();
        return api.start(client ->
                new LeaseWatch(object.objects(client).withName(name).runnableInformer(0), location, onChange));
    }

    @Override
    public String location() {
        return location;
    }
}
