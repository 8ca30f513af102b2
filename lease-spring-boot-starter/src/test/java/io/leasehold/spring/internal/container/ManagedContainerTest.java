package io.leasehold.spring.internal.container;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaseSettings;
import io.leasehold.TestClock;
import io.leasehold.spring.Internals;
import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.internal.work.FailureStreak;
import io.leasehold.spring.support.FakeContainer;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;

class ManagedContainerTest {
    private final FakeContainer fake = new FakeContainer("fake");
    private final ManagedContainer container = managedOn(Runnable::run);

    private ManagedContainer managedOn(Executor workers) {
        return new ManagedContainer(
                Internals.adapterOf(new ListenerContainer("fake", fake)),
                workers,
                new FailureStreak(LeaseSettings.builder("orders").build(), 1, TestClock.stopped()));
    }

    @Test
    void aStartNeverPrecedesTheEndOfTheStopBeforeIt() {
        CompletableFuture<Runnable> stopped = new CompletableFuture<>();
        fake.onStop(stopped::complete);
        container.start(() -> true).join();
        container.stop();

        CompletableFuture<Void> again = container.start(() -> true);
        assertThat(fake.calls()).containsExactly("start", "stop");
        assertThat(again).isNotDone();

        stopped.join().run();
        assertThat(fake.calls()).containsExactly("start", "stop", "stopped", "start");
        assertThat(again).isCompleted();
    }

    @Test
    void aStartThatIsNoLongerWantedIsLeftOut() {
        container.start(() -> false).join();
        assertThat(fake.calls()).isEmpty();
    }

    @Test
    void aRunningContainerIsNotStartedAgain() {
        fake.start();
        container.start(() -> true).join();
        assertThat(fake.calls()).containsExactly("start");
    }

    @Test
    void aStoppedContainerIsNotStoppedAgain() {
        container.stop();
        assertThat(fake.calls()).isEmpty();
        assertThat(container.isQuiet()).isTrue();
    }

    @Test
    void aStopThatIsUnderWayIsNotRepeated() {
        fake.onStop(callback -> {});
        container.start(() -> true).join();
        container.stop();
        container.stop();
        assertThat(fake.calls()).containsExactly("start", "stop");
    }

    @Test
    void aStopThatHasOnlyJustBegunIsNotTakenForARestart() throws InterruptedException {
        BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();
        ManagedContainer queued = managedOn(tasks::add);
        fake.beforeStop(queued::stop).onStop(callback -> {}).start();
        queued.stop();

        while (!tasks.isEmpty()) {
            tasks.take().run();
        }

        assertThat(fake.calls()).containsExactly("start", "stop");
        assertThat(queued.isQuiet()).isFalse();
    }

    @Test
    void aContainerThatIsRestartedDuringAStopIsStoppedAgain() {
        fake.onStop(callback -> {});
        container.start(() -> true).join();
        container.stop();
        fake.start();
        fake.onStop(Runnable::run);

        container.stop();
        assertThat(fake.calls()).containsExactly("start", "stop", "start", "stop", "stopped");
        assertThat(container.isQuiet()).isTrue();
    }

    @Test
    void stoppedIsNotQuietBeforeTheCallback() {
        CompletableFuture<Runnable> stopped = new CompletableFuture<>();
        fake.onStop(stopped::complete);
        container.start(() -> true).join();
        container.stop();
        assertThat(container.isRunning()).isFalse();
        assertThat(container.isQuiet()).isFalse();

        stopped.join().run();
        assertThat(container.isQuiet()).isTrue();
    }

    @Test
    void aFailedStartDoesNotKeepTheNextStopFromBeingMade() {
        fake.onStart(() -> {
            throw new IllegalStateException("no such topic");
        });
        assertThat(container.start(() -> true)).isCompletedExceptionally();
        container.stop();
        assertThat(fake.calls()).containsExactly("start", "stop", "stopped");
        assertThat(container.isQuiet()).isTrue();
    }

    @Test
    void aStopThatThrowsIsTriedAgain() {
        fake.onStop(callback -> {
            throw new IllegalStateException("connection is closed");
        });
        container.start(() -> true).join();
        container.stop();
        fake.start();
        fake.onStop(Runnable::run);
        container.stop();
        assertThat(fake.calls()).endsWith("stop", "stopped");
    }
}
