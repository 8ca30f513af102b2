package io.leasehold.spring.internal.container;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.mockito.Mockito.mock;

import io.leasehold.internal.Workers;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.LeaderStream;
import io.leasehold.spring.LeadershipLost;
import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.ListenerSource;
import io.leasehold.spring.support.FakeContainer;
import io.leasehold.spring.support.FakeStream;
import io.leasehold.spring.support.Hold;
import io.leasehold.spring.support.Poller;
import io.leasehold.spring.support.SteppedLeader;
import io.leasehold.spring.support.SteppedLeader.Stop;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.Lifecycle;
import org.springframework.context.PayloadApplicationEvent;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/** A lifecycle bean in {@code lease.listeners} has no guard. The test thread plays its callback. */
@NullMarked
@Tag("slow")
@ExtendWith(OutputCaptureExtension.class)
class OwnClientTest {
    private static final String WHILE_RUNNING = "was skipped while the listeners [orders] were still running";
    private static final String MAY_BE_EXPECTED = "is expected if every instance makes the call";

    private final List<String> stored = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Runnable> endOfStop = new CompletableFuture<>();
    private final FakeContainer client = new FakeContainer("orders").onStop(endOfStop::complete);

    static class Service {
        @LeaderOnly
        public void call(Runnable work) {
            work.run();
        }

        @LeaderOnly
        public void refresh() {}
    }

    @EnableScheduling
    static class Job {
        @LeaderOnly
        @Scheduled(cron = "0 0 0 1 1 *")
        public void run() {}
    }

    static class ClientOfService extends Poller {
        private final Service service;

        ClientOfService(Service service) {
            this.service = service;
        }

        public void onMessage(Runnable order) {
            service.call(order);
        }
    }

    static class ClientWithReference extends Poller {
        final List<Consumer<Runnable>> callbacks = new CopyOnWriteArrayList<>();
        private final Service service;

        ClientWithReference(Service service) {
            this.service = service;
        }

        @Override
        public void start() {
            callbacks.add(service::call);
        }
    }

    /** Its timer and its stop acknowledge nothing. */
    static class Timer extends Poller {
        private final Service service;

        Timer(Service service) {
            this.service = service;
        }

        public void onTick() {
            service.refresh();
        }

        @Override
        public void stop() {
            flush();
            super.stop();
        }

        private void flush() {
            service.call(() -> {});
        }
    }

    static class ClientOfJob extends Poller {
        private final Job job;

        ClientOfJob(Job job) {
            this.job = job;
        }

        public void onMessage() {
            job.run();
        }
    }

    static class StreamOfService implements LeaderStream {
        StreamOfService(Service unused) {}

        @Override
        public void read(Reading reading) throws Exception {
            new FakeStream().read(reading);
        }
    }

    private static SteppedLeader lead(Consumer<GenericApplicationContext> beans) {
        return new SteppedLeader(beans.andThen(context -> context.registerBean(Service.class)));
    }

    private SteppedLeader leadClient() {
        return lead(context -> context.registerBean("orders", FakeContainer.class, () -> client));
    }

    private void store(Service service, String order) {
        service.call(() -> stored.add(order));
    }

    @ParameterizedTest
    @EnumSource
    void aCallIsAdmittedUntilTheClientHasStopped(Stop stop, CapturedOutput log) {
        try (SteppedLeader leader = leadClient()) {
            Service service = leader.bean(Service.class);
            leader.begin(stop);
            leader.assertWaitsFor(SteppedLeader.DRAIN_TIMEOUT.multipliedBy(2));

            store(service, "last");

            endOfStop.join().run();
            leader.awaitStopped();
            assertThat(stored).containsExactly("last");
            assertThat(log).doesNotContain("was skipped");
        }
    }

    @Test
    void theReleaseWaitsForAnAdmittedCallButAdmitsNoFurtherOnes(CapturedOutput log) {
        try (SteppedLeader leader = leadClient();
                Hold hold = new Hold(1)) {
            Service service = leader.bean(Service.class);
            leader.begin(Stop.STEP_DOWN);
            CompletableFuture<Void> call = CompletableFuture.runAsync(() -> service.call(hold::pass), Workers.SHARED);
            hold.awaitBlocked();
            endOfStop.join().run();

            store(service, "late");

            leader.assertWaitsFor(Duration.ofMinutes(1));
            hold.open();
            call.join();
            leader.awaitStopped();
            assertThat(stored).isEmpty();
            assertThat(log).contains(MAY_BE_EXPECTED).doesNotContain(WHILE_RUNNING);
        }
    }

    @Test
    void aStopThatHoldsTheClientsLockCanWaitForItsCallback() {
        try (Hold stopping = new Hold(1);
                SteppedLeader leader = lead(context -> context.registerBean("orders", Poller.class, () -> new Poller() {
                    @Override
                    public synchronized boolean isRunning() {
                        return super.isRunning();
                    }

                    @Override
                    public synchronized void stop() {
                        stopping.pass();
                        super.stop();
                    }
                }))) {
            Service service = leader.bean(Service.class);
            leader.bean(LeaderLifecycle.class).lease().rest(Duration.ofDays(1));
            stopping.awaitBlocked();

            CompletableFuture<Void> callback = CompletableFuture.runAsync(() -> store(service, "last"), Workers.SHARED);

            await().until(callback::isDone);
            stopping.open();
            leader.awaitStopped();
            assertThat(stored).containsExactly("last");
        }
    }

