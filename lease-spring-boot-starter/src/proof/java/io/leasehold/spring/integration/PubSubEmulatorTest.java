package io.leasehold.spring.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.cloud.pubsub.v1.Subscriber;
import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import io.leasehold.Requirements;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.support.LeaderOnlyService;
import io.leasehold.spring.support.ListenerContract;
import io.leasehold.spring.support.PubSubEmulator;
import io.leasehold.store.LeaseStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;

/** Skipped where Google's emulator isn't installed. {@link PubSubTest} and {@link PubSubGiveBackTest} run everywhere. */
@NullMarked
@Tag("full")
@EnabledIf(value = "io.leasehold.Requirements#hasPubSubEmulator", disabledReason = Requirements.NO_EMULATOR)
class PubSubEmulatorTest extends ListenerContract {
    private static final PubSubTechnology PUB_SUB = new PubSubTechnology();

    PubSubEmulatorTest() {
        super(PUB_SUB);
    }

    @Test
    void handOversDeadLetterNoMessage() {
        PUB_SUB.emulator().createWithDeadLetters(destination(), 5);

        aBacklogSurvivesHandOvers(60);

        assertThat(PUB_SUB.emulator().pull(destination() + "-dead")).isEmpty();
    }

    @Test
    void aShutdownGivesBackAPollersFetchedMessages() {
        PubSubEmulator emulator = PUB_SUB.emulator();
        List<String> texts =
                IntStream.range(0, 100).mapToObj(i -> "waiting " + i).toList();
        emulator.publish(destination(), texts);
        try (MessagingInstance leader = MessagingInstance.onPubSub(
                "127.0.0.1:" + emulator.port(),
                MemoryStores.lease(),
                List.of(MessagingBeans.Poller.class),
                "lease.listeners=*",
                "destination=" + destination())) {
            await().until(() -> leader.work().begun.get() == 1);
            leader.closeAfterTheRunningMessages();

            List<String> seen = new ArrayList<>(leader.work().stored);
            await().untilAsserted(() -> {
                seen.addAll(emulator.pull(destination()));
                assertThat(seen).containsAll(texts);
            });
        }
    }

    /** The standby subscribes first, because the leader could otherwise fetch every message. */
    @Test
    void aStandbysOwnSubscriberAcknowledgesNoMessageAndTheLeaderHandlesAll() {
        List<String> texts = IntStream.range(0, 200).mapToObj(String::valueOf).toList();
        PUB_SUB.emulator().publish(destination(), texts);
        LeaseStore store = MemoryStores.lease();
        try (MessagingInstance leader = startWithOwnSubscriber(store);
                MessagingInstance standby = startWithOwnSubscriber(store);
                OwnSubscriber onLeader = leader.replica().context().getBean(OwnSubscriber.class);
                OwnSubscriber onStandby = standby.replica().context().getBean(OwnSubscriber.class)) {
            onStandby.subscribe(destination());
            await().until(() -> onStandby.received.containsAll(texts));

            onLeader.subscribe(destination());

            await().untilAsserted(() -> assertThat(onLeader.acknowledged).containsAll(texts));
            assertThat(onLeader.handled).containsAll(texts);
            assertThat(onStandby.handled).isEmpty();
            assertThat(onStandby.acknowledged).isEmpty();
        }
    }

    private static MessagingInstance startWithOwnSubscriber(LeaseStore store) {
        return MessagingInstance.onPubSub(
                "127.0.0.1:" + PUB_SUB.emulator().port(), store, List.of(LeaderOnlyService.class, OwnSubscriber.class));
    }

    /** Uses the client without a container, so the exception is its only protection. */
    static final class OwnSubscriber implements AutoCloseable {
        final Queue<String> received = new ConcurrentLinkedQueue<>();
        final Queue<String> handled = new ConcurrentLinkedQueue<>();
        final Queue<String> acknowledged = new ConcurrentLinkedQueue<>();
        private final List<Subscriber> subscribers = new ArrayList<>();
        private final PubSubTemplate template;
        private final LeaderOnlyService service;

        OwnSubscriber(PubSubTemplate template, LeaderOnlyService service) {
            this.template = template;
            this.service = service;
        }

        void subscribe(String subscription) {
            subscribers.add(template.subscribe(subscription, message -> {
                String text = message.getPubsubMessage().getData().toStringUtf8();
                received.add(text);
                service.call(() -> handled.add(text));
                message.ack().join();
                acknowledged.add(text);
            }));
        }

        @Override
        public void close() {
            subscribers.forEach(subscriber -> subscriber.stopAsync().awaitTerminated());
        }
    }
}
