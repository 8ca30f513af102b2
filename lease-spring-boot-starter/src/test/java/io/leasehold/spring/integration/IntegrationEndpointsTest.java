package io.leasehold.spring.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.LeaseStatus.Phase;
import io.leasehold.NotHolderException;
import io.leasehold.TestClock;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.support.Renewals;
import io.leasehold.spring.support.Replica;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.leasehold.store.LeaseStore;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.integration.autoconfigure.IntegrationAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.event.EventListener;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.integration.annotation.InboundChannelAdapter;
import org.springframework.integration.annotation.Role;
import org.springframework.integration.channel.DirectChannel;
import org.springframework.integration.channel.QueueChannel;
import org.springframework.integration.config.EnableIntegration;
import org.springframework.integration.endpoint.EventDrivenConsumer;
import org.springframework.integration.endpoint.MessageProducerSupport;
import org.springframework.integration.endpoint.SourcePollingChannelAdapter;
import org.springframework.integration.leader.event.AbstractLeaderEvent;
import org.springframework.integration.leader.event.OnGrantedEvent;
import org.springframework.messaging.support.GenericMessage;

@ExtendWith(OutputCaptureExtension.class)
@Tag("slow")
class IntegrationEndpointsTest {
    private final TestClock clock = TestClock.running();
    private final LeaseStore store = MemoryStores.lease();
    private final List<String> handled = new CopyOnWriteArrayList<>();
    private final LeaderLease other = new LeaderLease(Replica.SETTINGS, store, null);
    private volatile Consumer<String> work = text -> {};

    @AfterEach
    void closeOther() {
        other.close();
    }

    @Test
    void endpointsOfTheRoleFollowAndOthersDoNot() {
        holdElsewhere();
        try (Replica replica = start("orders")) {
            Feed feed = feed(replica);
            EventDrivenConsumer without = replica.context().getBean("without", EventDrivenConsumer.class);
            EventDrivenConsumer consumer = replica.context().getBean("consumer", EventDrivenConsumer.class);
            assertThat(without.isRunning()).isTrue();
            assertThat(consumer.isRunning()).isFalse();
            assertThat(feed.isRunning()).isFalse();
            assertThat(replica.listeners().stopped()).containsExactly("role:orders");

            replica.context().stop();
            replica.context().start();
            await().until(() -> !feed.isRunning() && without.isRunning());

            other.close();
            await().until(feed::isRunning);
            feed.emit("first");
            assertThat(handled).containsExactly("first");
        }
    }

    @Test
    void aRoleThatIsNotNamedRunsEverywhere() {
        holdElsewhere();
        try (Replica replica = start(
                "orders", context -> TestPropertyValues.of("lease.listeners=").applyTo(context))) {
            assertThat(feed(replica).isRunning()).isTrue();
            feed(replica).emit("first");
            assertThat(handled).containsExactly("first");
            assertThat(replica.listeners().stopped()).isEmpty();
        }
    }

    @Test
    void eventsComeInPairsAndEndpointsStartAndStopOnceInEachTerm() {
        try (Replica replica = start("orders", clock::applyTo)) {
            Feed feed = feed(replica);
            Events events = replica.context().getBean(Events.class);
            for (int term = 1; term <= 5; term++) {
                if (term > 1) {
                    // An instance that stepped down lets others go first for a ttl.
                    await().until(() -> replica.lease().status().phase() == Phase.STANDBY);
                    clock.advance(replica.lease().settings().ttl());
                }
                int granted = 2 * term - 1;
                await().until(() -> events.published.size() == granted);
                assertThat(feed.isRunning()).isTrue();
                feed.emit("message " + term);
                replica.lease().stepDown();
                await().until(() -> replica.listeners().stage() == Stage.HELD_BACK);
                assertThat(feed.isRunning()).isFalse();
                assertThat(events.published).hasSize(2 * term);
            }
            assertThat(handled).hasSize(5);
            for (int i = 0; i < 10; i++) {
                assertThat(events.published.get(i)).isEqualTo(i % 2 == 0 ? "OnGrantedEvent" : "OnRevokedEvent");
            }
            assertThat(feed.starts).hasValue(5);
            assertThat(feed.stops).hasValue(5);
        }
    }

