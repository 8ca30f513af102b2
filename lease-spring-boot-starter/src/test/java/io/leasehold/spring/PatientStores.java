package io.leasehold.spring;

import io.leasehold.LeaseSettings;
import io.leasehold.spring.autoconfigure.internal.ServerStoreFactory;
import io.leasehold.spring.autoconfigure.internal.StoreFactory;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanPostProcessor;

/**
 * Gives a server store the longest timeout, however short the renew interval is. Partitions poll in real time, so their tests
 * can't keep the interval long and move the clock.
 */
@NullMarked
public final class PatientStores implements BeanPostProcessor {
    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        return bean instanceof ServerStoreFactory factory ? new Patient(factory) : bean;
    }

    private record Patient(ServerStoreFactory factory) implements StoreFactory, SmartInitializingSingleton {
        /** A store's timeout is half the renew interval, and 10 s at most. */
        private static final Duration RENEW_INTERVAL = Duration.ofSeconds(20);

        private static LeaseSettings slow(LeaseSettings settings) {
            if (settings.renewInterval().compareTo(RENEW_INTERVAL) >= 0) {
                return settings;
            }
            return new LeaseSettings(
                    settings.name(),
                    settings.holderPrefix(),
                    settings.application(),
                    settings.ttl(),
                    RENEW_INTERVAL,
                    settings.drainTimeout(),
                    settings.retryDelay(),
                    settings.maxClockSkew(),
                    settings.stepDownTimeout());
        }

        @Override
        public String name() {
            return factory.name();
        }

        @Override
        public LeaseStore leaseStore(LeaseSettings settings) {
            return factory.leaseStore(slow(settings));
        }

        @Override
        public StateStore stateStore(LeaseSettings settings) {
            return factory.stateStore(slow(settings));
        }

        @Override
        public LeaseStore furtherLeaseStore(LeaseSettings settings) {
            return factory.furtherLeaseStore(slow(settings));
        }

        @Override
        public StateStore furtherStateStore(LeaseSettings settings) {
            return factory.furtherStateStore(slow(settings));
        }

        @Override
        public void afterSingletonsInstantiated() {
            factory.afterSingletonsInstantiated();
        }
    }
}
