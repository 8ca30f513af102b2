package io.leasehold.spring.support;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertAll;

import io.leasehold.LeaderLease;
import io.leasehold.TestClock;
import io.leasehold.faults.FaultProxy;
import io.leasehold.memory.MemoryStores;
import io.leasehold.store.LeaseStore;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * A leader whose container has lost its broker is replaced or reported, and a healthy one is left alone. Each of two
 * applications reaches a real broker through a proxy of its own. The leases run on the test clock, and the clients in
 * real time. {@link BystanderWork} runs beside each outage.
 */
@NullMarked
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
public abstract class LostSourceContract {
    private static final Duration TTL = Duration.ofHours(1);

    private final ListenerTechnology technology;
    private final List<FaultProxy> routes = new ArrayList<>();
    private final List<ListeningReplica> replicas = new CopyOnWriteArrayList<>();
    private TestClock clock = TestClock.running();
    private LeaseStore store = MemoryStores.lease();
    private @Nullable BystanderWork bystanders;
    private int destinations;
    private int published;

    protected LostSourceContract(ListenerTechnology technology) {
        this.technology = technology;
    }

    /** Called before the broker starts. */
    protected abstract FaultProxy newRoute() throws IOException;

    /** The properties of an application that reaches the broker at this port. */
    protected abstract List<String> connectingTo(int port);

    /** For a client whose connection shows only in periodic responses. Waits for the next one. */
    protected void awaitResponse() {}

    @BeforeAll
    void startBroker() throws Exception {
        routes.add(newRoute());
        routes.add(newRoute());
        technology.startBroker();
    }

    @AfterAll
    void stopBroker() throws Exception {
        for (FaultProxy route : routes) {
            route.close();
        }
        technology.close();
    }

    @BeforeEach
    void begin() {
        destinations++;
        clock = TestClock.running();
        store = MemoryStores.lease();
    }

    @AfterEach
    void closeReplicas() throws IOException {
        healAll();
        try {
            assertAll(replicas.stream().map(replica -> replica::close));
        } finally {
            replicas.clear();
            if (bystanders != null) {
                bystanders.close();
                bystanders = null;
            }
        }
    }

    @Test
    protected void theStandbyTakesOverIfOnlyTheLeaderLosesItsSource() {
        theStandbyTakesOverAfter(routes.get(0)::down);
    }

    @Test
    @Tag("full")
    void anOutageForAllIsReportedAndTheWorkResumesAfterIt() throws IOException {
        BystanderWork healthy = addBystanders();
        ListeningReplica first = startLeader(ListenerContract::finish);
        ListeningReplica second = start(ListenerContract::finish);

        routes.forEach(FaultProxy::down);
        advanceUntil(() -> hasFailed(first));
        // A step of the clock can end the offer before the standby has seen it, and the next offer is 30 ttls away.
        first.lease().rest(Duration.ofDays(1));
        advanceUntil(second.lease()::isHeld);
        first.lease().rest(Duration.ZERO);
        // The second one has no connection from the start of its term.
        advanceUntil(() -> hasFailed(second));
        advanceUntil(() -> leaders().anyMatch(leader -> stoppedListeners(leader) > 0));

        healAll();
        long before = handled();
        advanceUntil(() -> {
            publishOneMore();
            return handled() > before && leaders().anyMatch(leader -> stoppedListeners(leader) == 0);
        });
        healthy.assertThatTheyWereLeftAlone();
    }

    @Test
    @Tag("full")
    void theOnlyInstanceLeadsAgainWhileItsOldClientCloses() throws IOException {
        BystanderWork healthy = addBystanders();
        AtomicBoolean cuts = new AtomicBoolean();
        // During a message, so that the client is left with an acknowledgement to send.
        ListeningReplica only = startLeader((lease, text) -> {
            if (cuts.getAndSet(false)) {
                routes.get(0).down();
            }
        });
        long first = only.lease().requireEpoch();

        cuts.set(true);
        publishUntil(() -> !cuts.get());
        advanceBeyond(first, only);
        healthy.awaitCronRun();
        only.lease().stepDown();
        advanceBeyond(first + 1, only);

        healAll();
        long before = handled();
        advanceUntil(() -> {
            publishOneMore();
            return handled() > before;
        });
        assertThat(only.received().messages()).allMatch(ListeningReplica.Handled::held);
        healthy.assertThatTheyWereLeftAlone();
    }

    @Test
    @Tag("full")
    void anIdleSourceIsLeftAlone() {
        ListeningReplica leader = startLeader(ListenerContract::finish);

        assertThatItIsLeftAlone(leader, this::awaitResponse);

        handleOneMore(leader);
    }

    @Test
    @Tag("full")
    void aLongMessageIsLeftAlone() {
        CompletableFuture<Void> proceed = new CompletableFuture<>();
        ListeningReplica leader = start((lease, text) -> proceed.join());
        try {
            publishUntil(() -> !leader.received().begun().isEmpty());

            assertThatItIsLeftAlone(leader, this::awaitResponse);
        } finally {
            proceed.complete(null);
        }
    }

