package io.leasehold.versioned;

class MapStoreTest extends VersionedStoreContract {
    private final MapStore store = new MapStore();

    @Override
    protected VersionedStore newStore() {
        return store;
    }

    @Override
    protected void delete(String key) {
        store.delete(key);
    }
}
