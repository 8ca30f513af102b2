package io.leasehold.spring.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.TestClock;
import io.leasehold.file.FileStores;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeadershipAcquired;
import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.ListenerSource;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.internal.container.ContextLeases;
import io.leasehold.spring.support.Application;
import io.leasehold.spring.support.FakeContainer;
import io.leasehold.spring.support.Replica;
import io.leasehold.state.StateHead;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStore;
import io.leasehold.state.StateStoreException;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import io.leasehold.store.WriteOutcome;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.health.actuate.endpoint.HealthEndpoint;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.PayloadApplicationEvent;

class LeaseHealthTest {
    private final TestClock clock = TestClock.running();
    private final LeaseStore shared = MemoryStores.lease();
    private final UnreliableStore store = new UnreliableStore(shared);
    private final FakeContainer container = new FakeContainer("container");

    @Test
    void aHolderIsUp() {
        try (Replica holder = Replica.start(store, container)) {
            awaitStarted(holder);
            Health health = health(holder);
            assertThat(health.getStatus()).isEqualTo(Status.UP);
            assertThat(health.getDetails())
                    .containsOnlyKeys(
                            "name",
                            "role",
                            "epoch",
                            "holder",
                            "currentHolder",
                            "lastConfirmed",
                            "unconfirmedRenewals",
                            "unconfirmedStreak",
                            "listeners",
                            "confirmed")
                    .containsEntry("name", "orders")
                    .containsEntry("role", "leader")
                    .containsEntry("epoch", 1L)
                    .containsEntry("holder", holder.lease().status().holder())
                    .containsEntry("currentHolder", holder.lease().status().holder())
                    .containsEntry("confirmed", true)
                    .containsEntry("listeners", Map.of("stage", "started", "running", 1, "stopped", 0, "inFlight", 0));
            assertThat(Instant.parse(String.valueOf(health.getDetails().get("lastConfirmed"))))
                    .isBeforeOrEqualTo(Instant.now());
        }
    }

    private static Replica leading(UnreliableStore store) {
        Replica replica = Replica.start(store);
        await().until(replica.lease()::isHeld);
        return replica;
    }

    @Test
    void aStandbyIsUp() {
        try (Replica holder = leading(store);
                Replica standby = Replica.start(new UnreliableStore(shared), container)) {
            await().until(() -> standby.lease().status().currentHolder() != null);
            assertThat(health(standby).getStatus()).isEqualTo(Status.UP);
            assertThat(health(standby).getDetails())
                    .containsOnlyKeys(
                            "name",
                            "role",
                            "epoch",
                            "holder",
                            "currentHolder",
                            "unconfirmedRenewals",
                            "unconfirmedStreak",
                            "listeners")
                    .containsEntry("role", "standby")
                    .containsEntry("holder", standby.lease().status().holder())
                    .containsEntry("currentHolder", holder.lease().status().holder())
                    .containsEntry(
                            "listeners", Map.of("stage", "held back", "running", 0, "stopped", 1, "inFlight", 0));
        }
    }

    @Test
    void aStandbyThatCannotReadTheLeaseIsUnknown() {
        store.failing = true;
        try (Replica standby = Replica.start(store, container)) {
            await().until(() -> health(standby).getStatus().equals(Status.UNKNOWN));
            assertThat(health(standby).getDetails())
                    .containsEntry("role", "standby")
                    .containsEntry("reason", "the directory does not answer");
            store.failing = false;
            await().until(() -> health(standby).getStatus().equals(Status.UP));
        }
    }

    @Test
    void aHolderThatCannotConfirmIsUpUntilItsDrainPoint() {
        try (Replica holder = Replica.start(store, clock::applyTo, container)) {
            awaitStarted(holder);
            store.failing = true;
            await().until(() -> Boolean.FALSE.equals(health(holder).getDetails().get("confirmed")));
            assertThat(health(holder).getStatus()).isEqualTo(Status.UP);
            clock.advanceUntil(() -> health(holder).getStatus().equals(Status.UNKNOWN));
            await().until(() -> !container.isRunning());
            await().until(() -> holder.events().published().size() == 2);
        }
    }

