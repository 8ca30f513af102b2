package io.leasehold;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaseStatus.Phase;
import io.leasehold.memory.MemoryStores;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.ReentrantLock;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** An application that calls the lease with a lock that its listeners need waits for nothing but what is documented. */
@Timeout(120)
// The lock is held while the lease does things, and freed at the end of each test.
@SuppressWarnings("LockNotBeforeTry")
class UserLockTest {
    private static final Duration TTL = Duration.ofMillis(600);

    private final ManualTime time = new ManualTime();
    private final ReentrantLock lock = new ReentrantLock();
    private final LeaseStore store = MemoryStores.lease();
    private final CallRecorder recorder = new CallRecorder();
    private final LeaderLease lease =
            time.lease(LeaseSettings.builder("orders").ttl(TTL).build(), store, MemoryStores.state());

    private void lead() {
        lease.addListener(recorder);
        lease.start();
        await().until(() -> recorder.calls.contains("acquired 1"));
    }

    @AfterEach
    void end() {
        if (lock.isHeldByCurrentThread()) {
            lock.unlock();
        }
        lease.close();
        await().until(() -> lease.status().phase() == Phase.CLOSED);
    }

    private void takeTheLock() {
        lock.lock();
        lock.unlock();
    }

    private long sequence() throws LeaseStoreException {
        LeaseRecord record = Objects.requireNonNull(store.read().record());
        return record.sequence();
    }

    /** The lock is held and the clock stands still, so a call that waited for a listener or the deadline would hang. */
    private void everythingAnswersAtOnce() {
        assertThat(lease.isHeld()).isTrue();
        assertThat(lease.status().epoch()).isOne();
        assertThat(lease.current()).isPresent();
        lease.state().commit("orders", "17");
        lease.stepDown();
    }

    @Test
    void aListenerThatWaitsForItsCallersLockWhenItBeginsKeepsTheLeaseRenewed() throws LeaseStoreException {
        recorder.onAcquired = this::takeTheLock;
        lock.lock();
        lead();
        for (int i = 0; i < 2; i++) {
            long before = sequence();
            time.advance(lease.settings().renewInterval());
            await().until(() -> sequence() > before);
        }
        assertThat(lease.isHeld()).isTrue();
        everythingAnswersAtOnce();
        assertThat(lease.status().phase()).isEqualTo(Phase.DRAINING);
        time.advance(TTL);
        assertThat(lease.isHeld()).isFalse();
        assertThat(recorder.calls).containsExactly("acquired 1");
        lock.unlock();
        await().until(() -> recorder.calls.contains("surrendered 1 STEPPED_DOWN"));
    }

    @Test
    void aStoppingListenerThatWaitsForItsCallersLockBlocksNeitherCallsNorTheDeadline() throws LeaseStoreException {
        recorder.onSurrendered = this::takeTheLock;
        lead();
        lock.lock();
        everythingAnswersAtOnce();
        await().until(() -> recorder.calls.contains("surrendered 1 STEPPED_DOWN"));
        everythingAnswersAtOnce();
        time.advance(TTL);
        assertThat(lease.isHeld()).isFalse();
        assertThat(lease.status().phase()).isNotEqualTo(Phase.HOLDING);
        assertThat(store.read().record()).isNotNull().matches(record -> !record.released(), "is not released");
        lock.unlock();
        await().until(() -> lease.status().phase() == Phase.STANDBY);
    }

    @Test
    void closingWithALockThatAListenerNeedsReturnsAndTheListenerIsHeardOfLater() throws LeaseStoreException {
        recorder.onSurrendered = this::takeTheLock;
        lead();
        lock.lock();
        CompletableFuture<Void> expiry = CompletableFuture.runAsync(() -> {
            await().until(lock::hasQueuedThreads);
            time.advance(TTL);
        });
        lease.close();
        expiry.join();
        assertThat(lease.isHeld()).isFalse();
        assertThat(store.read().record()).isNotNull().matches(record -> !record.released(), "is not released");
        lock.unlock();
        await().until(() -> lease.status().phase() == Phase.CLOSED);
        assertThat(recorder.calls).containsExactly("acquired 1", "surrendered 1 CLOSED");
    }
}
