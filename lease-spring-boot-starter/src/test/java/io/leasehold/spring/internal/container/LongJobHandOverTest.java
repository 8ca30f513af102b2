package io.leasehold.spring.internal.container;

import static io.leasehold.spring.LeaderOnly.OnStandby.SKIP;
import static io.leasehold.spring.LeaderOnly.OnStandby.THROW;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;
import static org.mockito.AdditionalAnswers.delegatesTo;
import static org.mockito.Mockito.mock;

import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.LeaseStatus.Phase;
import io.leasehold.NotHolderException;
import io.leasehold.SurrenderReason;
import io.leasehold.TestClock;
import io.leasehold.internal.Workers;
import io.leasehold.internal.term.Terms;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.JobRun;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.LeaderStream;
import io.leasehold.spring.LeadershipLost;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.pubsub.PubSubListenerContainer;
import io.leasehold.spring.support.FakeContainer;
import io.leasehold.spring.support.FakeStream;
import io.leasehold.spring.support.Hold;
import io.leasehold.spring.support.MockPubSub;
import io.leasehold.spring.support.Replica;
import io.leasehold.spring.support.SetupOutcome;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.context.LifecycleAutoConfiguration;
import org.springframework.boot.autoconfigure.task.TaskSchedulingAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.Lifecycle;
import org.springframework.context.SmartLifecycle;
import org.springframework.integration.config.EnableIntegration;
import org.springframework.integration.dsl.IntegrationFlow;
import org.springframework.integration.dsl.Pollers;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/** The first stage of a hand-over, with Spring Boot's real schedulers. The test moves the lease's clock. */
@NullMarked
@Tag("slow")
class LongJobHandOverTest {
    private static final Duration RENEW = Duration.ofSeconds(5);

    private final TestClock clock = TestClock.stopped();
    private final Hold hold = new Hold(1);
    private final AtomicInteger longRuns = new AtomicInteger();
    private final AtomicInteger quickRuns = new AtomicInteger();
    private final AtomicInteger polls = new AtomicInteger();
    private final FakeContainer listener = new FakeContainer("listener");
    private final FakeStream stream = new FakeStream();
    private final MockPubSub pubSub = new MockPubSub();
    private final Replica.Events events = new Replica.Events();

    @TempDir
    Path directory;

    enum HandOver {
        CLOSE,
        STOP,
        STEP_DOWN,
        OPERATOR;

        CompletableFuture<Void> begin(ConfigurableApplicationContext context, LeaderLease lease) {
            Lease term = lease.current().orElseThrow();
            Runnable action = switch (this) {
                case CLOSE -> context::close;
                case STOP -> context::stop;
                case STEP_DOWN -> lease::stepDown;
                case OPERATOR -> () -> lease.stepDown(term.epoch(), Duration.ofHours(1));
            };
            CompletableFuture<Void> returned = CompletableFuture.runAsync(action, Workers.SHARED);
            await().until(Terms.of(term)::isHandingOver);
            return returned;
        }
    }

    @EnableIntegration
    static class Integration {}

    @EnableScheduling
    static class Jobs {
        private final Runnable work;

        Jobs(Runnable work) {
            this.work = work;
        }

        @LeaderOnly(longRunning = true, onStandby = THROW)
        @Scheduled(cron = "0 0 0 29 2 *")
        public void report() {
            work.run();
        }

        @LeaderOnly(longRunning = true, onStandby = SKIP)
        @Scheduled(cron = "0 0 0 29 2 *")
        public void export() {
            work.run();
        }

        @LeaderOnly
        @Scheduled(cron = "0 0 0 29 2 *")
        public void rare() {}

        @LeaderOnly(onStandby = THROW)
        public void call(Runnable action) {
            action.run();
        }
    }

    static class Frequent {
        private final Runnable quickWork;
        private final Runnable work;

        Frequent(Runnable work, Runnable quickWork) {
            this.work = work;
            this.quickWork = quickWork;
        }

        @LeaderOnly(longRunning = true)
        @Scheduled(fixedDelay = 10)
        public void slow() {
            work.run();
        }

        @LeaderOnly
        @Scheduled(fixedDelay = 10)
        public void quick() {
            quickWork.run();
        }
    }

    private void work() {
        longRuns.incrementAndGet();
        hold.passInterruptibly();
    }

