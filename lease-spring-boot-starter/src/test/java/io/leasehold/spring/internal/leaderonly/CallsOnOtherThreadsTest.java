package io.leasehold.spring.internal.leaderonly;

import static io.leasehold.spring.LeaderOnly.OnStandby.SKIP;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.NotHolderException;
import io.leasehold.TestClock;
import io.leasehold.partition.Partition;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.Internals;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.LeaderStream;
import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.ListenerSource;
import io.leasehold.spring.ListenersStatus;
import io.leasehold.spring.autoconfigure.LeaseAutoConfiguration;
import io.leasehold.spring.support.FakeContainer;
import io.leasehold.spring.support.FakeStream;
import io.leasehold.spring.support.Renewals;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.scheduling.annotation.Async;

/** Work that gets acknowledged contains no skipped call, whatever thread or lease the call has. */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
@Tag("slow")
class CallsOnOtherThreadsTest {

    private final AtomicInteger calls = new AtomicInteger();
    private final Queue<Runnable> queue = new ConcurrentLinkedQueue<>();
    private final TestClock clock = TestClock.running();
    private final FakeStream stream = new FakeStream();
    private final ListenerContainer container = new ListenerContainer("source", new FakeContainer("source"));
    private Executor executor = queue::add;

    static class Service {
        @LeaderOnly(value = "orders", onStandby = SKIP)
        public void call(Runnable work) {
            work.run();
        }

        @LeaderOnly(value = "orders", onStandby = SKIP)
        @Async
        public void callLater(Runnable work) {
            work.run();
        }
    }

    /** The interface of a listener that the guard knows. */
    public interface Listener {
        void onMessage(Runnable work);
    }

    enum Work {
        EVENT,
        MESSAGE,
        CALL
    }

