package io.leasehold.internal.partition.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.HookedLeaseStore;
import io.leasehold.memory.MemoryStores;
import io.leasehold.store.ConditionalLeaseStore;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import io.leasehold.store.WriteOutcome;
import java.io.Closeable;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** When the election of a member lease gets the result of a poll, and when it reads the store. */
public class PolledLeaseStoreTest {
    private final Server server = new Server();
    private final AtomicInteger newHolders = new AtomicInteger();
    private final PolledLeaseStore store = new PolledLeaseStore(server, newHolders::incrementAndGet);

    private static final class Server extends ConditionalLeaseStore {
        LeaseSnapshot current = snapshot(record(1, 0));

        /** What a cache that has fallen behind answers. */
        @Nullable
        LeaseSnapshot cached;

        Runnable notice = () -> {};
        int reads;

        @Override
        public LeaseSnapshot read() {
            reads++;
            return current;
        }

        @Override
        public List<LeaseSnapshot> readAll(List<LeaseStore> leases) {
            return List.of(cached == null ? current : cached);
        }

        @Override
        protected @Nullable LeaseSnapshot write(LeaseSnapshot expected, LeaseRecord next) {
            return null;
        }

        @Override
        public Closeable watch(Runnable onChange) {
            notice = onChange;
            return () -> {};
        }

        @Override
        public String location() {
            return "server";
        }
    }

    private static LeaseRecord record(long epoch, long sequence) {
        return new LeaseRecord("holder", "claim", epoch, sequence, Duration.ofHours(1), Instant.EPOCH, false);
    }

    private static LeaseSnapshot snapshot(LeaseRecord record) {
        return new LeaseSnapshot("id", record.epoch(), record.toString(), record, record.ttl());
    }

    private void poll() throws LeaseStoreException {
        PolledLeaseStore.poll(List.of(store));
    }

    @Test
    void aPollAnswersOneRead() throws LeaseStoreException {
        poll();

        assertThat(store.read()).isEqualTo(server.current);
        assertThat(server.reads).isZero();
        assertThat(store.read()).isEqualTo(server.current);
        assertThat(server.reads).isOne();
    }

    @Test
    void aPollWakesTheElectionForEachChangeAndTheRebalancerForANewHolder() throws LeaseStoreException {
        AtomicInteger wakes = new AtomicInteger();
        Closeable unused = store.watch(wakes::incrementAndGet);

        poll();
        poll();
        server.current = snapshot(record(1, 1));
        poll();
        server.current = snapshot(record(1, 1).released(2));
        poll();

        assertThat(wakes).hasValue(3);
        assertThat(newHolders).hasValue(2);
    }

    @Test
    void aNoticeOutdatesThePoll() throws LeaseStoreException {
        Closeable unused = store.watch(() -> {});
        poll();

        server.current = snapshot(record(1, 0).released(1));
        server.notice.run();

        assertThat(store.read()).isEqualTo(server.current);
    }

    @Test
    void aRefusedClaimOutdatesThePoll() throws LeaseStoreException {
        poll();
        LeaseSnapshot old = server.current;
        server.current = snapshot(record(1, 1));

        assertThat(store.replace(old, record(2, 0))).isEqualTo(WriteOutcome.SUPERSEDED);

        assertThat(store.read()).isEqualTo(server.current);
    }

    @Test
    void aCacheThatHasFallenBehindIsNotBelieved() throws LeaseStoreException {
        server.cached = server.current;
        server.current = snapshot(record(1, 1));
        LeaseSnapshot newest = store.read();

        poll();

        assertThat(store.read()).isEqualTo(newest);
    }

    @Test
    void aStoreWithoutConditionalWritesIsAlwaysRead() throws LeaseStoreException {
        HookedLeaseStore plain = new HookedLeaseStore(MemoryStores.lease());
        PolledLeaseStore polled = new PolledLeaseStore(plain, () -> {});
        PolledLeaseStore.poll(List.of(polled));
        AtomicInteger reads = new AtomicInteger();
        plain.beforeRead = reads::incrementAndGet;

        LeaseSnapshot unused = polled.read();

        assertThat(reads).hasValue(1);
    }

    @Test
    void aPollAnswersForAWrapperWithConditionalWrites() throws LeaseStoreException {
        PolledLeaseStore polled = new PolledLeaseStore(new ForwardingLeaseStore(server), () -> {});
        PolledLeaseStore.poll(List.of(polled));
        server.reads = 0;

        assertThat(polled.read()).isEqualTo(server.current);
        assertThat(server.reads).isZero();
    }
}