    private ApplicationContextRunner application() {
        return new ApplicationContextRunner()
                .withConfiguration(StarterAutoConfigurations.all())
                .withConfiguration(
                        AutoConfigurations.of(LifecycleAutoConfiguration.class, TaskSchedulingAutoConfiguration.class))
                .withInitializer(clock::applyTo)
                .withPropertyValues(
                        "lease.name=orders",
                        "lease.file.path=" + directory,
                        "lease.step-down-timeout=1m",
                        "spring.lifecycle.timeout-per-shutdown-phase=1h")
                .withBean(Replica.Events.class, () -> events)
                .withBean("jobs", Jobs.class, () -> new Jobs(this::work));
    }

    private void leading(ApplicationContextRunner runner, Consumer<ConfigurableApplicationContext> steps) {
        runner.run(context -> {
            try (hold) {
                await().until(() -> context.getBeanProvider(LeaderLifecycle.class).stream()
                        .allMatch(each -> each.listeners().stage() == Stage.STARTED));
                steps.accept(context.getSourceApplicationContext());
            }
        });
    }

    /** Code calls the long job. */
    private CompletableFuture<Void> callReport(ConfigurableApplicationContext context) {
        CompletableFuture<Void> run = CompletableFuture.runAsync(context.getBean(Jobs.class)::report, Workers.SHARED);
        hold.awaitBlocked();
        return run;
    }

    private static LeaderLease lease(ConfigurableApplicationContext context, String name) {
        return context.getBean("leasehold." + name + ".leaderLease", LeaderLease.class);
    }

    private List<SurrenderReason> losses() {
        return events.published().stream()
                .flatMap(event -> event instanceof LeadershipLost lost ? Stream.of(lost.reason()) : Stream.empty())
                .toList();
    }

    private static void awaitMore(AtomicInteger count) {
        int before = count.get();
        await().until(() -> count.get() > before + 3);
    }

    private void renewFor(Duration time, LeaderLease lease) {
        for (long i = 0; i < time.dividedBy(RENEW); i++) {
            clock.advance(RENEW);
            await().until(() ->
                    lease.isHeld() && lease.status().sinceConfirmed().isZero());
        }
    }

    @ParameterizedTest
    @CsvSource({"CLOSE, false", "STOP, false", "STEP_DOWN, false", "OPERATOR, false", "CLOSE, true", "STOP, true"})
    void allOtherWorkGoesOnUntilTheLongJobHasEnded(HandOver handOver, boolean virtualThreads) {
        ApplicationContextRunner runner = application()
                .withPropertyValues("lease.listeners=listener,flow", "spring.threads.virtual.enabled=" + virtualThreads)
                .withBean("listener", FakeContainer.class, () -> listener)
                .withBean(FakeStream.class, () -> stream)
                .withBean(
                        PubSubListenerContainer.class,
                        () -> new PubSubListenerContainer(pubSub.template, "orders", String.class, _ -> {}))
                .withBean(Integration.class)
                .withBean(
                        "flow",
                        IntegrationFlow.class,
                        () -> IntegrationFlow.fromSupplier(
                                        () -> "order", adapter -> adapter.poller(Pollers.fixedDelay(10)))
                                .handle(_ -> polls.incrementAndGet())
                                .get())
                .withBean(Frequent.class, () -> new Frequent(this::work, quickRuns::incrementAndGet));
        leading(runner, context -> {
            LeaderLease lease = context.getBean(LeaderLease.class);
            Lease term = lease.current().orElseThrow();
            hold.awaitBlocked();

            CompletableFuture<Void> returned = handOver.begin(context, lease);

            renewFor(Duration.ofSeconds(40), lease);
            awaitMore(quickRuns);
            awaitMore(polls);
            stream.reading(0).handle("17", () -> {});
            assertThat(pubSub.deliver("orders", "tea")).isEqualTo("ack");
            assertThat(listener.calls()).containsExactly("start");
            assertThat(term.isSurrendering()).isFalse();
            assertThat(losses()).isEmpty();

            hold.open();
            returned.join();
            await().until(() -> !term.isHeld());
            assertThat(listener.isRunning()).isFalse();
            assertThat(longRuns).hasValue(1);
            assertThat(losses()).hasSize(1).isSubsetOf(SurrenderReason.CLOSED, SurrenderReason.STEPPED_DOWN);
        });
    }

    @ParameterizedTest
    @EnumSource
    void withoutALongRunTheOtherWorkStopsAtOnce(HandOver handOver) {
        leading(application(), context -> {
            Jobs jobs = context.getBean(Jobs.class);
            Workers.SHARED.execute(() -> jobs.call(hold::pass));
            hold.awaitBlocked();

            CompletableFuture<Void> returned = handOver.begin(context, context.getBean(LeaderLease.class));

            await().until(() -> !losses().isEmpty());
            hold.open();
            returned.join();
        });
    }