    @Test
    void aStopThatThrowsDoesNotAdmitCallsForEver() {
        client.onStop(callback -> {
            throw new IllegalStateException("The connection is already closed");
        });
        try (Hold hold = new Hold(1);
                SteppedLeader leader = lead(context -> {
                    context.registerBean("orders", FakeContainer.class, () -> client);
                    context.addApplicationListener(event -> {
                        if (event instanceof PayloadApplicationEvent<?> wrapper
                                && wrapper.getPayload() instanceof LeadershipLost) {
                            hold.pass();
                        }
                    });
                })) {
            Service service = leader.bean(Service.class);
            leader.begin(Stop.STEP_DOWN);

            await().untilAsserted(() -> {
                stored.clear();
                store(service, "late");
                assertThat(stored).isEmpty();
            });
            hold.open();
        }
    }

    @Test
    void inAnOutageACallIsSkippedWithAWarningThatNamesTheClient(CapturedOutput log) {
        try (SteppedLeader leader = leadClient()) {
            leader.loseStore();
            assertThat(leader.bean(LeaderLifecycle.class).lease().isHeld()).isTrue();

            store(leader.bean(Service.class), "first");
            store(leader.bean(Service.class), "second");

            endOfStop.join().run();
            assertThat(stored).isEmpty();
            assertThat(log).containsOnlyOnce(WHILE_RUNNING).doesNotContain(MAY_BE_EXPECTED);
        }
    }

    /** An exception would cancel the task of a {@code ScheduledExecutorService}, or abort a {@code stop()} that flushes. */
    @Test
    void afterAFreezeACallIsSkippedAndDoesNotThrow(CapturedOutput log) {
        try (SteppedLeader leader = leadClient()) {
            leader.clock().advance(Duration.ofHours(2));

            store(leader.bean(Service.class), "late");

            endOfStop.join().run();
            assertThat(stored).isEmpty();
            assertThat(log).contains(WHILE_RUNNING);
        }
    }

    @Test
    void aContainerWithAGuardAdmitsNoUnknownCalls(CapturedOutput log) {
        ListenerContainer container = new ListenerContainer("orders", client);
        try (SteppedLeader leader =
                lead(context -> context.registerBean(ListenerSource.class, () -> () -> Stream.of(container)))) {
            container.enter();
            container.leave();
            leader.begin(Stop.STEP_DOWN);

            store(leader.bean(Service.class), "request");

            endOfStop.join().run();
            assertThat(stored).isEmpty();
            assertThat(log).contains(MAY_BE_EXPECTED).doesNotContain(WHILE_RUNNING);
        }
    }

    @ParameterizedTest
    @ValueSource(classes = {ClientOfService.class, ClientWithReference.class})
    void aClientThatPassesItsMessagesToASkippableMethodIsRefused(Class<?> type) {
        assertThatThrownBy(() -> lead(context -> context.registerBean("orders", type)))
                .hasStackTraceContaining("The client 'orders' follows the lease without enter()")
                .hasStackTraceContaining("OwnClientTest.Service.call")
                .hasStackTraceContaining("enter() and leave()");
    }

    @Test
    void otherClientsAndTheSafeFormsStart(CapturedOutput log) {
        lead(context -> context.registerBean("orders", Timer.class)).close();
        lead(context -> context.registerBean("orders", Poller.class)).close();
        lead(context -> {
                    context.registerBean(Job.class);
                    context.registerBean("orders", ClientOfJob.class);
                })
                .close();
        lead(context -> context.registerBean("orders", StreamOfService.class)).close();
        lead(context -> {
                    context.registerBean("orders", ClientOfService.class);
                    context.registerBean(ListenerSource.class, () -> {
                        ListenerContainer container = new ListenerContainer("orders", context.getBean(Poller.class));
                        return () -> Stream.of(container);
                    });
                })
                .close();

        assertThat(log).contains("starting the listener containers [orders]");
    }

    @Test
    void aClientThatHasNeverRunIsReportedAsSuch(CapturedOutput log) {
        try (SteppedLeader leader = lead(context -> context.registerBean("orders", Poller.class, () -> new Poller() {
            @Override
            public void start() {}
        }))) {
            leader.clock()
                    .advanceUntil(Duration.ofSeconds(1), () -> log.getOut().contains("or has never run"));

            assertThat(log).contains("throw an exception there, and the leader retries");
        }
    }

    @Test
    void aPlainLifecycleIsToldWhichInterfaceItLacks() {
        assertThatThrownBy(() ->
                        lead(context -> context.registerBean("orders", Lifecycle.class, () -> mock(Lifecycle.class))))
                .hasStackTraceContaining("nor the name of a SmartLifecycle bean");
    }
}
