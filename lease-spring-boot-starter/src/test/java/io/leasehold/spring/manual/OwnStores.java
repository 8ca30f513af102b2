package io.leasehold.spring.manual;

import io.leasehold.LeaseSettings;
import io.leasehold.spring.LeaseStores;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import io.leasehold.versioned.VersionedStore;
import org.springframework.stereotype.Component;

@Component
record OwnStores(VersionedStore store) implements LeaseStores {
    @Override
    public LeaseStore leaseStore(LeaseSettings settings) {
        return store.lease(settings.name());
    }

    @Override
    public StateStore stateStore(LeaseSettings settings) {
        return store.state(settings.name());
    }
}
