package io.leasehold.spring.internal.container;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.LeaseSettings;
import io.leasehold.TestClock;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.Internals;
import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.support.FakeContainer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.springframework.context.support.GenericApplicationContext;

/** A moment in which no thread can be started leaves nothing stuck. */
class NoThreadsTest {
    private final LeaderLease lease = new LeaderLease(
            LeaseSettings.builder("orders").ttl(Duration.ofHours(1)).build(), MemoryStores.lease(), null);
    private boolean hasThreads;
    private final Executor workers = task -> {
        if (!hasThreads) {
            throw new OutOfMemoryError("unable to create native thread");
        }
        task.run();
    };

    @AfterEach
    void close() {
        lease.close();
    }

    @Test
    void theNextPollStopsAContainerThatRunsOnAStandby() {
        FakeContainer container = new FakeContainer("orders");
        ContainerGroup group = Groups.create(lease, 1, TestClock.stopped().runtime(workers));
        group.add(Internals.adapterOf(new ListenerContainer("orders", container)));
        container.start();
        assertThatCode(group::reconcile).doesNotThrowAnyException();

        hasThreads = true;
        group.reconcile();

        assertThat(container.isRunning()).isFalse();
    }

    @Test
    void aCloseNeedsNoThread() {
        ManagedLease managed =
                new ManagedLease(lease, List.of(), 1, new GenericApplicationContext(), Duration.ofHours(1));
        managed.start();
        lease.start();
        await().until(lease::isHeld);

        assertThatCode(() -> assertThat(managed.closeAsync(workers)).isCompleted())
                .doesNotThrowAnyException();

        assertThat(managed.isRunning()).isFalse();
        assertThat(lease.isHeld()).isFalse();
    }
}
