package io.leasehold.spring.autoconfigure.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaseSettings;
import io.leasehold.memory.MemoryStores;
import io.leasehold.state.StateStore;
import io.leasehold.store.ConditionalLeaseStore;
import io.leasehold.store.LeaseConfigurationException;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStoreException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.support.GenericApplicationContext;

/** When the stores on a server are looked at. */
class ServerStoreFactoryTest {
    private final AtomicBoolean down = new AtomicBoolean();
    private final LeaseSettings settings = LeaseSettings.builder("orders").build();
    private final ServerStoreFactory stores = new ServerStoreFactory() {
        @Override
        public String name() {
            return "kubernetes";
        }

        @Override
        protected ConditionalLeaseStore newLeaseStore(LeaseSettings of) {
            return new Unsuitable();
        }

        @Override
        protected StateStore newStateStore(LeaseSettings of) {
            return MemoryStores.state();
        }
    };

    /** A lease that needs a person first. */
    private final class Unsuitable extends ConditionalLeaseStore {
        @Override
        public LeaseSnapshot read() throws LeaseStoreException {
            if (down.getAndSet(false)) {
                throw new LeaseStoreException("The server is down");
            }
            throw new LeaseConfigurationException("There is no table.", "Create it.", null);
        }

        @Override
        protected @Nullable LeaseSnapshot write(LeaseSnapshot expected, LeaseRecord next) {
            return null;
        }

        @Override
        public String location() {
            return "nowhere";
        }
    }

    @BeforeEach
    void setContext() {
        GenericApplicationContext context = new GenericApplicationContext();
        context.refresh();
        stores.setApplicationContext(context);
    }

    @AfterEach
    void endRetries() {
        stores.destroy();
    }

    @Test
    void aStoreIsCheckedOnceAllSingletonsExist() {
        stores.leaseStore(settings);
        assertThatThrownBy(stores::afterSingletonsInstantiated).isInstanceOf(LeaseConfigurationException.class);
    }

    @Test
    void aStoreCreatedAfterTheSingletonsIsCheckedAtOnce() {
        stores.afterSingletonsInstantiated();
        assertThatThrownBy(() -> stores.leaseStore(settings)).isInstanceOf(LeaseConfigurationException.class);
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    @Tag("slow")
    void aStoreThatWasDownIsCheckedInTheBackground(CapturedOutput output) {
        down.set(true);
        stores.leaseStore(settings);
        stores.afterSingletonsInstantiated();
        await().untilAsserted(() -> assertThat(output).contains("There is no table. Create it."));
    }
}