    @Test
    void aContextThatHasStoppedForALongJobLeadsAgainAfterItsStart() {
        ApplicationContextRunner runner = application()
                .withPropertyValues("lease.listeners=listener")
                .withBean("listener", FakeContainer.class, () -> listener);
        leading(runner, context -> {
            CompletableFuture<Void> run = callReport(context);
            CompletableFuture<Void> stopped = HandOver.STOP.begin(context, context.getBean(LeaderLease.class));
            hold.open();
            CompletableFuture.allOf(run, stopped).join();

            context.start();

            clock.advanceUntil(RENEW, listener::isRunning);
            context.getBean(Jobs.class).report();
            assertThat(longRuns).hasValue(2);
        });
    }

    static class Feed implements Lifecycle {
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
    }

    static class FeedReader extends Feed implements SmartLifecycle {
        @Override
        public boolean isAutoStartup() {
            return false;
        }
    }

    @Test
    void aRestartStartsNothingThatTheLeadersWorkDependsOn() {
        ApplicationContextRunner runner = application()
                .withBean("feed", Feed.class)
                .withBean("reader", FeedReader.class, FeedReader::new, definition -> definition.setDependsOn("feed"));
        leading(runner, context -> {
            context.restart();

            assertThat(context.getBean("feed", Feed.class).isRunning()).isFalse();
        });
    }

    @Test
    void onlyTheLeadersOwnWorkCanBeginAnotherLongRun() {
        leading(application(), context -> {
            Jobs jobs = context.getBean(Jobs.class);
            LeaderLifecycle leader = context.getBean(LeaderLifecycle.class);
            CompletableFuture<Void> run = callReport(context);
            leader.lease().stepDown();

            assertThatExceptionOfType(NotHolderException.class).isThrownBy(jobs::report);
            assertThatExceptionOfType(NotHolderException.class).isThrownBy(() -> leader.runJob("jobs.export"));
            assertThat(longRuns).hasValue(1);

            jobs.call(jobs::export);
            jobs.call(() ->
                    CompletableFuture.runAsync(jobs::export, Workers.SHARED).join());
            // The running long job may have passed this call to another thread.
            jobs.export();
            assertThat(longRuns).hasValue(4);
            assertThat(leader.runJob("jobs.rare").outcome()).isEqualTo(JobRun.Outcome.STARTED);
            assertThat(losses()).isEmpty();

            hold.open();
            run.join();
            await().until(() -> !leader.lease().isHeld());
        });
    }

    @Test
    void theOtherWorkKeepsADrainTimeoutAndTheTotalWaitDoesNotGrow() {
        leading(application(), context -> {
            LeaderLease lease = context.getBean(LeaderLease.class);
            CompletableFuture<Void> unused = callReport(context);
            lease.stepDown();

            renewFor(Duration.ofSeconds(45), lease);
            assertThat(lease.status().phase()).isEqualTo(Phase.HOLDING);
            renewFor(RENEW, lease);
            await().until(() -> !losses().isEmpty());
            renewFor(RENEW, lease);

            clock.advance(RENEW.plusSeconds(1));
            assertThat(Terms.of(lease.current().orElseThrow()).drainLimitPassed())
                    .isTrue();
        });
    }

    /** Spring's timeout is in real time. A second wait in the lease's phase would take an hour. */
    @Test
    void theWaitForALongJobCountsTowardsSpringsTimeout() {
        leading(application(), context -> {
            LeaderLifecycle leader = context.getBean(LeaderLifecycle.class);
            CompletableFuture<Void> run = callReport(context);
            ManagedLease.ACCESSOR.get(leader).setStopDelay(Duration.ofHours(1));
            AtomicBoolean stopped = new AtomicBoolean();

            leader.stop(() -> stopped.set(true));

            await().untilTrue(stopped);
            assertThat(run).isNotDone();
        });
    }

    @Test
    void anOperatorCanShortenTheWait() {
        leading(application(), context -> {
            LeaderLease lease = context.getBean(LeaderLease.class);
            CompletableFuture<Void> unused = callReport(context);
            lease.stepDown();

            lease.stepDown(lease.requireEpoch(), Duration.ZERO);

            assertThat(lease.status().phase()).isEqualTo(Phase.DRAINING);
        });
    }

