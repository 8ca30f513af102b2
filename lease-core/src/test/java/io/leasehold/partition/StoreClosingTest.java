package io.leasehold.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.HookedLeaseStore;
import io.leasehold.LeaseSettings;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Each lease store that the partitions have asked for is closed once, after its last use. */
class StoreClosingTest {
    private final MemoryCluster data = new MemoryCluster();
    private final List<CountedStore> made = new CopyOnWriteArrayList<>();
    private volatile boolean down;
    private volatile boolean closeFails;

    private final Partitions partitions = new Partitions(
            LeaseSettings.builder("feeds")
                    .ttl(Duration.ofHours(1))
                    .renewInterval(Duration.ofMillis(100))
                    .build(),
            2,
            1,
            member -> {
                Partitions.Stores stores = data.stores(member.name());
                CountedStore store = new CountedStore(stores.lease());
                made.add(store);
                return new Partitions.Stores(store, stores.state());
            },
            new Partitions.Handler() {});

    private final class CountedStore extends HookedLeaseStore {
        final AtomicInteger closes = new AtomicInteger();
        final AtomicInteger reads = new AtomicInteger();

        CountedStore(LeaseStore store) {
            super(store);
            beforeRead = () -> {
                reads.incrementAndGet();
                if (down) {
                    throw new IllegalStateException("The store is down");
                }
            };
        }

        @Override
        public void close() {
            closes.incrementAndGet();
            if (closeFails) {
                throw new IllegalStateException("The store can't be closed");
            }
        }
    }

    @AfterEach
    void close() {
        partitions.close();
    }

    private List<Integer> closes() {
        return made.stream().map(store -> store.closes.get()).toList();
    }

    @Test
    void theStoreOfTheSpareStaysOpenUntilTheClose() {
        for (int start = 0; start < 2; start++) {
            made.clear();
            partitions.start();
            MemoryCluster.awaitHeld(partitions, 2);
            await().until(() -> made.size() > 1 && made.get(1).reads.get() > 3);
            assertThat(closes()).containsOnly(0);

            partitions.close();
            assertThat(closes()).containsOnly(1);
        }
    }

    @Test
    void aStoreThatCannotBeClosedKeepsNoOtherOpen() {
        partitions.start();
        MemoryCluster.awaitHeld(partitions, 2);
        closeFails = true;

        partitions.close();

        assertThat(closes()).hasSizeGreaterThan(1).containsOnly(1);
    }

    @Test
    void aStoreIsClosedEvenIfItsLeaseCouldNotBePrepared() {
        AtomicInteger attempts = new AtomicInteger();
        partitions.prepareLeases(lease -> {
            attempts.incrementAndGet();
            throw new IllegalStateException("The lease can't be prepared");
        });
        partitions.start();
        await().until(() -> attempts.get() > 1);

        partitions.close();

        assertThat(closes()).containsExactly(1);
    }

    @Test
    void aCheckClosesItsStores() throws LeaseStoreException {
        partitions.check();

        assertThat(closes()).containsExactly(1, 1);
    }

    @Test
    void aCheckThatFailsClosesItsStores() {
        down = true;

        assertThatThrownBy(partitions::check).hasMessage("The store is down");
        assertThat(closes()).containsExactly(1);
    }
}
