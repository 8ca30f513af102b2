package io.leasehold.spring.internal.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.internal.InFlight;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class WaitsTest {
    private final InFlight work = new InFlight();
    private final AtomicBoolean condition = new AtomicBoolean(true);
    private final CompletableFuture<Boolean> interruptedAfterwards = new CompletableFuture<>();
    private final Thread waiting = new Thread(() -> {
        Waits.awaitNone(work, condition::get, Waits.NO_TIMEOUT);
        interruptedAfterwards.complete(Thread.currentThread().isInterrupted());
    });

    @Test
    void anInterruptIsKeptAndOnlyTheEndOfTheWorkEndsTheWait() {
        startWaiting();
        waiting.interrupt();
        awaitThatItWaits();
        assertThat(interruptedAfterwards).isNotDone();

        work.end();
        assertThat(interruptedAfterwards.join()).isTrue();
    }

    @Test
    void aConditionThatTurnsFalseEndsTheWait() {
        startWaiting();
        condition.set(false);
        assertThat(interruptedAfterwards.join()).isFalse();
    }

    @Test
    void theTimeoutEndsTheWait() {
        work.begin();
        Waits.awaitNone(work, () -> true, Duration.ofMillis(1));
        assertThat(work.awaitNone(Duration.ofMillis(1))).isFalse();
        work.end();
        assertThat(work.awaitNone(Duration.ZERO)).isTrue();
    }

    private void startWaiting() {
        work.begin();
        waiting.start();
        awaitThatItWaits();
    }

    private void awaitThatItWaits() {
        await().until(() -> waiting.getState() == Thread.State.TIMED_WAITING);
    }
}