    @Test
    void workThatStepsDownByItselfIsNotAwaited() {
        leading(application(), context -> {
            LeaderLease lease = context.getBean(LeaderLease.class);
            CompletableFuture<Void> unused = callReport(context);

            context.getBean(Jobs.class).call(lease::stepDown);

            assertThat(lease.status().phase()).isEqualTo(Phase.DRAINING);
        });
    }

    @Test
    void failingRenewalsStopTheOtherWorkAsUsual() {
        AtomicBoolean fails = new AtomicBoolean();
        LeaseStore healthy = MemoryStores.lease();
        LeaseStore store = mock(LeaseStore.class, call -> {
            if (fails.get()
                    && List.of("read", "prepare", "replace")
                            .contains(call.getMethod().getName())) {
                throw new LeaseStoreException("Connection refused");
            }
            return delegatesTo(healthy).answer(call);
        });
        ApplicationContextRunner runner = application()
                .withPropertyValues("lease.listeners=listener", "lease.state.store=none")
                .withBean(LeaseStore.class, () -> store)
                .withBean("listener", FakeContainer.class, () -> listener);
        leading(runner, context -> {
            LeaderLease lease = context.getBean(LeaderLease.class);
            CompletableFuture<Void> unused = callReport(context);
            CompletableFuture<Void> closed = HandOver.CLOSE.begin(context, lease);
            fails.set(true);

            clock.advance(Duration.ofSeconds(21));

            await().until(() -> !listener.isRunning() && !losses().isEmpty());
            assertThat(losses()).containsExactly(SurrenderReason.UNCONFIRMED);
            assertThat(lease.isHeld()).isTrue();
            clock.advance(Duration.ofSeconds(9));
            assertThat(lease.isHeld()).isFalse();
            hold.open();
            closed.join();
        });
    }

    @Test
    void aLeaseWithoutALongRunIsHandedOverAtOnce() {
        leading(application().withPropertyValues("lease.leases.orders=", "lease.leases.invoices="), context -> {
            LeaderLease orders = lease(context, "orders");
            LeaderLease invoices = lease(context, "invoices");
            CompletableFuture<Void> run = callReport(context);

            CompletableFuture<Void> closed = HandOver.CLOSE.begin(context, orders);

            await().until(() -> invoices.status().phase() == Phase.CLOSED);
            assertThat(orders.status().phase()).isEqualTo(Phase.HOLDING);
            hold.open();
            CompletableFuture.allOf(run, closed).join();
        });
    }

    @Test
    void workThatNamesNoLeaseBelongsToTheOneOfLeaseName() {
        ApplicationContextRunner runner = application()
                .withPropertyValues("lease.leases.invoices=", "lease.leases.orders=")
                .withBean("feed", FakeStream.class, () -> stream)
                .withBean(
                        "messages",
                        PubSubListenerContainer.class,
                        () -> new PubSubListenerContainer(pubSub.template, "orders", String.class, _ -> {}));
        leading(runner, context -> {
            LeaderLifecycle orders = context.getBean("leasehold.orders.leaderLifecycle", LeaderLifecycle.class);

            await().untilAsserted(() -> assertThat(orders.listeners().running()).contains("feed", "messages"));
            assertThat(orders.jobs()).hasSize(3);
        });
    }

    @Qualifier("invoces")
    static class MisspelledStream implements LeaderStream {
        @Override
        public void read(Reading reading) {}
    }

    @Test
    void aStreamWithAnUnknownQualifierDoesNotFallToThatLease() {
        ApplicationContextRunner runner = application()
                .withPropertyValues("lease.leases.invoices=", "lease.leases.orders=")
                .withBean(MisspelledStream.class);

        assertThat(SetupOutcome.problemsOf(runner)).singleElement().asString().contains("names no single lease");
    }

    @Test
    void aLongJobCountsAsHangingOnlyAfterTheStepDownTimeout() {
        leading(application().withPropertyValues("lease.stuck-after=10s"), context -> {
            LeaderLifecycle leader = context.getBean(LeaderLifecycle.class);
            var jobs = ManagedLease.ACCESSOR.get(leader).work().jobs();
            leader.runJob("jobs.report");
            hold.awaitBlocked();

            renewFor(Duration.ofSeconds(55), leader.lease());
            assertThat(jobs.detailsOf("jobs.report").stuck()).isFalse();
            renewFor(Duration.ofSeconds(10), leader.lease());
            assertThat(jobs.detailsOf("jobs.report").stuck()).isTrue();
        });
    }
}
