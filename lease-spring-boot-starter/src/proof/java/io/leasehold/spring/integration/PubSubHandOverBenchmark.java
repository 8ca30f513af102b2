package io.leasehold.spring.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.internal.runtime.Waits;
import io.leasehold.spring.support.PubSubServer;
import io.leasehold.store.LeaseStore;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Measures a hand-over on Pub/Sub with an adapter, a binding and the container. Runs only when it is named:
 * {@code -Dtest=PubSubHandOverBenchmark}.
 */
class PubSubHandOverBenchmark {
    private static final int ROUNDS = Integer.getInteger("leasehold.bench.rounds", 5);
    private static final int MESSAGES = 1500;
    private static final String PREFETCH =
            "spring.cloud.gcp.pubsub.subscriber.flow-control.max-outstanding-element-count=";

    /** The baseline prefetches one message for each thread, so it has nothing to give back. */
    @ParameterizedTest
    @CsvSource({"ROLE, 4", "CONTAINER, 1000", "ROLE, 1000", "BINDING_NAME, 1000"})
    void handOver(PubSubSetUp setUp, int prefetch) {
        List<Long> millis = Stream.generate(() -> measure(setUp, prefetch))
                .limit(ROUNDS)
                .sorted()
                .toList();
        System.out.println("Hand-over in ms, " + setUp + ", prefetch " + prefetch + ": " + millis);
    }

    private static long measure(PubSubSetUp setUp, int prefetch) {
        LeaseStore store = MemoryStores.lease();
        try (PubSubServer server = new PubSubServer();
                MessagingInstance leader = setUp.start(server, store, PREFETCH + prefetch);
                MessagingInstance standby = setUp.start(server, store)) {
            CompletableFuture<Long> firstNs = new CompletableFuture<>();
            leader.work().beforeStoring = () -> Waits.pollWhile(() -> true, Duration.ofMillis(200));
            standby.work().beforeStoring = () -> firstNs.complete(System.nanoTime());
            leader.work().proceed();
            standby.work().proceed();
            server.publish(MESSAGES);
            await().until(() -> leader.work().begun.get() > 20);

            long begunNs = System.nanoTime();
            leader.replica().lease().stepDown();
            long millis = TimeUnit.NANOSECONDS.toMillis(firstNs.join() - begunNs);

            server.expireUnreceived();
            await().until(() -> server.acknowledged().size() == MESSAGES);
            assertThat(Stream.concat(leader.work().stored.stream(), standby.work().stored.stream()))
                    .hasSize(MESSAGES)
                    .doesNotHaveDuplicates();
            return millis;
        }
    }
}
