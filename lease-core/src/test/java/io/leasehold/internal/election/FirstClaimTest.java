package io.leasehold.internal.election;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.HookedLeaseStore;
import io.leasehold.Internals;
import io.leasehold.LeaderLease;
import io.leasehold.LeaseSettings;
import io.leasehold.ManualClock;
import io.leasehold.memory.MemoryStores;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadPoolExecutor;
import org.junit.jupiter.api.Test;

class FirstClaimTest {
    @Test
    void theRealStoreSeesOnlyTheClaimAtStartup() {
        List<String> calls = new CopyOnWriteArrayList<>();
        HookedLeaseStore store = new HookedLeaseStore(MemoryStores.lease());
        store.beforeWrite = () -> calls.add("write");
        ThreadPoolExecutor workers = (ThreadPoolExecutor) Executors.newCachedThreadPool();
        try (LeaderLease lease = new LeaderLease(LeaseSettings.builder("orders").build(), store, null)) {
            Internals.runOn(lease, new Scheduler(new ManualClock(), Thread::new, workers));
            lease.start();
            await().until(() -> lease.isHeld() && workers.getActiveCount() == 0);
            assertThat(calls).containsExactly("write");
        } finally {
            workers.shutdown();
        }
    }
}