    /** The leader gets these properties, so that its client gives up soon. */
    protected final void theStandbyTakesOverIfTheSourceGoesSilent(String... timeouts) {
        theStandbyTakesOverAfter(routes.get(0)::swallowReplies, timeouts);
    }

    private void theStandbyTakesOverAfter(Runnable fault, String... properties) {
        BystanderWork healthy = addBystanders();
        ListeningReplica leader = startLeader(ListenerContract::finish, properties);
        Replica.restingAfterAnOffer(leader.context());
        ListeningReplica standby = start(ListenerContract::finish);

        fault.run();
        advanceUntil(standby.lease()::isHeld);

        assertThat(hasFailed(leader)).isTrue();
        handleOneMore(standby);
        healthy.assertThatTheyWereLeftAlone();
    }

    private BystanderWork addBystanders() {
        bystanders = new BystanderWork();
        return bystanders;
    }

    private void advanceBeyond(long epoch, ListeningReplica replica) {
        advanceUntil(() ->
                replica.lease().current().filter(term -> term.epoch() > epoch).isPresent());
    }

    /** Lets four ttls pass, and runs the action after each step. */
    protected final void assertThatItIsLeftAlone(ListeningReplica leader, Runnable action) {
        long epoch = leader.lease().requireEpoch();
        for (int step = 0; step < 10; step++) {
            clock.advance(TTL.multipliedBy(2).dividedBy(5));
            action.run();
            Renewals.awaitSome(leader.lease());
        }
        assertThat(hasFailed(leader)).isFalse();
        assertThat(stoppedListeners(leader)).isZero();
        assertThat(leader.lease().requireEpoch()).isEqualTo(epoch);
    }

    /** Returns when it has handled a message. */
    protected final ListeningReplica startLeader(BiConsumer<LeaderLease, String> work, String... properties) {
        ListeningReplica leader = start(work, properties);
        handleOneMore(leader);
        return leader;
    }

    protected final ListeningReplica start(BiConsumer<LeaderLease, String> work, String... properties) {
        List<String> all =
                new ArrayList<>(connectingTo(routes.get(replicas.size()).port()));
        all.addAll(List.of("lease.start-attempts=3", "destination=" + destination()));
        // The steps of the clock must neither make a job hang nor cut a stop short.
        all.addAll(List.of("lease.stuck-after=10d", "lease.step-down-timeout=1d"));
        all.addAll(List.of(properties));
        ListeningReplica replica = ListeningReplica.start(
                technology,
                work,
                context -> {
                    clock.applyTo(context);
                    if (bystanders != null) {
                        bystanders.addTo(context);
                    }
                    context.registerBean(LeaseStore.class, () -> store);
                    context.registerBean(MeterRegistry.class, () -> new SimpleMeterRegistry());
                },
                all.toArray(String[]::new));
        replicas.add(replica);
        MeterRegistry meters = replica.context().getBean(MeterRegistry.class);
        replica.context().getBeanProvider(MeterBinder.class).forEach(binder -> binder.bindTo(meters));
        return replica;
    }

    protected final FaultProxy routeOfFirstInstance() {
        return routes.get(0);
    }

    protected String destination() {
        return getClass().getSimpleName() + "-" + destinations;
    }

    protected final void publishUntil(BooleanSupplier condition) {
        await().pollInterval(ListenerContract.PUBLISH_INTERVAL).until(() -> {
            publishOneMore();
            return condition.getAsBoolean();
        });
    }

    private void handleOneMore(ListeningReplica replica) {
        int before = replica.received().done().size();
        publishUntil(() -> replica.received().done().size() > before);
    }

    private void publishOneMore() {
        technology.publish(destination(), "message " + ++published);
    }

    /** The clock waits for the leader's renewal, so that no term expires. */
    protected final void advanceUntil(BooleanSupplier condition) {
        Duration step = TTL.dividedBy(12);
        await().pollInterval(Duration.ofMillis(200)).until(() -> {
            if (bystanders != null) {
                bystanders.assertThatTheyWereLeftAlone();
            }
            if (condition.getAsBoolean()) {
                return true;
            }
            if (leaders()
                    .allMatch(leader -> leader.lease().status().sinceConfirmed().compareTo(step) < 0)) {
                clock.advance(step);
            }
            return false;
        });
    }

    private Stream<ListeningReplica> leaders() {
        return replicas.stream().filter(replica -> replica.lease().isHeld());
    }

    private long handled() {
        return replicas.stream()
                .mapToLong(replica -> replica.received().done().size())
                .sum();
    }

    private void healAll() throws IOException {
        for (FaultProxy route : routes) {
            route.heal();
        }
    }

    private static boolean hasFailed(ListeningReplica replica) {
        return replica.listeners().startFailures() > 0;
    }

    private static double stoppedListeners(ListeningReplica replica) {
        return replica.context()
                .getBean(MeterRegistry.class)
                .get("lease.listeners.stopped")
                .gauge()
                .value();
    }
}
