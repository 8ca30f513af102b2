package io.leasehold.spring.internal.container;

import static io.leasehold.spring.LeaderOnly.OnStandby.SKIP;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.SurrenderReason;
import io.leasehold.TestClock;
import io.leasehold.internal.Workers;
import io.leasehold.internal.partition.PartitionWiring;
import io.leasehold.internal.term.Term;
import io.leasehold.internal.term.Terms;
import io.leasehold.memory.MemoryStores;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.LeaderStream;
import io.leasehold.spring.LeaderStream.Reading;
import io.leasehold.spring.LeadershipAcquired;
import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.ListenerSource;
import io.leasehold.spring.ListenersStatus;
import io.leasehold.spring.internal.work.CallLimit;
import io.leasehold.spring.support.FakeContainer;
import io.leasehold.spring.support.FakeStream;
import io.leasehold.spring.support.ManualScheduler;
import io.leasehold.spring.support.PartitionedApplication;
import io.leasehold.spring.support.Replica;
import io.leasehold.state.StateStore;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.ApplicationListener;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.support.TransactionTemplate;

/** Work that blocks is reported, and healthy long work isn't. The ttl is long, so that no term ends while the clock jumps. */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
@Tag("slow")
class HangingWorkTest {
    private static final Duration LIMIT = Duration.ofMinutes(1);
    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final String WARNING = "hasn't finished";

    enum Work {
        CALL("HangingWorkTest$Jobs.run hasn't"),
        MESSAGE("a message for queue hasn't"),
        EVENT("a message for feed hasn't");

        final String named;

        Work(String named) {
            this.named = named;
        }
    }

    private final TestClock clock = TestClock.stopped();
    private final MeterRegistry meters = new SimpleMeterRegistry();
    private final ListenerContainer queue = new ListenerContainer("queue", new FakeContainer("queue"));
    private final FakeStream feed = new FakeStream();
    private final CompletableFuture<Boolean> blocked = new CompletableFuture<>();
    private final CompletableFuture<Boolean> released = new CompletableFuture<>();
    private final List<Replica> replicas = new ArrayList<>();

    @AfterEach
    void close() {
        released.complete(true);
        replicas.forEach(Replica::close);
    }

    @ParameterizedTest
    @EnumSource
    void workThatBlocksIsReportedOnceWithItsStackAndKeepsTheLease(Work work, CapturedOutput log) {
        Replica replica = start(context -> {});
        CompletableFuture<Void> done = inBackground(() -> perform(work, replica, this::waitForTheServer));

        clock.advance(LIMIT.minus(SECOND));
        assertThat(gauge("lease.calls.oldest")).isEqualTo(59);
        assertThat(gauge("lease.calls.hanging")).isZero();

        awaitWarning(log);
        assertThat(gauge("lease.calls.hanging")).isEqualTo(1);
        assertThat(log).contains(work.named, "waitForTheServer", "socketTimeout", "lease.stuck-after");
        clock.advance(LIMIT);
        managed(replica).poll();
        assertThat(log.getAll()).containsOnlyOnce(WARNING + " or committed");
        assertThat(replica.lease().requireEpoch()).isEqualTo(1);

        released.complete(true);
        done.join();
        assertThat(gauge("lease.calls.oldest")).isZero();
        assertThat(gauge("lease.calls.hanging")).isZero();
        assertThat(log).contains("no longer hangs");
    }

    @ParameterizedTest
    @EnumSource
    void aSlowStopLogsTheRunningWorkOnce(Work work, CapturedOutput log) {
        Replica replica = start(context -> {});
        CompletableFuture<Void> done = inBackground(() -> perform(work, replica, this::waitForTheServer));
        replica.lease().stepDown();
        await().until(() -> replica.events().published().size() == 2);

        clock.advance(Duration.ofSeconds(4));
        managed(replica).poll();
        assertThat(log).doesNotContain("the stop is waiting");

        clock.advanceUntil(SECOND, () -> log.getAll().contains("the stop is waiting"));
        clock.advance(Duration.ofSeconds(10));
        managed(replica).poll();
        assertThat(log.getAll().lines().filter(line -> line.contains("the stop is waiting")))
                .singleElement()
                .asString()
                .contains(work.named.replace(" hasn't", ""), "other work of this lease waits too");
        released.complete(true);
        done.join();
    }

    @Test
    void aMessageWhoseFutureNeverCompletesIsReported(CapturedOutput log) {
        start(context -> {});
        CompletableFuture<Void> handled = new CompletableFuture<>();
        queue.enter();
        CompletableFuture<Void> counted = queue.awaitAsWell(handled);
        queue.leave();

        clock.advance(LIMIT);
        awaitWarning(log);
        assertThat(gauge("lease.calls.hanging")).isEqualTo(1);

        handled.complete(null);
        counted.join();
        assertThat(gauge("lease.calls.hanging")).isZero();
    }