    @Test
    void yieldingTheContextOfAGrantedEventMakesTheLeaderStepDown() {
        try (Replica replica = start("orders")) {
            Events events = replica.context().getBean(Events.class);
            await().until(() -> events.last != null);
            AbstractLeaderEvent granted = Objects.requireNonNull(events.last);
            assertThat(granted.getRole()).isEqualTo("orders");
            assertThat(granted.getContext().getRole()).isEqualTo("orders");
            assertThat(granted.getContext().isLeader()).isTrue();
            other.start();

            granted.getContext().yield();

            await().until(other::isHeld);
            assertThat(granted.getContext().isLeader()).isFalse();
            assertThat(feed(replica).isRunning()).isFalse();
        }
    }

    @Test
    void theContextLeadsUntilTheRoleIsRevoked() {
        CountDownLatch proceed = new CountDownLatch(1);
        work = text -> join(proceed);
        try (Replica replica = start("orders")) {
            Events events = replica.context().getBean(Events.class);
            await().until(() -> events.last != null);
            var granted = Objects.requireNonNull(events.last).getContext();
            CompletableFuture<List<Boolean>> whenRevoked = new CompletableFuture<>();
            events.onRevoked = () -> whenRevoked.complete(List.of(
                    granted.isLeader(),
                    Objects.requireNonNull(events.last).getContext().isLeader()));
            CompletableFuture<Void> emitted =
                    CompletableFuture.runAsync(() -> feed(replica).emit("slow"));
            await().until(() -> replica.listeners().inFlight() == 1);

            replica.lease().stepDown();
            await().until(() -> !feed(replica).isRunning());
            boolean duringTheLastMessage = granted.isLeader();
            proceed.countDown();
            emitted.join();

            assertThat(duringTheLastMessage).isTrue();
            assertThat(whenRevoked.join()).containsExactly(false, false);
        }
    }

    @Test
    void aMessageInFlightIsWaitedForBeforeTheRelease() {
        CountDownLatch proceed = new CountDownLatch(1);
        work = text -> join(proceed);
        try (Replica replica = start("orders")) {
            Feed feed = feed(replica);
            await().until(feed::isRunning);
            CompletableFuture<Void> emitted = CompletableFuture.runAsync(() -> feed.emit("slow"));
            await().until(() -> replica.listeners().inFlight() == 1);
            other.start();

            replica.lease().stepDown();
            await().until(() -> !feed.isRunning());
            Renewals.awaitSome(replica.lease());
            assertThat(other.isHeld()).isFalse();

            proceed.countDown();
            await().until(other::isHeld);
            emitted.join();
            assertThat(handled).containsExactly("slow");
        }
    }

    @Test
    void aMessageOnItsWayToTheNextEndpointGetsThere() {
        CountDownLatch proceed = new CountDownLatch(1);
        try (Replica replica = start("orders", context -> {
            context.registerBean("next", DirectChannel.class);
            context.registerBean("last", EventDrivenConsumer.class, () -> consumer(context, "next", "orders"));
        })) {
            Feed feed = feed(replica);
            await().until(feed::isRunning);
            work = text -> {
                if (text.equals("first")) {
                    join(proceed);
                    boolean unused = replica.context()
                            .getBean("next", DirectChannel.class)
                            .send(new GenericMessage<>("second"));
                }
            };
            CompletableFuture<Void> emitted = CompletableFuture.runAsync(() -> feed.emit("first"));
            await().until(() -> replica.listeners().inFlight() == 1);
            replica.lease().stepDown();
            await().until(() -> !feed.isRunning());
            proceed.countDown();
            emitted.join();
            assertThat(handled).containsExactly("second", "first");
        }
    }

