package io.leasehold.spring.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.Status;
import io.leasehold.SurrenderReason;
import io.leasehold.faults.FaultProxy;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.integration.MessagingBeans.Activator;
import io.leasehold.spring.integration.MessagingBeans.Adapter;
import io.leasehold.spring.integration.MessagingBeans.Poller;
import io.leasehold.spring.integration.MessagingBeans.StreamFunction;
import io.leasehold.spring.support.PubSubEmulator;
import io.leasehold.spring.support.PubSubServer;
import io.leasehold.spring.support.Replica;
import io.leasehold.store.LeaseStore;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.util.StringUtils;

/** Google's client retries a lost connection silently. */
@NullMarked
class PubSubOutageTest {
    @AutoClose
    private final PubSubServer server = new PubSubServer();

    @AutoClose
    private final FaultProxy proxy = new FaultProxy(server.port());

    private final LeaseStore store = MemoryStores.lease();

    PubSubOutageTest() throws IOException {}

    @ParameterizedTest
    @CsvSource({
        "container, false",
        "container, true",
        "adapter, false",
        "adapter, true",
        "poller, false",
        "binding, false"
    })
    void theStandbyTakesOverIfOnlyTheLeaderLosesTheServer(String source, boolean silently) throws IOException {
        try (MessagingInstance leader = start(source, proxy.port());
                MessagingInstance standby = start(source, server.port())) {
            Outages.assertHandles(leader, () -> server.publish(1));
            await().until(() -> server.acknowledged().size() == 1);

            if (silently) {
                proxy.swallowReplies();
            } else {
                proxy.down();
            }

            Outages.assertTakeOver(leader, standby, () -> {
                await().until(() -> server.openStreams() <= 1);
                server.publish(1);
            });
            proxy.heal();
        }
    }

    /** The leader always has a running message, and finishes one in each step. */
    @ParameterizedTest
    @ValueSource(strings = {"container", "adapter", "poller"})
    @Tag("full")
    void prefetchedMessagesNeitherHideAnOutageNorDelayTheOffer(String source) {
        Semaphore turns = new Semaphore(0);
        try (MessagingInstance leader = start(source, proxy.port())) {
            leader.work().beforeStoring = turns::acquireUninterruptibly;
            leader.work().proceed();
            try {
                server.publish(900);
                await().until(() -> leader.work().begun.get() > 0);
                awaitProbe(leader);
                Runnable finishOne = () -> {
                    int begun = leader.work().begun.get();
                    turns.release();
                    await().until(() -> leader.work().begun.get() > begun || !Outages.works(leader));
                };

                proxy.down();

                Outages.stepUntil(
                        () -> {
                            finishOne.run();
                            return leader.replica().listeners().startFailure() != null;
                        },
                        leader);
                assertThat(leader.work().begun).hasValueLessThan(90);
                finishOne.run();
                await().untilAsserted(() ->
                        assertThat(Outages.endsOf(leader)).containsExactly(SurrenderReason.LISTENER_FAILED));
            } finally {
                proxy.up();
                turns.release(10_000);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theStandbyTakesOverIfOnlyTheLeadersHandlerFails(boolean deadLetterPolicy) {
        if (deadLetterPolicy) {
            server.showAttempts();
        }
        try (MessagingInstance leader = start("container", server.port());
                MessagingInstance standby = start("container", server.port())) {
            Replica.restingAfterAnOffer(leader.replica().context());
            leader.work().beforeStoring = () -> {
                throw new IllegalStateException("The database is away");
            };
            leader.work().proceed();
            standby.work().proceed();
            List<String> published = server.publish(100);
            await().until(() -> leader.work().begun.get() >= 100);

            Outages.stepUntil(standby.replica().lease()::isHeld, leader);

            await().untilAsserted(() -> {
                server.expireUnreceived();
                assertThat(standby.work().stored).containsAll(published);
            });
            if (deadLetterPolicy) {
                assertThat(server.mostAttempts()).isLessThanOrEqualTo(5);
            }
        }
    }

    @Test
    void theStandbyTakesOverIfTheLeaderNeverReachesTheServer() {
        proxy.down();
        try (MessagingInstance leader = start("adapter", proxy.port());
                MessagingInstance standby = start("adapter", server.port())) {
            Outages.assertTakeOver(leader, standby, () -> server.publish(1));
        }
    }

    @Test
    @Tag("full")
    void anOutageOfTheEmulatorIsReportedUntilItEnds() throws IOException {
        try (PubSubEmulator emulator = new PubSubEmulator();
                FaultProxy link = new FaultProxy(emulator.port())) {
            emulator.create("orders");
            try (MessagingInstance first = start("adapter", link.port());
                    MessagingInstance second = start("adapter", link.port())) {
                Runnable publish = () -> emulator.publish("orders", List.of("order"));
                Outages.assertHandles(first, publish);

                link.down();

                Outages.assertReportAndRecovery(first, second, link::up, publish);
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"container, OK", "adapter, OK", "poller, NOT_FOUND", "binding, PERMISSION_DENIED"})
    void anIdleSubscriptionIsLeftAlone(String source, Status.Code answer) {
        server.answerProbesWith(answer.toStatus());
        try (MessagingInstance leader = start(source, server.port())) {
            Outages.assertLeftAlone(leader, () -> awaitProbe(leader));
        }
    }

    /** The messages occupy all threads of the client, and flow control holds back the rest. */
    @Test
    void longMessagesAreLeftAlone() {
        String prefetch = "spring.cloud.gcp.pubsub.subscriber.flow-control.max-outstanding-element-count=6";
        try (MessagingInstance leader = start("adapter", server.port(), prefetch)) {
            server.publish(10);
            await().until(() -> leader.work().begun.get() == 4);

            Outages.assertLeftAlone(leader, () -> awaitProbe(leader));

            assertThat(server.waiting()).isEqualTo(4);
            assertThat(server.mostAttempts()).isOne();
            assertThat(server.acknowledged()).isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"container", "adapter", "poller"})
    @Tag("full")
    void messagesCountAsAConnectionEvenIfTheProbeFails(String source) {
        server.answerProbesWith(Status.UNAVAILABLE);
        try (MessagingInstance leader = start(source, server.port())) {
            Outages.assertLeftAlone(leader, () -> Outages.assertHandles(leader, () -> server.publish(1)));
        }
    }

    /** The second probe shows that the client has read the answer to the first. */
    private void awaitProbe(MessagingInstance leader) {
        int before = server.probes();
        leader.clock().advanceUntil(Duration.ofSeconds(5), () -> server.probes() >= before + 2);
    }

    private MessagingInstance start(String source, int port, String... properties) {
        List<Class<?>> beans = switch (source) {
            case "adapter" -> List.of(Adapter.class, Activator.class);
            case "container" -> List.of(MessagingBeans.Container.class);
            case "poller" -> List.of(Poller.class);
            default -> List.of(StreamFunction.class);
        };
        String[] all = StringUtils.addStringToArray(properties, "lease.listeners=*");
        return MessagingInstance.onPubSub("127.0.0.1:" + port, store, beans, all);
    }
}
