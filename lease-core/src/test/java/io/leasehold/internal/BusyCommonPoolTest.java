package io.leasehold.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/** The timers of {@link CompletableFuture} belong to the common pool, whose threads an application can block. */
@NullMarked
class BusyCommonPoolTest {
    @Test
    void delaysAndTimeoutsNeedNoThreadOfThePool() throws InterruptedException {
        int threads = ForkJoinPool.getCommonPoolParallelism();
        CountDownLatch blocked = new CountDownLatch(threads);
        Semaphore end = new Semaphore(0);
        for (int i = 0; i < threads; i++) {
            ForkJoinPool.commonPool().execute(() -> {
                blocked.countDown();
                end.acquireUninterruptibly();
            });
        }
        try {
            // Other tests may have left tasks that occupy the remaining threads.
            boolean unused = blocked.await(10, TimeUnit.SECONDS);

            assertThat(CompletableFuture.runAsync(
                            () -> {}, CompletableFuture.delayedExecutor(1, TimeUnit.MILLISECONDS, Workers.SHARED)))
                    .succeedsWithin(Duration.ofMinutes(1));
            assertThat(new CompletableFuture<Void>().orTimeout(1, TimeUnit.MILLISECONDS))
                    .failsWithin(Duration.ofMinutes(1))
                    .withThrowableThat()
                    .withCauseInstanceOf(TimeoutException.class);
        } finally {
            end.release(threads);
        }
    }
}
