package io.leasehold.spring.migration;

import static io.leasehold.spring.migration.Fleet.leaseOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaseStatus.Phase;
import io.leasehold.spring.LeaderLifecycle;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.EventListener;
import org.springframework.core.io.ClassPathResource;
import org.springframework.integration.channel.DirectChannel;
import org.springframework.integration.config.EnableIntegration;
import org.springframework.integration.endpoint.MessageProducerSupport;
import org.springframework.integration.jdbc.lock.DefaultLockRepository;
import org.springframework.integration.jdbc.lock.JdbcLockRegistry;
import org.springframework.integration.leader.DefaultCandidate;
import org.springframework.integration.leader.event.AbstractLeaderEvent;
import org.springframework.integration.leader.event.OnGrantedEvent;
import org.springframework.integration.leader.event.OnRevokedEvent;
import org.springframework.integration.support.leader.LockRegistryLeaderInitiator;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;
import org.springframework.messaging.support.GenericMessage;

/** One endpoint in the role {@code orders}. The old election uses a {@link JdbcLockRegistry}. */
@Tag("full")
class FromSpringIntegrationTest {
    private final Fleet fleet = new Fleet();
    private final CompletableFuture<Boolean> workMayEnd = new CompletableFuture<>();

    @BeforeEach
    void createTheLockTable() {
        new ResourceDatabasePopulator(new ClassPathResource("org/springframework/integration/jdbc/schema-h2.sql"))
                .execute(fleet.database());
    }

    @AfterEach
    void close() {
        workMayEnd.complete(true);
        fleet.close();
    }

    @Test
    void withoutTheFirstStepAnOldAndANewInstanceWorkAtOnce() {
        Instance old = awaitWork(start(Release.OLD));
        Instance leader = awaitWork(start(Release.FINAL));

        assertThat(List.of(old, leader)).allMatch(Instance::works);
    }

    @Test
    void aGatedInstanceLeadsOnlyAfterTheOldLeaderHasHadTimeToStop() {
        Instance old = awaitWork(start(Release.OLD));
        Instance gated = start(Release.GATED);
        assertThat(gated.resting()).isEqualTo(Duration.ofDays(365));

        old.context().close();
        await().until(() -> gated.resting().equals(Duration.ofSeconds(10)));
        assertThat(gated.events()).isEmpty();

        awaitWork(gated);
        await().untilAsserted(() -> assertThat(gated.events()).containsExactly(OnGrantedEvent.class));
    }

    @ParameterizedTest
    @CsvSource({"GATED, OLD", "GATED, GATED", "GATED, FINAL", "FINAL, GATED"})
    void theSuccessorWaitsForTheLeadersLastMessage(Release ofLeader, Release ofSuccessor) {
        Instance leader = awaitWork(start(ofLeader));
        Instance successor = start(ofSuccessor);
        var initiators = leader.context().getBeansOfType(LockRegistryLeaderInitiator.class);
        var phase = leader.context().getBean(PhaseProbe.class);
        var lease = leaseOf(leader.context());
        CompletableFuture<Void> message = beginMessage(leader);

        CompletableFuture<Void> closed = onNewThread(leader.context()::close);
        await().until(() -> !phase.isRunning() && lease.status().phase() == Phase.DRAINING);

        assertThat(initiators.values())
                .allMatch(initiator ->
                        initiator.isRunning() && initiator.getContext().isLeader());
        assertThat(successor.works()).isFalse();

        workMayEnd.complete(true);
        CompletableFuture.allOf(message, closed).join();
        awaitWork(successor);
    }

    @Test
    void theLockAloneDoesNotStartTheWork() {
        Instance leader = awaitWork(start(Release.FINAL));
        Instance gated = start(Release.GATED);

        fleet.advanceUntil(() -> gated.resting().isZero());

        assertThat(gated.events()).isEmpty();
        assertThat(List.of(leader, gated)).filteredOn(Instance::works).containsExactly(leader);
    }

    @Test
    void aGatedLeaderThatLosesTheLockStepsDown() {
        Instance gated = awaitWork(start(Release.GATED));

        fleet.jdbc().sql("update int_lock set client_id = 'another'").update();

        await().untilAsserted(
                        () -> assertThat(gated.events()).containsExactly(OnGrantedEvent.class, OnRevokedEvent.class));
        assertThat(gated.works()).isFalse();
        assertThat(gated.resting()).isEqualTo(Duration.ofDays(365));
    }

