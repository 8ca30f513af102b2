package io.leasehold.internal.election;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.Gate;
import io.leasehold.HookedLeaseStore;
import io.leasehold.LeaderLease;
import io.leasehold.LeaseCounts.RenewOutcome;
import io.leasehold.LeaseSettings;
import io.leasehold.ManualTime;
import io.leasehold.internal.LeaseClock;
import io.leasehold.internal.crash.CrashDetectors;
import io.leasehold.internal.telemetry.LeaseCounters;
import io.leasehold.internal.telemetry.Observers;
import io.leasehold.memory.MemoryStores;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class SchedulerTest {

    @Test
    @Tag("slow")
    void aStepForWhichNoThreadIsLeftIsTakenLater() {
        AtomicInteger refusals = new AtomicInteger(2);
        Scheduler threads = new Scheduler(LeaseClock.SYSTEM, Thread::new, task -> {
            if (refusals.getAndDecrement() > 0) {
                throw new OutOfMemoryError("unable to create native thread");
            }
            new Thread(task).start();
        });
        ElectionRunner runner = runner(threads);
        runner.start();
        await().until(() -> runner.election().lease() != null);
        assertThat(refusals).hasNegativeValue();
        runner.election().close();
        assertThat(runner.awaitFinish()).isTrue();
    }

    private static ElectionRunner runner(Scheduler threads) {
        LeaseSettings settings =
                LeaseSettings.builder("orders").ttl(Duration.ofHours(1)).build();
        return new ElectionRunner(
                Elections.create(
                        new Candidate(
                                settings,
                                "host-1",
                                MemoryStores.lease(),
                                null,
                                LeaseClock.SYSTEM,
                                new LeaseMemory(settings.ttl())),
                        new LeaseCounters(),
                        new ListenerNotifier(),
                        new Observers(),
                        threads.workers(),
                        new CrashDetectors(List.of())),
                threads);
    }

    @Test
    void aHundredLeasesWhoseStoresHangDelayNoOther() {
        ManualTime time = new ManualTime();
        LeaseSettings settings =
                LeaseSettings.builder("orders").ttl(Duration.ofHours(1)).build();
        AtomicInteger hanging = new AtomicInteger();
        List<LeaderLease> leases = new ArrayList<>();
        try (Gate gate = new Gate()) {
            for (int i = 0; i < 100; i++) {
                HookedLeaseStore store = new HookedLeaseStore(MemoryStores.lease());
                store.beforeWrite = () -> {
                    hanging.incrementAndGet();
                    gate.pass();
                };
                leases.add(time.lease(settings, store, null));
            }
            leases.forEach(LeaderLease::start);
            await().until(() -> hanging.get() == 100);

            LeaderLease healthy = time.lease(settings, MemoryStores.lease(), null);
            leases.add(healthy);
            healthy.start();
            await().until(healthy::isHeld);
            time.advance(settings.renewInterval());
            await().until(() -> healthy.counts().renewals().getOrDefault(RenewOutcome.CONFIRMED, 0L) > 0);
            assertThat(gate.isOpen()).isFalse();
        } finally {
            leases.forEach(LeaderLease::close);
        }
    }

    @Test
    void aLeaseLeadsEvenIfOnlyOneThreadCanBeStarted() {
        Semaphore free = new Semaphore(1);
        Scheduler threads = new Scheduler(LeaseClock.SYSTEM, Thread::new, task -> {
            if (!free.tryAcquire()) {
                throw new OutOfMemoryError("unable to create native thread");
            }
            new Thread(() -> {
                        try {
                            task.run();
                        } finally {
                            free.release();
                        }
                    })
                    .start();
        });
        ElectionRunner runner = runner(threads);
        runner.start();
        await().until(() -> runner.election().lease() != null);
        free.release(100);
        runner.election().close();
        assertThat(runner.awaitFinish()).isTrue();
    }

    @Test
    void aTaskThatBlocksHoldsUpNoOther() {
        try (Gate gate = new Gate()) {
            Scheduler.SHARED.workers().execute(gate::pass);
            gate.awaitReached();
            CountDownLatch done = new CountDownLatch(1);
            Scheduler.SHARED.workers().execute(done::countDown);
            await().until(() -> done.getCount() == 0);
            assertThat(gate.isOpen()).isFalse();
        }
    }
}
