package io.leasehold.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

public class InFlightTest {
    private final InFlight work = new InFlight();
    private final CompletableFuture<Boolean> interruptedAfterwards = new CompletableFuture<>();
    private final Thread waiting = new Thread(() -> {
        work.awaitNone();
        interruptedAfterwards.complete(Thread.currentThread().isInterrupted());
    });

    @Test
    void theEndOfTheLastWorkEndsTheWait() {
        work.begin();
        work.begin();
        waiting.start();
        awaitThatItWaits();

        work.end();
        awaitThatItWaits();
        assertThat(interruptedAfterwards).isNotDone();

        work.end();
        assertThat(interruptedAfterwards.join()).isFalse();
    }

    @Test
    void anInterruptIsKeptAndDoesNotEndTheWait() {
        work.begin();
        waiting.start();
        awaitThatItWaits();

        waiting.interrupt();
        await().until(() -> !waiting.isInterrupted());
        awaitThatItWaits();
        assertThat(interruptedAfterwards).isNotDone();

        work.end();
        assertThat(interruptedAfterwards.join()).isTrue();
    }

    @Test
    public void closingWaitsForRunningWorkAndRefusesNewWork() throws InterruptedException {
        assertThat(work.tryBegin()).isTrue();
        Thread closing = new Thread(work::close);
        closing.start();
        await().until(closing::getState, state -> state == Thread.State.WAITING || state == Thread.State.TERMINATED);

        assertThat(closing.isAlive()).isTrue();
        assertThat(work.tryBegin()).isFalse();

        work.end();
        closing.join();
        assertThat(work.tryBegin()).isFalse();
    }

    private void awaitThatItWaits() {
        await().until(() -> waiting.getState() == Thread.State.WAITING);
    }
}
