package io.leasehold.spring.internal.container;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.Lease;
import io.leasehold.TestClock;
import io.leasehold.internal.Workers;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import io.leasehold.spring.support.FakeContainer;
import io.leasehold.spring.support.Replica;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.support.DefaultLifecycleProcessor;
import org.springframework.test.util.ReflectionTestUtils;

/** The leases begin to stop before the rest of their context. */
@NullMarked
class EarlyStopTest {
    private final FakeContainer container = new FakeContainer("container");

    /** Otherwise work that Spring interrupts would count as failed by itself, and could commit in part. */
    @Test
    void aContextClosesNothingBeforeTheTermIsEnding() {
        Thread closing = Thread.currentThread();
        AtomicBoolean slow = new AtomicBoolean();
        CompletableFuture<Boolean> wasEnding = new CompletableFuture<>();
        Executor workers = task -> Workers.SHARED.execute(() -> {
            await().until(() -> !slow.get() || wasEnding.isDone() || closing.getState() == Thread.State.TIMED_WAITING);
            task.run();
        });
        try (Replica replica = Replica.start(
                MemoryStores.lease(),
                context -> context.registerBean(
                        LeaseRuntime.class, () -> TestClock.running().runtime(workers)))) {
            await().until(replica.lease()::isHeld);
            Lease term = replica.lease().current().orElseThrow();
            replica.context().addApplicationListener(event -> {
                if (event instanceof ContextClosedEvent) {
                    wasEnding.complete(term.isSurrendering());
                }
            });
            slow.set(true);
        }

        assertThat(wasEnding).isCompletedWithValue(true);
    }

    /** Only a JVM with CRaC would call these two methods. */
    @Test
    void aLeaseThatWasClosedForAProcessSnapshotContendsAgainAfterIt() {
        try (Replica replica = Replica.start(MemoryStores.lease(), container)) {
            DefaultLifecycleProcessor processor = replica.context().getBean(DefaultLifecycleProcessor.class);
            await().until(container::isRunning);

            ReflectionTestUtils.invokeMethod(processor, "stopForRestart");
            assertThat(replica.lease().isHeld()).isFalse();
            ReflectionTestUtils.invokeMethod(processor, "restartAfterStop");

            await().until(() ->
                    container.isRunning() && replica.lease().status().epoch() == 2);
        }
    }
}
