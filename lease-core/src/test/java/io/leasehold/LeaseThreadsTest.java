package io.leasehold;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.memory.MemoryStores;
import io.leasehold.state.Transactions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.slf4j.helpers.NOPLogger;

class LeaseThreadsTest {

    @Test
    void aStepForWhichNoThreadIsLeftIsTakenLater() {
        AtomicInteger refusals = new AtomicInteger(2);
        LeaseThreads threads = new LeaseThreads(LeaseClock.SYSTEM, Thread::new, task -> {
            if (refusals.getAndDecrement() > 0) {
                throw new OutOfMemoryError("unable to create native thread");
            }
            new Thread(task).start();
        });
        LeaseRunner runner = runner(threads);
        runner.start();
        await().until(() -> runner.election().lease() != null);
        assertThat(refusals).hasNegativeValue();
        runner.election().close();
        assertThat(runner.awaitFinish()).isTrue();
    }

    private static LeaseRunner runner(LeaseThreads threads) {
        LeaseSettings settings =
                LeaseSettings.builder("orders").ttl(Duration.ofHours(1)).build();
        return new LeaseRunner(
                new LeaseContext(
                        settings,
                        "host-1",
                        MemoryStores.lease(),
                        null,
                        LeaseClock.SYSTEM,
                        new LeaseMemory(settings.ttl()),
                        new LeaseCounters(),
                        new ListenerCalls(),
                        new Observers(),
                        threads.workers(),
                        threads.begins(),
                        Transactions.NONE,
                        NOPLogger.NOP_LOGGER,
                        List.of()),
                threads);
    }

    /** What is begun here never ends, and no timer adds threads. */
    @Test
    void noRenewalWaitsForWorkThatBegins() {
        List<Runnable> started = new ArrayList<>();
        LeaseThreads threads = new LeaseThreads(LeaseClock.SYSTEM, Thread::new, started::add);
        for (int begin = 0; begin < 100; begin++) {
            threads.begins().execute(() -> {});
        }
        int before = started.size();
        threads.turns().execute(() -> {});
        assertThat(started).hasSize(before + 1);
    }

    @Test
    void aTaskThatBlocksHoldsUpNoOther() {
        try (Gate gate = new Gate()) {
            LeaseThreads.SHARED.workers().execute(gate::pass);
            gate.awaitReached();
            CountDownLatch done = new CountDownLatch(1);
            LeaseThreads.SHARED.workers().execute(done::countDown);
            await().until(() -> done.getCount() == 0);
            assertThat(gate.isOpen()).isFalse();
        }
    }
}
