package io.leasehold.spring.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.support.LeaderOnlyService;
import io.leasehold.spring.support.Replica;
import io.leasehold.store.LeaseStore;
import java.util.stream.DoubleStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/**
 * The time of a call that a standby skips, at two depths of the stack. The baseline is a hand-written check of the lease. Each
 * figure is the median of 21 rounds, after as many rounds of warm-up.
 */
@NullMarked
class SkippedCallBenchmark {
    private static final int ROUNDS = 21;
    private static final int CALLS = Integer.getInteger("leasehold.bench.calls", 50_000);

    @Test
    void timePerCall() {
        LeaseStore store = MemoryStores.lease();
        try (LeaderLease other = new LeaderLease(Replica.SETTINGS, store, null)) {
            other.start();
            await().until(other::isHeld);
            try (Replica standby = Replica.start(store, context -> context.registerBean(LeaderOnlyService.class))) {
                LeaderOnlyService service = standby.context().getBean(LeaderOnlyService.class);
                Runnable byHand = () -> {
                    if (standby.lease().isHeld()) {
                        service.refresh();
                    }
                };
                for (int depth : new int[] {0, 150}) {
                    System.out.printf(
                            "%d further frames: %.0f ns by hand, %.0f ns with @LeaderOnly%n",
                            depth, medianAt(depth, byHand), medianAt(depth, service::refresh));
                }
                assertThat(standby.listeners().skippedCalls()).isEqualTo(4L * ROUNDS * CALLS);
            }
        }
    }

    private static double medianAt(int depth, Runnable call) {
        if (depth > 0) {
            return medianAt(depth - 1, call);
        }
        return DoubleStream.generate(() -> timeOf(call))
                .limit(2 * ROUNDS)
                .skip(ROUNDS)
                .sorted()
                .toArray()[ROUNDS / 2];
    }

    private static double timeOf(Runnable call) {
        long begunNs = System.nanoTime();
        for (int i = 0; i < CALLS; i++) {
            call.run();
        }
        return (double) (System.nanoTime() - begunNs) / CALLS;
    }
}