    @Test
    void aPolledMessageIsNotInterrupted() {
        CountDownLatch begun = new CountDownLatch(1);
        CountDownLatch proceed = new CountDownLatch(1);
        work = text -> {
            begun.countDown();
            join(proceed);
        };
        try (Replica replica = start("orders", context -> registerPoller(context, new AtomicInteger()))) {
            join(begun);
            replica.lease().stepDown();
            Renewals.awaitSome(replica.lease());
            assertThat(replica.listeners().inFlight()).isOne();
            assertThat(handled).isEmpty();
            proceed.countDown();
            await().until(() -> replica.listeners().stage() == Stage.HELD_BACK);
            assertThat(handled).isNotEmpty();
        }
    }

    @Test
    void aLateMessageOfAnAdaptersOwnThreadIsRefusedAndCounted(CapturedOutput output) {
        holdElsewhere();
        try (Replica replica = start("orders")) {
            Feed feed = feed(replica);
            CompletableFuture<Void> emitted = CompletableFuture.runAsync(() -> feed.emit("confidential"));

            assertThatThrownBy(emitted::join).hasCauseInstanceOf(NotHolderException.class);
            assertThat(handled).isEmpty();
            assertThat(replica.listeners().refusedMessages()).isEqualTo(1);
            assertThat(output)
                    .containsOnlyOnce("Listener role:orders received a message")
                    .doesNotContain("confidential");
        }
    }

    @Test
    void anAdapterThatIsStartedByHandOnAStandbyIsStoppedAndItsMessagesRefused() {
        holdElsewhere();
        try (Replica replica = start("orders")) {
            Feed feed = feed(replica);
            feed.start();
            assertThatThrownBy(() -> feed.emit("early")).isInstanceOf(NotHolderException.class);
            await().until(() -> !feed.isRunning());
            assertThat(handled).isEmpty();
            assertThat(replica.context().getBean(Events.class).published).isEmpty();
        }
    }

    @Test
    void aSourceIsPolledOnTheLeaderOnly() {
        holdElsewhere();
        AtomicInteger polls = new AtomicInteger();
        try (Replica replica = start("orders", context -> registerPoller(context, polls))) {
            Poller poller = replica.context().getBean(Poller.class);
            assertThat(poller.isRunning()).isFalse();
            assertThat(polls).hasValue(0);

            other.close();
            await().until(() -> handled.contains("polled"));
            assertThat(feed(replica).isRunning()).isTrue();
        }
        assertThat(polls).hasPositiveValue();
    }

    @Test
    void anAnnotatedSourceIsPolledOnTheLeaderOnly() {
        holdElsewhere();
        new ApplicationContextRunner()
                .withConfiguration(StarterAutoConfigurations.all())
                .withConfiguration(AutoConfigurations.of(IntegrationAutoConfiguration.class))
                .withPropertyValues(Replica.properties())
                .withPropertyValues("lease.listeners=role:orders", "lease.accept-loss=role:orders")
                .withBean(LeaseStore.class, () -> store)
                .withBean("input", QueueChannel.class)
                .withBean(AnnotatedSource.class)
                .run(context -> {
                    AnnotatedSource source = context.getBean(AnnotatedSource.class);
                    Renewals.awaitSome(other);
                    assertThat(source.polls).hasValue(0);
                    other.close();
                    await().until(() -> source.polls.get() > 0);
                });
    }

    @Test
    void aConsumerOfTheRoleIsReadyBeforeItsSourceAndStopsAfterIt() {
        holdElsewhere();
        try (Replica replica = start("orders")) {
            Feed feed = feed(replica);
            EventDrivenConsumer consumer = replica.context().getBean("consumer", EventDrivenConsumer.class);
            feed.onStart = () -> feed.emit("at once " + consumer.isRunning());
            feed.onStop = () -> feed.emit("at last " + consumer.isRunning());
            other.close();
            await().until(() -> !handled.isEmpty());
            replica.lease().stepDown();
            await().until(() -> handled.size() == 2);
            assertThat(handled).containsExactly("at once true", "at last true");
        }
    }