    @Test
    @Tag("slow")
    void aFullDiskEndsTheTermButLeavesTheApplicationUpAndAbleToLeadAgain() throws Exception {
        try (Application application = new Application(store, "management.health.ping.enabled=true")) {
            LeaderLease lease = application.lease();
            HealthIndicator component = application.context().getBean("leaseHealthIndicator", HealthIndicator.class);
            await().until(lease::isHeld);

            store.full = true;
            application
                    .clock()
                    .advanceUntil(
                            Duration.ofMinutes(10),
                            () -> store.refusedEpoch == 2 && !lease.status().reachable());
            Health health = Objects.requireNonNull(component.health());
            assertThat(health.getStatus()).isEqualTo(Status.UNKNOWN);
            assertThat(health.getDetails())
                    .containsEntry("role", "standby")
                    .containsEntry("reason", "No space left on device");
            assertThat(application.bean(HealthEndpoint.class).health().getStatus())
                    .isEqualTo(Status.UP);

            store.full = false;
            application.clock().advanceUntilHeld(lease);
        }
    }

    @Test
    void aLeaderWithoutRunningListenersIsDown() {
        try (Replica holder = Replica.start(store, container)) {
            awaitStarted(holder);
            container.stop();
            assertThat(health(holder).getStatus()).isEqualTo(Status.DOWN);
            assertThat(health(holder).getDetails())
                    .containsEntry("reason", "listeners do not run")
                    .containsEntry("stopped", List.of("container"));
        }
    }

    @Test
    void aContainerThatHasStoppedWithAFailureIsUnknownBeforeThePollFindsIt() {
        FakeContainer feed = new FakeContainer("feed");
        ListenerContainer reporting = new ListenerContainer("feed", feed) {
            @Override
            protected @Nullable String failure() {
                return feed.isRunning() ? null : "the queue is missing";
            }
        };
        ListenerSource source = () -> Stream.of(reporting);
        try (Replica holder =
                Replica.start(store, context -> context.registerBean(ListenerSource.class, () -> source))) {
            awaitStarted(holder);
            // Each poll needs this lock.
            synchronized (holder.context().getBean(ContextLeases.class)) {
                feed.stop();

                assertThat(health(holder).getStatus()).isEqualTo(Status.UNKNOWN);
            }
        }
    }

    @Test
    void aLeaderWhosePreparationOutlastsATtlIsDown() {
        CompletableFuture<Boolean> prepared = new CompletableFuture<>();
        try (Replica holder = Replica.start(
                store,
                context -> {
                    clock.applyTo(context);
                    context.addApplicationListener(event -> {
                        if (event instanceof PayloadApplicationEvent<?> payload
                                && payload.getPayload() instanceof LeadershipAcquired) {
                            prepared.join();
                        }
                    });
                },
                container)) {
            try {
                await().until(() -> holder.listeners().stage() == Stage.STARTING);
                assertThat(health(holder).getStatus()).isEqualTo(Status.UP);

                clock.advanceUntil(() -> health(holder).getStatus().equals(Status.DOWN));

                assertThat(health(holder).getDetails())
                        .containsEntry("reason", "listeners have not been started within a ttl");
            } finally {
                prepared.complete(true);
            }
        }
    }

    @Test
    void aLeaderWhoseListenersCannotBeStartedIsUnknownAndSaysWhy() {
        container.onStart(() -> {
            throw new IllegalStateException("the queue is missing");
        });
        try (Replica holder = Replica.start(
                store,
                context -> TestPropertyValues.of("lease.start-attempts=1000").applyTo(context),
                container)) {
            await().until(() -> holder.listeners().startFailure() != null);
            assertThat(health(holder).getStatus()).isEqualTo(Status.UNKNOWN);
            assertThat(health(holder).getDetails())
                    .extractingByKey("reason")
                    .asString()
                    .contains("container", "IllegalStateException")
                    .doesNotContain("the queue is missing");
        }
    }

    @Test
    void aStopThatIsNotConfirmedIsDown() {
        CompletableFuture<Runnable> stopped = new CompletableFuture<>();
        container.onStop(stopped::complete);
        try (Replica holder = Replica.start(store, Replica::shortDrain, container)) {
            awaitStarted(holder);
            holder.lease().stepDown();
            await().until(() -> health(holder).getStatus().equals(Status.DOWN));
            assertThat(health(holder).getDetails()).containsEntry("reason", "stop not confirmed");
            stopped.join().run();
            await().until(() -> health(holder).getStatus().equals(Status.UP));
        }
    }

