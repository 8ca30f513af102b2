package io.leasehold.versioned;

import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The contract also accepts a back end that has small values, hashes as versions, and no listing. */
class LimitedStoreTest extends VersionedStoreContract {
    private final MapStore store = new MapStore() {
        @Override
        String versionAfter(@Nullable String found, byte[] bytes) {
            return UUID.nameUUIDFromBytes(bytes).toString();
        }

        @Override
        public Optional<List<String>> list(String prefix) {
            return Optional.empty();
        }

        @Override
        public long sizeLimit() {
            return 64 * 1024;
        }
    };

    @Override
    protected VersionedStore newStore() {
        return store;
    }

    @Override
    protected void delete(String key) {
        store.delete(key);
    }
}