    @Test
    void aListenerThatKeepsTheWorkFromStartingIsReported(CapturedOutput log) {
        replicas.add(Replica.start(MemoryStores.lease(), context -> {
            configure(context);
            context.addApplicationListener(ApplicationListener.forPayload(event -> {
                if (event instanceof LeadershipAcquired) {
                    waitForTheServer();
                }
            }));
        }));
        blocked.join();

        clock.advance(LIMIT);
        awaitWarning(log);

        assertThat(log).contains("a listener of LeadershipAcquired hasn't", "waitForTheServer");
    }

    @Test
    void longWorkThatCommitsAsItGoesDoesNotHang() {
        Replica replica = start(context -> context.registerBean(
                DataSourceTransactionManager.class,
                () -> new DataSourceTransactionManager(
                        new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID()))));
        TransactionTemplate transactions =
                new TransactionTemplate(replica.context().getBean(DataSourceTransactionManager.class));

        jobs(replica).run(() -> {
            for (int step = 0; step < 3; step++) {
                assertNoHangFor(LIMIT.minus(SECOND));
                replica.lease().state().commit("step", Integer.toString(step));
                assertNoHangFor(LIMIT.minus(SECOND));
                transactions.executeWithoutResult(status -> {});
            }
            assertThat(gauge("lease.calls.oldest")).isEqualTo(6 * 59);

            assertNoHangFor(LIMIT.minus(SECOND));
            transactions.executeWithoutResult(status -> status.setRollbackOnly());
            assertHangsAfter(SECOND);
        });
    }

    @Test
    void theCommitsOfATaskCountOnlyIfItIsPartOfTheWork() {
        Replica replica = start(context -> {});
        Runnable commit = () -> replica.lease().state().commit("step", "done");
        Consumer<Runnable> asPart =
                task -> CompletableFuture.runAsync(ListenerContainer.partOfWork(task), Workers.SHARED)
                        .join();

        jobs(replica).run(() -> {
            assertNoHangFor(LIMIT.minus(SECOND));
            asPart.accept(commit);
            assertNoHangFor(LIMIT.minus(SECOND));
            asPart.accept(() -> jobs(replica).run(() -> asPart.accept(commit)));
            assertNoHangFor(LIMIT.minus(SECOND));
            CompletableFuture.runAsync(commit, Workers.SHARED).join();
            assertHangsAfter(SECOND);
        });
    }

    @ParameterizedTest
    @EnumSource
    void aStopThatAStoreForcesIsRenewedUntilTheWorkHangs(Work work) {
        Replica replica = start(context -> {});
        Term term = Terms.of(replica.lease().current().orElseThrow());

        perform(work, replica, () -> {
            term.drain(SurrenderReason.COMMIT_UNKNOWN);
            clock.advance(LIMIT.minus(SECOND));
            assertThat(term.drainLimitPassed()).isFalse();

            await().until(() -> replica.events().published().size() == 2);
            clock.advance(SECOND);
            await().until(term::drainLimitPassed);
        });
    }

    @Test
    void aMethodsOwnLimitAlsoCoversTheMessageThatCallsIt() {
        Replica replica = start(context -> {});

        perform(Work.MESSAGE, replica, () -> {
            jobs(replica).runLong(() -> assertNoHangFor(Duration.ofMinutes(119)));
            assertNoHangFor(LIMIT.minus(SECOND));
            assertHangsAfter(SECOND);
        });
        jobs(replica).runLong(() -> assertHangsAfter(Duration.ofHours(2)));
    }

    @Test
    void thePropertySetsTheLimit() {
        Replica replica =
                start(context -> TestPropertyValues.of("lease.stuck-after=10m").applyTo(context));

        jobs(replica).run(() -> {
            assertNoHangFor(Duration.ofMinutes(9));
            assertHangsAfter(LIMIT);
        });
    }

    @Test
    void aJobThatHasTakenLongBeforeIsNotReportedEachNight() {
        ManualScheduler scheduler = new ManualScheduler(clock, ZoneOffset.UTC);
        Nightly nightly = new Nightly();
        start(context -> {
            context.registerBean(Scheduling.class);
            context.registerBean("taskScheduler", ManualScheduler.class, () -> scheduler);
            context.registerBean(Nightly.class, () -> nightly);
        });
        List<Double> hanging = new ArrayList<>();

        for (int minutes : List.of(40, 45, 91)) {
            nightly.body = () -> {
                clock.advance(Duration.ofMinutes(minutes));
                hanging.add(gauge("lease.calls.hanging"));
            };
            clock.advance(Duration.ofDays(1));
            scheduler.runDue();
        }

        assertThat(hanging).containsExactly(1.0, 0.0, 1.0);
    }

    @Test
    void oneSlowRunIsForgottenAfterTwoDays() {
        CallLimit limit = new CallLimit(null);
        Instant incident = Instant.parse("2030-06-01T00:00:00Z");
        limit.learn(incident, incident.plus(Duration.ofHours(1)));

        limit.learn(incident.plus(Duration.ofDays(2)), incident.plus(Duration.ofDays(2)));
        assertThat(limit.insteadOf(LIMIT)).isEqualTo(Duration.ofHours(2));
        limit.learn(incident.plus(Duration.ofDays(3)), incident.plus(Duration.ofDays(3)));
        assertThat(limit.insteadOf(LIMIT)).isNull();
    }

    @Test
    void anActionOnAPartitionIsReportedOnceWithItsStack(CapturedOutput log) {
        try (PartitionedApplication application = PartitionedApplication.start(
                PartitionedApplication.newDatabase(), new PartitionedApplication.Work(), "lease.stuck-after=1h")) {
            application.awaitHeld(2);
            await().until(() -> PartitionWiring.of(application.partitions())
                    .calls()
                    .oldest()
                    .isZero());
            application.context().getBeansOfType(MeterBinder.class).values().forEach(each -> each.bindTo(meters));
            Partitions partitions = application.partitions();
            CompletableFuture<Void> done =
                    inBackground(() -> partitions.forEach("work", partition -> waitForTheServer()));
            assertThat(gauge("lease.calls.hanging")).isZero();

            partitions.reportStuckAfter(Duration.ofMillis(1));
            await().until(() -> log.getAll().contains("waitForTheServer"));

            assertThat(gauge("lease.calls.hanging")).isEqualTo(1);
            assertThat(gauge("lease.calls.oldest")).isPositive();
            released.complete(true);
            done.join();
        }
    }

    @Test
    void aLimitWithoutAUnitFailsTheStart() {
        assertThatThrownBy(() -> start(
                        context -> TestPropertyValues.of("lease.stuck-after=60").applyTo(context)))
                .hasStackTraceContaining("lease.stuck-after, set to '60'");
    }

    @Test
    void anAnnotationWithAWrongOrUselessLimitIsRefused() {
        assertThatThrownBy(() -> start(context -> context.registerBean(WithoutUnit.class)))
                .hasStackTraceContaining("'90' isn't a duration from 1s to 366d")
                .hasStackTraceContaining("WithoutUnit.run");
        assertThatThrownBy(() -> start(context -> context.registerBean(LimitedStream.class)))
                .hasStackTraceContaining("@LeaderOnly(stuckAfter = \"1h\") on")
                .hasStackTraceContaining("it doesn't apply to listeners, streams");
    }

    private Replica start(Consumer<GenericApplicationContext> customizer) {
        Replica replica = Replica.start(MemoryStores.lease(), customizer.andThen(this::configure));
        replicas.add(replica);
        await().until(() -> replica.listeners().stage() == ListenersStatus.Stage.STARTED);
        replica.context().getBeansOfType(MeterBinder.class).values().forEach(each -> each.bindTo(meters));
        return replica;
    }

    private void configure(GenericApplicationContext context) {
        clock.applyTo(context);
        TestPropertyValues.of("lease.ttl=30d", "lease.renew-interval=1d").applyTo(context);
        context.registerBean(StateStore.class, MemoryStores::state);
        context.registerBean(ListenerSource.class, () -> () -> Stream.of(queue));
        context.registerBean("feed", LeaderStream.class, () -> feed);
        context.registerBean(Jobs.class);
    }

    private void perform(Work work, Replica replica, Runnable body) {
        switch (work) {
            case CALL -> jobs(replica).run(body);
            case EVENT -> feed.reading(0).handle("1", body);
            case MESSAGE -> {
                queue.enter();
                try {
                    body.run();
                } finally {
                    queue.leave();
                }
            }
        }
    }

    private CompletableFuture<Void> inBackground(Runnable work) {
        CompletableFuture<Void> done = CompletableFuture.runAsync(work, Workers.SHARED);
        await().until(blocked::isDone);
        return done;
    }

    private void waitForTheServer() {
        blocked.complete(true);
        released.join();
    }

    private void awaitWarning(CapturedOutput log) {
        clock.advanceUntil(SECOND, () -> log.getAll().contains("lease.stuck-after"));
    }

    private void assertNoHangFor(Duration time) {
        clock.advance(time);
        assertThat(gauge("lease.calls.hanging")).isZero();
    }

    private void assertHangsAfter(Duration time) {
        clock.advance(time);
        assertThat(gauge("lease.calls.hanging")).isEqualTo(1);
    }

    private double gauge(String name) {
        return meters.get(name).gauge().value();
    }

    private static ManagedLease managed(Replica replica) {
        return ManagedLease.ACCESSOR.get(replica.context().getBean(LeaderLifecycle.class));
    }

    private static Jobs jobs(Replica replica) {
        return replica.context().getBean(Jobs.class);
    }

    static class Jobs {
        @LeaderOnly(onStandby = SKIP)
        public void run(Runnable body) {
            body.run();
        }

        @LeaderOnly(stuckAfter = "${import.limit:2h}", onStandby = SKIP)
        public void runLong(Runnable body) {
            body.run();
        }
    }

    @EnableScheduling
    static class Scheduling {}

    static class Nightly {
        volatile Runnable body = () -> {};

        @LeaderOnly
        @Scheduled(fixedDelayString = "1d", initialDelayString = "1d")
        public void run() {
            body.run();
        }
    }

    static class WithoutUnit {
        @LeaderOnly(stuckAfter = "90", onStandby = SKIP)
        public void run() {}
    }

    @LeaderOnly(stuckAfter = "1h")
    static class LimitedStream implements LeaderStream {
        @Override
        public void read(Reading reading) {}
    }
}
