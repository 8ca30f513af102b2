package io.leasehold.spring.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.ArgumentMatchers.anyLong;
import static org.mockito.Mockito.atLeast;
import static org.mockito.Mockito.doReturn;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.spy;
import static org.mockito.Mockito.times;
import static org.mockito.Mockito.verify;
import static org.mockito.Mockito.when;

import io.leasehold.LeaderLease;
import io.leasehold.TestClock;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.support.FakeContainer;
import io.leasehold.spring.support.Renewals;
import io.leasehold.spring.support.Replica;
import io.leasehold.store.LeaseStore;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.data.redis.connection.stream.MapRecord;
import org.springframework.data.redis.connection.stream.StreamOffset;
import org.springframework.data.redis.stream.StreamListener;
import org.springframework.data.redis.stream.StreamMessageListenerContainer;
import org.springframework.data.redis.stream.StreamMessageListenerContainer.StreamReadRequest;
import org.springframework.data.redis.stream.Subscription;

/** With a subscription whose thread ends when the test says so. */
class RedisStreamContainerTest {
    private final LeaseStore store = MemoryStores.lease();
    private final LeaderLease other = new LeaderLease(Replica.SETTINGS, store, null);
    private final Reading reading = new Reading();

    @AfterEach
    void closeOther() {
        other.close();
    }

    @Test
    void aSubscriptionThatIsStillReadingIsWaitedForAndCancelledAgain() {
        Streams streams = new Streams(reading);
        try (Replica replica = Replica.start(
                store,
                context ->
                        context.registerBean("orders", StreamMessageListenerContainer.class, () -> guard(streams)))) {
            await().until(streams::isRunning);
            reading.active = true;
            other.start();

            replica.lease().stepDown();
            await().until(() -> !streams.isRunning());
            assertThat(replica.listeners().inFlight()).isEqualTo(1);
            Renewals.awaitSome(replica.lease());
            assertThat(other.isHeld()).isFalse();
            assertThat(reading.cancelled).hasPositiveValue();

            reading.active = false;
            await().until(other::isHeld);
            assertThat(replica.listeners().inFlight()).isZero();
        }
    }

    @Test
    void aSubscriptionThatBeginsAfterTheStopIsCancelledWithoutAMessage() {
        other.start();
        await().until(other::isHeld);
        try (Replica standby = Replica.start(
                store,
                context -> context.registerBean(
                        "orders", StreamMessageListenerContainer.class, () -> guard(new Streams(reading))))) {
            reading.active = true;
            await().until(() -> reading.cancelled.get() > 0);
            reading.active = false;
            assertThat(standby.listeners().inFlight()).isZero();
        }
    }

    @Test
    void aContainerWithoutTheWrapperIsRefusedIfItFollowsALease() {
        Consumer<GenericApplicationContext> plain = context ->
                context.registerBean("orders", StreamMessageListenerContainer.class, () -> new Streams(reading));

        assertThatThrownBy(() -> Replica.start(store, plain).close())
                .hasStackTraceContaining("GuardedStreamMessageListenerContainer.of(container)");
        Replica.start(store, plain, new FakeContainer("other")).close();
    }

    @Test
    void anOutageDoesNotLimitTheWaitForTheOpenRead() {
        TestClock clock = TestClock.running();
        Streams streams = new Streams(reading);
        var container = spy(guard(streams));
        doReturn(true).when(container).isDisconnected(anyLong(), any());
        try (Replica replica = Replica.start(store, context -> {
            clock.applyTo(context);
            context.registerBean("orders", StreamMessageListenerContainer.class, () -> container);
        })) {
            await().until(streams::isRunning);
            reading.active = true;
            await().untilAsserted(() -> verify(container, atLeast(2)).isDisconnected(anyLong(), any()));
            other.start();

            replica.lease().stepDown();
            await().until(() -> !streams.isRunning());
            // Other containers without a connection get half a ttl to stop.
            clock.advance(Duration.ofMinutes(40));
            Renewals.awaitSome(replica.lease());
            assertThat(other.isHeld()).isFalse();

            reading.active = false;
            await().until(other::isHeld);
        }
    }

    @Test
    void aStartWaitsUntilTheSubscriptionHasBegun() {
        Subscription late = mock(Subscription.class);
        when(late.isActive()).thenReturn(false, true);
        StreamMessageListenerContainer<?, ?> container = guard(new Streams(late));

        container.start();

        verify(late, times(2)).isActive();
    }

    private static GuardedStreamMessageListenerContainer<?, ?> guard(Streams streams) {
        var guarded = GuardedStreamMessageListenerContainer.of(streams);
        guarded.receive(StreamOffset.fromStart("orders"), entry -> {});
        return guarded;
    }

    private static final class Reading implements Subscription {
        private final AtomicInteger cancelled = new AtomicInteger();
        private volatile boolean active;

        @Override
        public boolean isActive() {
            return active;
        }

        @Override
        public boolean await(Duration timeout) {
            return active;
        }

        @Override
        public void cancel() {
            cancelled.incrementAndGet();
        }
    }

    private static final class Streams
            implements StreamMessageListenerContainer<String, MapRecord<String, String, String>> {
        private final Subscription subscription;
        private volatile boolean running;

        Streams(Subscription subscription) {
            this.subscription = subscription;
        }

        @Override
        public Subscription register(
                StreamReadRequest<String> request, StreamListener<String, MapRecord<String, String, String>> listener) {
            return subscription;
        }

        @Override
        public void remove(Subscription removed) {
            assertThat(removed).isEqualTo(subscription);
        }

        @Override
        public void start() {
            running = true;
        }

        @Override
        public void stop() {
            running = false;
        }

        @Override
        public boolean isAutoStartup() {
            return false;
        }

        @Override
        public boolean isRunning() {
            return running;
        }
    }
}
