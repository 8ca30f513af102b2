package io.leasehold.spring.autoconfigure;

import io.leasehold.state.StateHead;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseConfigurationException;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.WriteOutcome;
import java.util.Map;

/**
 * Stand-ins for stores that were refused when they were opened. With them, the context can create its other beans and
 * find their problems too, before the start fails. Every call throws the refusal.
 */
final class RefusedStores {
    private static final String LOCATION = "a refused store";

    private RefusedStores() {}

    record OfLease(LeaseConfigurationException refusal) implements LeaseStore {
        @Override
        public LeaseSnapshot read() {
            throw refusal;
        }

        @Override
        public void initialize() {
            throw refusal;
        }

        @Override
        public WriteOutcome replace(LeaseSnapshot expected, LeaseRecord next) {
            throw refusal;
        }

        @Override
        public String location() {
            return LOCATION;
        }
    }

    record OfState(LeaseConfigurationException refusal) implements StateStore {
        @Override
        public StateHead head() {
            throw refusal;
        }

        @Override
        public StateSession open(long epoch, String holder, String leaseId) {
            throw refusal;
        }

        @Override
        public Map<String, String> snapshot() {
            throw refusal;
        }

        @Override
        public String location() {
            return LOCATION;
        }
    }
}