    private ApplicationContextRunner application(boolean lazy) {
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(LeaseAutoConfiguration.class))
                .withPropertyValues(
                        "lease.store=none", "lease.ttl=1h", "lease.renew-interval=1s", "lease.drain-timeout=20m")
                .withInitializer(clock::applyTo)
                .withUserConfiguration(LeaderOnlyTest.Asynchronous.class)
                .withBean("taskExecutor", Executor.class, () -> task -> executor.execute(task))
                .withBean(Service.class, Service::new, definition -> definition.setLazyInit(lazy));
    }

    private void lead(boolean lazy, Consumer<ApplicationContext> test) {
        application(lazy)
                .withPropertyValues("lease.name=orders", "lease.listeners=source")
                .withBean("feed", LeaderStream.class, () -> stream)
                .withBean(ListenerSource.class, () -> () -> Stream.of(container))
                .run(context -> {
                    await().until(() -> listeners(context).stage() == ListenersStatus.Stage.STARTED);
                    // Until its first message, the container would count as unguarded, and admit any call.
                    container.enter();
                    container.leave();
                    test.accept(context);
                });
    }

    private void run(Work kind, ApplicationContext context, Runnable work) {
        switch (kind) {
            case EVENT -> stream.reading(0).handle("1", work);
            case MESSAGE ->
                Internals.<Listener>guarded(container, Runnable::run).onMessage(work);
            case CALL -> context.getBean(Service.class).call(work);
        }
    }

    private static ListenersStatus listeners(ApplicationContext context) {
        return context.getBean(LeaderLifecycle.class).listeners();
    }

    private static void beginHandOver(ApplicationContext context) {
        context.getBean(LeaderLease.class).rest(Duration.ofDays(1));
        await().until(() -> listeners(context).stage() == ListenersStatus.Stage.STOPPING);
    }

    private static void awaitRelease(ApplicationContext context) {
        await().until(() -> !context.getBean(LeaderLease.class).isHeld());
    }

    private static void onOtherThread(Runnable task) {
        CompletableFuture.runAsync(task, each -> new Thread(each).start()).join();
    }

    @ParameterizedTest
    @EnumSource
    void aDrainingTermAdmitsCallsWhileItsWorkRuns(Work kind) {
        lead(false, context -> {
            Service service = context.getBean(Service.class);
            run(kind, context, () -> {
                beginHandOver(context);
                onOtherThread(() -> service.call(calls::incrementAndGet));
                IntStream.range(0, 100).parallel().forEach(each -> service.call(calls::incrementAndGet));
            });

            service.call(calls::incrementAndGet);

            assertThat(calls).hasValue(101);
            assertThat(listeners(context).skippedCalls()).isOne();
            awaitRelease(context);
        });
    }

    /** Otherwise calls that overlap would keep the term from ending. */
    @Test
    void theReleaseWaitsForSuchACallAndThatAdmitsNoFurtherThreads() {
        lead(false, context -> {
            Service service = context.getBean(Service.class);
            CompletableFuture<Boolean> proceed = new CompletableFuture<>();
            run(Work.EVENT, context, () -> {
                beginHandOver(context);
                new Thread(() -> service.call(() -> service.call(() -> {
                            calls.incrementAndGet();
                            proceed.join();
                        })))
                        .start();
                await().until(() -> calls.get() == 1);
            });
            await().until(() -> listeners(context).inFlight() == 2);

            service.call(calls::incrementAndGet);
            boolean wasHeld = context.getBean(LeaderLease.class).isHeld();
            proceed.complete(true);

            assertThat(wasHeld).isTrue();
            assertThat(calls).hasValue(1);
            awaitRelease(context);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theReleaseWaitsForAnAsynchronousCallThatAnEventHasQueued(boolean lazy) {
        lead(lazy, context -> {
            run(Work.EVENT, context, () -> context.getBean(Service.class).callLater(calls::incrementAndGet));
            beginHandOver(context);
            await().until(() -> listeners(context).running().isEmpty());

            queue.remove().run();

            assertThat(calls).hasValue(1);
            awaitRelease(context);
        });
    }

    @Test
    void aQueuedCallThatMissesTheTermThrowsAndDelaysNoLaterTerm(CapturedOutput log) {
        lead(false, context -> {
            run(Work.MESSAGE, context, () -> context.getBean(Service.class).callLater(calls::incrementAndGet));
            beginHandOver(context);
            clock.advance(Duration.ofHours(2));
            await().until(() -> listeners(context).stage() == ListenersStatus.Stage.HELD_BACK);

            queue.remove().run();

            assertThat(calls).hasValue(0);
            assertThat(log).contains("Service.callLater was called while this process does not hold the lease");
        });
    }

    @Test
    void aQueuedCallAndAHelpingThreadCanPassCallsOn() {
        lead(false, context -> {
            Service service = context.getBean(Service.class);
            Runnable passOn = () -> onOtherThread(() -> service.call(() -> service.callLater(calls::incrementAndGet)));
            run(Work.MESSAGE, context, () -> service.callLater(passOn));
            beginHandOver(context);

            queue.remove().run();
            queue.remove().run();

            assertThat(calls).hasValue(1);
            awaitRelease(context);
        });
    }

    @Test
    void aCallThatQueuesItselfAgainEndsSoonAfterTheDrainTimeout() {
        lead(false, context -> {
            Service service = context.getBean(Service.class);
            Runnable again = new Runnable() {
                @Override
                public void run() {
                    if (calls.incrementAndGet() == 3) {
                        clock.advance(Duration.ofMinutes(20));
                    }
                    service.callLater(this);
                }
            };
            run(Work.CALL, context, again);
            beginHandOver(context);

            while (!queue.isEmpty() && calls.get() < 10) {
                queue.remove().run();
            }

            assertThat(calls).hasValue(4);
            awaitRelease(context);
        });
    }

    @Test
    void workThatOutlastsTheDrainTimeoutCanStillQueueCalls() {
        lead(false, context -> {
            Service service = context.getBean(Service.class);
            run(Work.CALL, context, () -> {
                beginHandOver(context);
                clock.advance(Duration.ofMinutes(20));
                service.callLater(() -> onOtherThread(() -> service.call(calls::incrementAndGet)));
            });

            queue.remove().run();

            assertThat(calls).hasValue(1);
            awaitRelease(context);
        });
    }

    @Test
    void theReleaseDoesNotWaitForADiscardedCallUntilTheLeaseExpires(CapturedOutput log) {
        application(false)
                .withPropertyValues("lease.name=orders", "lease.drain-timeout=1s")
                .run(context -> {
                    Service service = context.getBean(Service.class);
                    await().until(() -> listeners(context).stage() == ListenersStatus.Stage.STARTED);
                    service.call(() -> service.callLater(calls::incrementAndGet));

                    context.getBean(LeaderLease.class).rest(Duration.ofDays(1));

                    clock.advanceUntil(
                            Duration.ofSeconds(1), () -> listeners(context).stage() == ListenersStatus.Stage.HELD_BACK);
                    assertThat(log).contains("1 @Async calls of @LeaderOnly methods haven't begun");
                    clock.advance(Duration.ofHours(2));
                });
    }

    @Test
    void theReleaseWaitsForAQueuedCallWithoutADrainTimeout() {
        application(false)
                .withPropertyValues("lease.name=orders", "lease.drain-timeout=0", "lease.renew-interval=100ms")
                .run(context -> {
                    Service service = context.getBean(Service.class);
                    LeaderLease lease = context.getBean(LeaderLease.class);
                    await().until(() -> listeners(context).stage() == ListenersStatus.Stage.STARTED);
                    service.call(() -> service.callLater(calls::incrementAndGet));

                    lease.rest(Duration.ofDays(1));
                    Renewals.awaitSome(lease);
                    queue.remove().run();

                    assertThat(calls).hasValue(1);
                    awaitRelease(context);
                });
    }

    @Test
    void aRejectedCallDoesNotDelayTheRelease() {
        executor = task -> {
            throw new RejectedExecutionException();
        };
        lead(false, context -> {
            Service service = context.getBean(Service.class);
            assertThatThrownBy(() -> run(Work.MESSAGE, context, () -> service.callLater(() -> {})))
                    .isInstanceOf(RejectedExecutionException.class);

            context.getBean(LeaderLease.class).rest(Duration.ofDays(1));

            awaitRelease(context);
        });
    }

    @ParameterizedTest
    @EnumSource(names = {"EVENT", "MESSAGE"})
    void workFailsIfItsCallIsSkippedAfterTheTerm(Work kind) {
        lead(
                false,
                context -> assertThatThrownBy(() -> run(kind, context, () -> {
                            context.getBean(LeaderLease.class).rest(Duration.ofDays(1));
                            clock.advance(Duration.ofHours(2));
                            onOtherThread(() -> context.getBean(Service.class).call(calls::incrementAndGet));
                        }))
                        .isInstanceOf(NotHolderException.class));
        assertThat(calls).hasValue(0);
    }

    @Test
    void aMessageThatSucceedsAfterItsTermIsAcknowledged() {
        lead(false, context -> {
            run(Work.MESSAGE, context, () -> clock.advance(Duration.ofHours(2)));

            assertThat(listeners(context).refusedMessages()).isZero();
        });
    }

    /** Otherwise busy partitions would keep the term from ending. */
    @Test
    void aDrainingTermWithoutWorkAdmitsNoCallOfAPartition() {
        CompletableFuture<Runnable> stopped = new CompletableFuture<>();
        application(false)
                .withPropertyValues("lease.leases.orders.listeners=slow", "lease.leases.feeds.partitions=1")
                .withBean("slow", FakeContainer.class, () -> new FakeContainer("slow").onStop(stopped::complete))
                .withBean(OnPartitions.class, stream)
                .run(context -> {
                    Runnable call = () -> context.getBean(Service.class).call(calls::incrementAndGet);
                    await().until(() -> listeners(context).stage() == ListenersStatus.Stage.STARTED);
                    stream.reading(0).handle("1", call);
                    beginHandOver(context);

                    Throwable thrown = catchThrowable(() -> stream.reading(0).handle("2", call));
                    stopped.join().run();

                    assertThat(thrown).isInstanceOf(NotHolderException.class);
                    assertThat(calls).hasValue(1);
                });
    }

    @LeaderOnly("feeds")
    record OnPartitions(FakeStream stream) implements LeaderStream {
        @Override
        public void read(Reading reading) throws Exception {
            stream.read(reading);
        }
    }

    /** This application has no transactions. */
    @Test
    void workOnAPartitionCannotSkipTheCallOfAnotherLease() {
        CompletableFuture<Boolean> resting = new CompletableFuture<>();
        CompletableFuture<Service> service = new CompletableFuture<>();
        Runnable call = () -> service.join().call(calls::incrementAndGet);
        application(false)
                .withPropertyValues("lease.leases.orders.ttl=1h", "lease.leases.feeds.partitions=1")
                .withBean(OnPartitions.class, stream)
                .withBean(Partitions.Handler.class, () -> new Partitions.Handler() {
                    @Override
                    public void begin(Partition partition) {
                        resting.join();
                        // It acknowledges nothing, so the call is skipped.
                        call.run();
                    }
                })
                .run(context -> {
                    service.complete(context.getBean(Service.class));
                    LeaderLease orders = context.getBean(LeaderLease.class);
                    await().until(orders::isHeld);
                    orders.rest(Duration.ofDays(1));
                    awaitRelease(context);
                    resting.complete(true);
                    LeaderStream.Reading reading = stream.reading(0);
                    Partitions partitions = context.getBean(Partitions.class);
                    List<Runnable> ways = List.of(
                            call,
                            () -> service.join().callLater(calls::incrementAndGet),
                            () -> onOtherThread(ListenerContainer.partOfWork(call)));

                    for (Runnable way : ways) {
                        assertThat(catchThrowable(() -> partitions.forEach("work", partition -> way.run())))
                                .hasStackTraceContaining(NotHolderException.class.getName());
                    }
                    partitions.forEach("work", partition -> onOtherThread(call));
                    assertThatThrownBy(() -> reading.handle("1", call)).isInstanceOf(NotHolderException.class);
                    assertThat(reading.position()).isEmpty();
                    assertThat(calls).hasValue(0);
                });
    }
}
