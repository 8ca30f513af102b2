package io.leasehold.versioned;

import io.leasehold.state.ConditionalStateStore;
import io.leasehold.store.ConditionalLeaseStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A back end that reads bytes with their version, and writes them if the version is unchanged. Implement {@link #read},
 * {@link #write} and {@link #location}. {@link #lease} and {@link #state} then return the stores, which support
 * partitions.
 *
 * <p>The keys are {@code leases/<name>} and {@code states/<name>}, and the values are JSON in UTF-8. Keys are
 * case-sensitive, and may contain any character of a lease's name. The name of a partition's state contains {@code #}.
 *
 * <p>Implementations are thread-safe, and give every call a timeout. Any exception means that the outcome is unknown.
 * Its message is logged, so it must contain neither secrets nor values.
 *
 * <p>Leasehold never deletes a key. It reserves 2 KiB of the {@link #sizeLimit} for its own fields. While {@link #list}
 * throws, no partition begins. {@code lease-core/docs/writing-a-store.md} has the rules for versions and reads.
 */
public interface VersionedStore {

    /**
     * Reads a value.
     *
     * @param key the key
     * @return null only if the key certainly doesn't exist
     * @throws Exception if the value can't be read
     */
    @Nullable
    VersionedValue read(String key) throws Exception;

    /**
     * Replaces a value atomically and durably, if its version is the expected one.
     *
     * <p>A client that retries may report a conflict with its own first attempt. That is safe, because every conflict
     * is followed by a read.
     *
     * @param key the key
     * @param bytes the new value
     * @param expectedVersion the version that the key must have; null if the key must not exist
     * @return the new version; null after a conflict. A missing key is a conflict too if a version was expected
     * @throws Exception if it is unknown whether the value was written
     */
    @Nullable
    String write(String key, byte[] bytes, @Nullable String expectedVersion) throws Exception;

    /**
     * The address of a key, without secrets. It is also the id of a lease, so it must be the same for all instances,
     * and must not change.
     *
     * @param key the key
     * @return an address such as {@code s3://bucket/leases/orders}
     */
    String location(String key);

    /**
     * Checks that a key can be written, without changing it. {@code LeaderLease.check()} and {@code --lease.check} call
     * this, and then read the key. Does nothing by default.
     *
     * @param key the key, which may not exist
     * @throws io.leasehold.store.LeaseConfigurationException if the back end is misconfigured
     * @throws Exception if the check has no result
     */
    default void check(String key) throws Exception {}

    /**
     * Reads several values. Override it if the back end can do that in one request.
     *
     * @param keys at least one key; keys may repeat
     * @return what {@link #read} would return for each, in the same order
     * @throws Exception if a value can't be read
     */
    default List<@Nullable VersionedValue> readAll(List<String> keys) throws Exception {
        List<@Nullable VersionedValue> values = new ArrayList<>();
        for (String key : keys) {
            values.add(read(key));
        }
        return values;
    }

    /**
     * Lists keys, so that a starting instance finds all instances that share partitions, even after leases were
     * deleted.
     *
     * @param prefix the prefix of the keys
     * @return the keys. The default is an empty {@code Optional}, which means that the back end can't list its keys
     * @throws Exception if the listing fails
     */
    default Optional<List<String>> list(String prefix) throws Exception {
        return Optional.empty();
    }

    /** {@return the maximum size of a value in bytes} A commit that would exceed it is refused before it is sent. */
    default long sizeLimit() {
        return Long.MAX_VALUE;
    }

    /**
     * Creates the store of a lease in this back end, without I/O.
     *
     * @param name the lease's name
     * @return a new store, for one instance
     */
    default ConditionalLeaseStore lease(String name) {
        return new VersionedLeaseStore(this, name);
    }

    /**
     * Creates the store of a lease's state in this back end, without I/O.
     *
     * @param name the lease's name
     * @return a new store, for one instance
     */
    default ConditionalStateStore state(String name) {
        return new VersionedStateStore(this, name);
    }
}