    @Test
    void aListenerOfTheRevocationThatHangsIsReportedAndLeavesTheLeaseToRunOut() {
        CountDownLatch proceed = new CountDownLatch(1);
        clock.drive(other);
        try (Replica replica = start("orders", context -> {
            Replica.shortDrain(context);
            clock.applyTo(context);
        })) {
            replica.context().getBean(Events.class).onRevoked = () -> join(proceed);
            await().until(feed(replica)::isRunning);
            other.start();
            replica.lease().stepDown();
            await().until(() -> replica.listeners().stage() == Stage.STOP_NOT_CONFIRMED);
            assertThat(other.isHeld()).isFalse();
            clock.advanceUntil(other::isHeld);
            proceed.countDown();
            await().until(() -> replica.listeners().stage() == Stage.HELD_BACK);
        }
    }

    private void holdElsewhere() {
        other.start();
        await().until(other::isHeld);
    }

    private Replica start(String role) {
        return start(role, context -> {});
    }

    private Replica start(String role, Consumer<GenericApplicationContext> customizer) {
        return Replica.start(store, context -> {
            context.registerBean(Integration.class);
            context.registerBean(Events.class);
            context.registerBean("input", DirectChannel.class);
            context.registerBean("elsewhere", DirectChannel.class);
            context.registerBean("consumer", EventDrivenConsumer.class, () -> consumer(context, "input", role));
            context.registerBean("without", EventDrivenConsumer.class, () -> consumer(context, "elsewhere", null));
            context.registerBean("feed", Feed.class, () -> {
                Feed feed = new Feed();
                feed.setOutputChannel(context.getBean("input", DirectChannel.class));
                feed.setRole(role);
                return feed;
            });
            customizer.accept(context);
        });
    }

    private EventDrivenConsumer consumer(GenericApplicationContext context, String channel, @Nullable String role) {
        EventDrivenConsumer consumer =
                new EventDrivenConsumer(context.getBean(channel, DirectChannel.class), message -> {
                    work.accept((String) message.getPayload());
                    handled.add((String) message.getPayload());
                });
        consumer.setPhase(Integer.MIN_VALUE);
        consumer.setRole(role);
        return consumer;
    }

    private static void registerPoller(GenericApplicationContext context, AtomicInteger polls) {
        context.registerBean("poller", Poller.class, () -> {
            Poller poller = new Poller(polls);
            poller.setOutputChannel(context.getBean("input", DirectChannel.class));
            poller.setRole("orders");
            return poller;
        });
    }

    private static Feed feed(Replica replica) {
        return replica.context().getBean(Feed.class);
    }

    private static void join(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    @EnableIntegration
    static class Integration {}

    /** As the inbound adapter of Google Cloud Pub/Sub: it sends from threads of its own, also after its stop. */
    static final class Feed extends MessageProducerSupport {
        private final AtomicInteger starts = new AtomicInteger();
        private final AtomicInteger stops = new AtomicInteger();
        private volatile Runnable onStart = () -> {};
        private volatile Runnable onStop = () -> {};

        void emit(String text) {
            sendMessage(new GenericMessage<>(text));
        }

        @Override
        protected void doStart() {
            starts.incrementAndGet();
            onStart.run();
        }

        @Override
        protected void doStop() {
            stops.incrementAndGet();
            onStop.run();
        }
    }

    static final class Poller extends SourcePollingChannelAdapter {
        Poller(AtomicInteger polls) {
            setSource(() -> {
                polls.incrementAndGet();
                return new GenericMessage<>("polled");
            });
        }
    }

    static final class AnnotatedSource {
        private final AtomicInteger polls = new AtomicInteger();

        @Role("orders")
        @InboundChannelAdapter(
                channel = "input",
                poller = @org.springframework.integration.annotation.Poller(fixedDelay = "10"))
        String poll() {
            return "polled " + polls.incrementAndGet();
        }
    }

    static final class Events {
        private final List<String> published = new CopyOnWriteArrayList<>();
        private volatile Runnable onRevoked = () -> {};
        private volatile @Nullable AbstractLeaderEvent last;

        @EventListener
        void on(AbstractLeaderEvent event) {
            last = event;
            published.add(event.getClass().getSimpleName());
            if (!(event instanceof OnGrantedEvent)) {
                onRevoked.run();
            }
        }
    }
}