    @Test
    void stateThatCannotBeOpenedIsDownAndNamesTheFile() {
        try (Replica replica =
                Replica.start(store, context -> context.registerBean(StateStore.class, CorruptState::new), container)) {
            await().until(() -> health(replica).getStatus().equals(Status.DOWN));
            assertThat(health(replica).getDetails())
                    .extractingByKey("reason")
                    .asString()
                    .contains("/state/term-1.json");
            assertThat(container.calls()).isEmpty();
        }
    }

    @Test
    void aLeaderWhoseLastCommitFailedIsDownAndSaysWhy(@TempDir Path directory) throws Exception {
        StateStore state = FileStores.state(directory, "orders", FileStores.Options.DEFAULTS);
        try (Replica holder = Replica.start(
                store,
                context -> {
                    // The lease must not look at its state by itself meanwhile.
                    TestPropertyValues.of("lease.renew-interval=10m").applyTo(context);
                    context.registerBean(StateStore.class, () -> state);
                },
                container)) {
            awaitStarted(holder);
            holder.lease().state().commit("order", "1");
            assertThat(health(holder).getStatus()).isEqualTo(Status.UP);

            Files.writeString(directory.resolve("marker.json"), "{");
            assertThatThrownBy(() -> holder.lease().state().commit("order", "2"))
                    .isInstanceOf(StateStoreException.class);
            assertThat(health(holder).getStatus()).isEqualTo(Status.DOWN);
            assertThat(health(holder).getDetails())
                    .extractingByKey("reason")
                    .asString()
                    .contains("commit failed", directory.toString());
        }
    }

    @Test
    void theHealthOfAnInstanceThatHasLeftTheElectionIsUnknown() {
        Replica replica = Replica.start(store);
        await().until(replica.lease()::isHeld);
        HealthIndicator indicator = replica.context().getBean("leaseHealthIndicator", HealthIndicator.class);
        replica.close();
        assertThat(Objects.requireNonNull(indicator.health()).getStatus()).isEqualTo(Status.UNKNOWN);
        assertThat(indicator.health().getDetails()).containsEntry("reason", "not taking part in the election");
    }

    private static void awaitStarted(Replica replica) {
        await().until(() -> replica.listeners().stage() == Stage.STARTED);
    }

    private static Health health(Replica replica) {
        return Objects.requireNonNull(replica.context()
                .getBean("leaseHealthIndicator", HealthIndicator.class)
                .health());
    }

    /** A lease whose directory can stop answering, or fill up. */
    private static final class UnreliableStore implements LeaseStore {
        private final LeaseStore answering;
        private volatile boolean failing;
        private volatile boolean full;
        private volatile long refusedEpoch;

        UnreliableStore(LeaseStore answering) {
            this.answering = answering;
        }

        @Override
        public LeaseSnapshot read() throws LeaseStoreException {
            failIfAsked();
            return answering.read();
        }

        @Override
        public void initialize() throws LeaseStoreException {
            failIfAsked();
            answering.initialize();
        }

        @Override
        public WriteOutcome replace(LeaseSnapshot expected, LeaseRecord next) throws LeaseStoreException {
            failIfAsked();
            if (full) {
                refusedEpoch = next.epoch();
                throw new LeaseStoreException("No space left on device");
            }
            return answering.replace(expected, next);
        }

        @Override
        public String location() {
            return answering.location();
        }

        private void failIfAsked() throws LeaseStoreException {
            if (failing) {
                throw new LeaseStoreException("the directory does not answer");
            }
        }
    }

    private static final class CorruptState implements StateStore {
        private final StateStore empty = MemoryStores.state();

        @Override
        public StateHead head() {
            return empty.head();
        }

        @Override
        public StateSession open(long epoch, String holder, String leaseId) {
            throw new StateStoreException("/state/term-1.json cannot be understood");
        }

        @Override
        public Map<String, String> snapshot() {
            return empty.snapshot();
        }

        @Override
        public String location() {
            return empty.location();
        }
    }
}
