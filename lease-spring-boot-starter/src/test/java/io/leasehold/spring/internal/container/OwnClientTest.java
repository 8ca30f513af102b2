package io.leasehold.spring.internal.container;

import static io.leasehold.spring.LeaderOnly.OnStandby.SKIP;
import static io.leasehold.spring.LeaderOnly.OnStandby.THROW;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.mockito.Mockito.mock;

import io.leasehold.NotHolderException;
import io.leasehold.internal.Workers;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.LeadershipLost;
import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.ListenerSource;
import io.leasehold.spring.support.FakeContainer;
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
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.Lifecycle;
import org.springframework.context.PayloadApplicationEvent;
import org.springframework.context.support.GenericApplicationContext;

/** A lifecycle bean in {@code lease.listeners} has no guard. The test thread plays its callback. */
@NullMarked
@Tag("slow")
@ExtendWith(OutputCaptureExtension.class)
class OwnClientTest {

    private final List<String> stored = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Runnable> endOfStop = new CompletableFuture<>();
    private final FakeContainer client = new FakeContainer("orders").onStop(endOfStop::complete);

    static class Service {
        @LeaderOnly(onStandby = SKIP)
        public void call(Runnable work) {
            work.run();
        }

        @LeaderOnly(onStandby = THROW)
        public void receive() {}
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
    void aCallIsAdmittedUntilTheClientHasStopped(Stop stop) {
        try (SteppedLeader leader = leadClient()) {
            Service service = leader.bean(Service.class);
            leader.begin(stop);
            leader.assertWaitsFor(SteppedLeader.DRAIN_TIMEOUT.multipliedBy(2));

            store(service, "last");

            endOfStop.join().run();
            leader.awaitStopped();
            assertThat(stored).containsExactly("last");
        }
    }

    @Test
    void theReleaseWaitsForAnAdmittedCallButAdmitsNoFurtherOnes() {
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
    void inAnOutageACallDoesWhatItsMethodDeclares() {
        try (SteppedLeader leader = leadClient()) {
            leader.loseStore();
            assertThat(leader.bean(LeaderLifecycle.class).lease().isHeld()).isTrue();

            store(leader.bean(Service.class), "first");
            assertThatThrownBy(leader.bean(Service.class)::receive).isInstanceOf(NotHolderException.class);

            endOfStop.join().run();
            assertThat(stored).isEmpty();
        }
    }

    /** An exception would cancel the task of a {@code ScheduledExecutorService}, or abort a {@code stop()} that flushes. */
    @Test
    void afterAFreezeACallIsSkippedAndDoesNotThrow() {
        try (SteppedLeader leader = leadClient()) {
            leader.clock().advance(Duration.ofHours(2));

            store(leader.bean(Service.class), "late");

            endOfStop.join().run();
            assertThat(stored).isEmpty();
        }
    }

    @Test
    void aContainerWithAGuardAdmitsNoUnknownCalls() {
        ListenerContainer container = new ListenerContainer("orders", client);
        try (SteppedLeader leader =
                lead(context -> context.registerBean(ListenerSource.class, () -> () -> Stream.of(container)))) {
            container.enter();
            container.leave();
            leader.begin(Stop.STEP_DOWN);

            store(leader.bean(Service.class), "request");

            endOfStop.join().run();
            assertThat(stored).isEmpty();
        }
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
