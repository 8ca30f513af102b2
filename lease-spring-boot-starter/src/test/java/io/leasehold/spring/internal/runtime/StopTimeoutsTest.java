package io.leasehold.spring.internal.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.support.FakeContainer;
import io.leasehold.spring.support.Renewals;
import io.leasehold.spring.support.Replica;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.util.TestPropertyValues;

@NullMarked
class StopTimeoutsTest {

    /** A container reports the end of its work only to the caller that stopped it. */
    @Test
    void aClosingContextLeavesTheStopToTheStarterWithoutADrainTimeout() {
        CompletableFuture<Boolean> started = new CompletableFuture<>();
        FakeContainer container = new FakeContainer("orders").onStart(started::join);
        Replica leader =
                Replica.start(MemoryStores.lease(), TestPropertyValues.of("lease.drain-timeout=0")::applyTo, container);
        await().until(container::isRunning);

        CompletableFuture<Void> closed = CompletableFuture.runAsync(leader::close);
        try {
            Renewals.awaitSome(leader.lease());
            assertThat(container.calls()).containsExactly("start");
        } finally {
            started.complete(true);
            closed.join();
        }
    }
}