    @Test
    void oneInstanceWorksDuringBothStepsAndTheirRollback() {
        List<Instance> running = new ArrayList<>(List.of(awaitWork(start(Release.OLD)), start(Release.OLD)));
        for (Release next : List.of(Release.GATED, Release.FINAL, Release.GATED, Release.OLD)) {
            for (int replaced = 0; replaced < 2; replaced++) {
                running.add(start(next));
                assertThat(running).filteredOn(Instance::works).hasSize(1);

                running.remove(0).context().close();
                fleet.advanceUntil(() -> running.stream().anyMatch(Instance::works));
                assertThat(running).filteredOn(Instance::works).hasSize(1);
            }
        }
    }

    @Test
    void aRoleWithoutEndpointsIsRefused() {
        assertThatThrownBy(() -> fleet.start(context -> context.register(Flow.class), "lease.listeners=role:reports"))
                .rootCause()
                .hasMessageContaining("role:reports");
    }

    private Instance awaitWork(Instance instance) {
        fleet.advanceUntil(instance::works);
        return instance;
    }

    private CompletableFuture<Void> beginMessage(Instance instance) {
        var begun = new CompletableFuture<Boolean>();
        CompletableFuture<Void> handled = onNewThread(() -> instance.feed().emit(() -> {
            begun.complete(true);
            workMayEnd.join();
        }));
        CompletableFuture.anyOf(begun, handled).join();
        return handled;
    }

    private static CompletableFuture<Void> onNewThread(Runnable work) {
        return CompletableFuture.runAsync(work, task -> new Thread(task).start());
    }

    private Instance start(Release release) {
        Consumer<AnnotationConfigApplicationContext> beans = context -> {
            context.register(Flow.class, Events.class, PhaseProbe.class);
            switch (release) {
                case OLD -> context.register(Locks.class, OldElection.class);
                case GATED -> context.register(Locks.class, LockGate.class);
                case FINAL -> {}
            }
        };
        var context = release == Release.OLD
                ? fleet.startWithoutLeasehold(beans)
                : fleet.start(beans, "lease.listeners=role:orders");
        return new Instance(context, context.getBean(Feed.class), context.getBean(Events.class).published);
    }

    enum Release {
        OLD,
        GATED,
        FINAL
    }

    private record Instance(ConfigurableApplicationContext context, Feed feed, List<Class<?>> events) {
        boolean works() {
            return feed.isRunning();
        }

        Duration resting() {
            return leaseOf(context).status().resting();
        }
    }

    /** A source whose payload is the work of the message. */
    static class Feed extends MessageProducerSupport {
        void emit(Runnable work) {
            sendMessage(new GenericMessage<>(work));
        }
    }

    @EnableIntegration
    static class Flow {
        @Bean
        DirectChannel orders() {
            var channel = new DirectChannel();
            channel.subscribe(message -> ((Runnable) message.getPayload()).run());
            return channel;
        }

        @Bean
        Feed feed(DirectChannel orders) {
            var feed = new Feed();
            feed.setOutputChannel(orders);
            feed.setRole("orders");
            feed.setAutoStartup(false);
            return feed;
        }
    }

    static class Locks {
        @Bean
        DefaultLockRepository lockRepository(DataSource database) {
            return new DefaultLockRepository(database);
        }

        @Bean
        JdbcLockRegistry locks(DefaultLockRepository repository) {
            return new JdbcLockRegistry(repository, Duration.ofHours(1));
        }
    }

    static class OldElection {
        @Bean
        LockRegistryLeaderInitiator leaderInitiator(LockRegistry<?> locks) {
            return new LockRegistryLeaderInitiator(locks, new DefaultCandidate("old", "orders"));
        }
    }

    static class Events {
        final List<Class<?>> published = new CopyOnWriteArrayList<>();

        @EventListener
        void record(AbstractLeaderEvent event) {
            published.add(event.getClass());
        }
    }

    /** Stops when a shutdown reaches the phase of the lease. */
    static class PhaseProbe implements SmartLifecycle {
        private volatile boolean running;

        @Override
        public void start() {
            running = true;
        }

        @Override
        public void stop() {
            running = false;
        }

        @Override
        public boolean isRunning() {
            return running;
        }

        @Override
        public int getPhase() {
            return LeaderLifecycle.PHASE;
        }
    }
}
