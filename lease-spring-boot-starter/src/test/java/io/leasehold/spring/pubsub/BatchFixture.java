package io.leasehold.spring.pubsub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.TestClock;
import io.leasehold.internal.Workers;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.ListenersStatus;
import io.leasehold.spring.support.MessageMeters;
import io.leasehold.spring.support.MockPubSub;
import io.leasehold.spring.support.Replica;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.leasehold.state.StateStore;
import io.micrometer.observation.ObservationRegistry;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** A leader with a container for batches. Its handler fails for negative numbers, and blocks for zero. */
@NullMarked
abstract class BatchFixture {
    final MockPubSub pubSub = new MockPubSub();
    final TestClock clock = TestClock.stopped();
    final ObservationRegistry observations = ObservationRegistry.create();
    final List<List<Integer>> calls = new CopyOnWriteArrayList<>();
    final List<List<String>> replies = new ArrayList<>();
    final Semaphore proceed = new Semaphore(0);
    volatile Consumer<List<Integer>> duringCall = numbers -> {};

    @SuppressWarnings("NullAway.Init")
    Replica leader;

    enum Stop {
        HAND_OVER,
        PAUSE,
        SHUTDOWN
    }

    @AfterEach
    void close() {
        proceed.release(100);
        if (leader != null) {
            leader.close();
        }
    }

    PubSubListenerContainer container(int maxSize) {
        return PubSubListenerContainer.forBatches(pubSub.template, "orders", Integer.class, maxSize, this::handle);
    }

    void handle(List<Integer> numbers) {
        calls.add(List.copyOf(numbers));
        duringCall.accept(numbers);
        if (numbers.contains(0)) {
            proceed.acquireUninterruptibly();
        }
        if (numbers.stream().anyMatch(number -> number < 0)) {
            throw new IllegalArgumentException("The order is invalid");
        }
    }

    void startBlocked() {
        startBlocked(container(3));
    }

    void startBlocked(PubSubListenerContainer container) {
        start(container);
        block();
    }

    void start(PubSubListenerContainer container) {
        pubSub.stopOnlyAfterReplies();
        leader = Replica.start(MemoryStores.lease(), context -> {
            clock.applyTo(context);
            context.registerBean(StateStore.class, MemoryStores::state);
            context.registerBean(ObservationRegistry.class, () -> observations);
            context.registerBean("listener", PubSubListenerContainer.class, () -> container);
        });
        await().until(() -> leader.listeners().stage() == ListenersStatus.Stage.STARTED);
    }

    ApplicationContextRunner withStarterOff(int maxSize) {
        return new ApplicationContextRunner()
                .withConfiguration(StarterAutoConfigurations.all())
                .withPropertyValues("lease.enabled=false")
                .withBean(PubSubListenerContainer.class, () -> container(maxSize));
    }

    /** The clock stands still, so this also shows that a lone message isn't delayed. */
    void block() {
        send(0);
        await().until(proceed::hasQueuedThreads);
    }

    void proceedToNextBlock() {
        int before = calls.size();
        proceed.release();
        await().until(() -> calls.size() > before && proceed.hasQueuedThreads());
    }

    CompletableFuture<Void> begin(Stop kind) {
        Runnable action = switch (kind) {
            case HAND_OVER -> leader.lease()::stepDown;
            case PAUSE -> () -> leader.context().getBean(LeaderLifecycle.class).pause("listener");
            case SHUTDOWN -> leader::close;
        };
        CompletableFuture<Void> stop = CompletableFuture.runAsync(action, Workers.SHARED);
        await().until(() -> pubSub.open().isEmpty());
        return stop;
    }

    void send(Object... messages) {
        deliver(1, messages);
    }

    void redeliver(Object... messages) {
        deliver(2, messages);
    }

    void deliver(int attempt, Object... messages) {
        Map<String, String> attributes = Map.of("googclient_deliveryattempt", Integer.toString(attempt));
        for (Object message : messages) {
            replies.add(pubSub.deliver("orders", "id-" + replies.size(), message.toString(), attributes));
        }
    }

    void assertReplies(String... expected) {
        await().untilAsserted(() ->
                assertThat(replies).map(each -> String.join(",", each)).containsExactly(expected));
    }

    void assertCounts(long handled, long failed) {
        MessageMeters meters = MessageMeters.of(leader.context());
        await().untilAsserted(() ->
                assertThat(List.of(meters.handled(), meters.failed())).containsExactly(handled, failed));
    }
}
