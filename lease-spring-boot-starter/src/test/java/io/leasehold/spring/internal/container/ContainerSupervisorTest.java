package io.leasehold.spring.internal.container;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.LeaseSettings;
import io.leasehold.TestClock;
import io.leasehold.internal.Workers;
import io.leasehold.internal.term.Terms;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.Internals;
import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.ListenerSource;
import io.leasehold.spring.ListenerStopPolicy;
import io.leasehold.spring.internal.work.Admission;
import io.leasehold.spring.internal.work.Admission.Caller;
import io.leasehold.spring.internal.work.CallLimit;
import io.leasehold.spring.support.FakeContainer;
import io.leasehold.spring.support.Replica;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.test.util.TestPropertyValues;

@ExtendWith(OutputCaptureExtension.class)
class ContainerSupervisorTest {
    private static final LeaseSettings SETTINGS = LeaseSettings.builder("orders")
            .ttl(Duration.ofHours(1))
            .retryDelay(Duration.ofSeconds(1))
            .build();

    private final LeaderLease lease = new LeaderLease(SETTINGS, MemoryStores.lease(), null);
    private final AtomicReference<@Nullable String> failure = new AtomicReference<>();
    private final AtomicBoolean disconnected = new AtomicBoolean();
    private final FakeContainer container = new FakeContainer("feed").onStart(() -> failure.set(null));
    private final ListenerContainer reporting = new ListenerContainer("feed", container) {
        @Override
        protected @Nullable String failure() {
            return failure.get();
        }

        @Override
        protected boolean isDisconnected() {
            return disconnected.get();
        }
    };
    private final TestClock clock = TestClock.stopped();
    private final ContainerGroup group = Groups.create(lease, 3, clock.runtime(Runnable::run));
    private Lease term;

    @BeforeEach
    void lead() {
        lease.start();
        await().until(lease::isHeld);
        term = lease.current().orElseThrow();
        group.beginTerm(term);
    }

    @AfterEach
    void close() {
        lease.close();
    }

    @Test
    void aFailedContainerIsRestartedAfterGrowingPausesAndThenTheLeaseIsOffered() {
        start();
        for (int pause : List.of(1000, 2000)) {
            breakDown();
            assertThat(group.report().status().startFailure()).contains("feed failed", "permission denied");
            pollAfter(pause - 1);
            assertThat(container.isRunning()).isFalse();
            pollAfter(1);
            assertThat(container.isRunning()).isTrue();
            pollAfter(1);
            assertThat(group.report().status().startFailure()).isNull();
            assertThat(term.isSurrendering()).isFalse();
        }

        breakDown();

        assertThat(Terms.of(term).wasOffered()).isTrue();
        assertThat(group.report().status().startFailures()).isEqualTo(3);
    }

    @Test
    void noStepOfARetryCountsAsStalledButAStopByTheApplicationDoes() {
        List<Boolean> stalled = new ArrayList<>();
        start();
        container.onStart(() -> {
            stalled.add(group.report().isStalled());
            failure.set(null);
        });

        for (Runnable step : List.<Runnable>of(
                () -> failure.set("no queue"),
                container::stop,
                () -> pollAfter(1),
                () -> pollAfter(1000),
                () -> pollAfter(1))) {
            step.run();
            stalled.add(group.report().isStalled());
        }
        assertThat(stalled).hasSize(6).containsOnly(false);

        container.stop();
        assertThat(group.report().isStalled()).isTrue();
    }

    @Test
    void aRestartIsARecoveryOnlyAfterAMessage(CapturedOutput log) {
        start();
        Internals.adapterOf(reporting).gate().counts().countHandled();
        breakDown();
        pollAfter(1000);
        pollAfter(1);
        assertThat(container.isRunning()).isTrue();
        assertThat(log).doesNotContain("runs again");

        Internals.adapterOf(reporting).gate().counts().countHandled();
        pollAfter(1);
        pollAfter(1);

        assertThat(log.getAll()).containsOnlyOnce("listener feed runs again");
    }

    @Test
    void aQuietRestartIsReportedAfterATtlWithoutAFailure(CapturedOutput log) {
        start();
        breakDown();
        pollAfter(1000);
        pollAfter(SETTINGS.ttl().toMillis() - 1);
        assertThat(log).doesNotContain("no further failure");

        pollAfter(1);
        pollAfter(1);

        assertThat(log.getAll()).containsOnlyOnce("no further failure").doesNotContain("runs again");
    }

    @Test
    void failuresAreForgottenAfterATtlWithoutOne() {
        start();
        for (int i = 0; i < 5; i++) {
            breakDown();
            pollAfter(1000);
            assertThat(container.isRunning()).isTrue();
            pollAfter(1);
            pollAfter(SETTINGS.ttl().toMillis());
        }

        assertThat(term.isSurrendering()).isFalse();
    }

    @Test
    void aContainerWithoutAConnectionForATtlCountsAsStoppedUntilItHasOne() {
        start();
        // A running call delays the offer.
        Admission admission = group.admission();
        assertThat(admission.beginCall(Caller.SCHEDULER, "a job", new CallLimit(null)))
                .isTrue();
        try {
            disconnected.set(true);
            pollAfter(1);
            pollAfter(SETTINGS.ttl().toMillis());
            assertThat(group.report().status().stopped()).containsExactly("feed");
            assertThat(group.report().status().startFailure()).contains("has had no connection");
            assertThat(group.report().isDegraded()).isTrue();

            disconnected.set(false);
            pollAfter(1);
        } finally {
            admission.endCall();
        }

        assertThat(group.report().status().running()).containsExactly("feed");
        assertThat(container.calls()).containsExactly("start");
        assertThat(term.isSurrendering()).isFalse();
    }

    @Test
    void shortLossesOfTheConnectionDoNotAddUpButALongOneEndsTheTerm() {
        start();
        for (int i = 0; i < 5; i++) {
            disconnected.set(true);
            pollAfter(1);
            pollAfter(SETTINGS.ttl().toMillis() - 1);
            disconnected.set(false);
            pollAfter(1);
        }
        assertThat(group.report().status().startFailures()).isZero();

        disconnected.set(true);
        pollAfter(1);
        pollAfter(SETTINGS.ttl().toMillis());

        assertThat(Terms.of(term).wasOffered()).isTrue();
    }

    @Test
    void aFailedContainerCountsAsStoppedUntilItsStartHasReturned() {
        List<List<String>> stopped = new ArrayList<>();
        start();
        breakDown();
        container.onStart(() -> stopped.add(group.report().status().stopped()));

        pollAfter(1000);

        assertThat(stopped).containsExactly(List.of("feed"));
    }

    @Test
    void aRestartThatThrowsCountsAsAFailure() {
        start();
        container.onStart(() -> {
            throw new IllegalStateException("no such topic");
        });
        breakDown();
        pollAfter(1000);
        pollAfter(1);

        assertThat(group.report().status().startFailure())
                .contains("attempt 2 of 3", "IllegalStateException")
                .doesNotContain("no such topic");
        assertThat(container.isRunning()).isFalse();
    }

    @Test
    void aSlowStartUsesUpTheAttemptsAndTheOfferWaitsUntilItHasFailed() {
        CompletableFuture<Runnable> stopped = new CompletableFuture<>();
        start();
        container.onStop(stopped::complete).onStart(() -> {
            throw new IllegalStateException("connect timed out");
        });
        breakDown();
        pollAfter(1000);

        pollAfter(SETTINGS.ttl().toMillis());
        assertThat(group.report().isDegraded()).isTrue();
        assertThat(term.isSurrendering()).isFalse();

        stopped.join().run();
        assertThat(term.isSurrendering()).isTrue();
    }

    @Test
    void aStartThatHangsForTenTtlsEndsTheTerm() {
        start();
        container.onStop(callback -> {});
        breakDown();
        pollAfter(1000);

        pollAfter(10 * SETTINGS.ttl().toMillis() - 1);
        assertThat(term.isSurrendering()).isFalse();
        pollAfter(1);

        assertThat(term.isSurrendering()).isTrue();
    }

    @Test
    void aContainerThatReplacesAFailedOneIsStartedInItsPlace() {
        FakeContainer replacement = new FakeContainer("feed");
        start();
        breakDown();

        group.add(Internals.adapterOf(new ListenerContainer("feed", replacement)));
        pollAfter(1000);

        assertThat(replacement.calls()).containsExactly("start");
        assertThat(container.calls()).containsExactly("start", "stop", "stopped");
        assertThat(group.report().status().startFailure()).isNull();
    }

    @Test
    void aContainerThatNeverStartsCanBeReplaced() {
        FakeContainer replacement = new FakeContainer("feed");
        container.onStart(() -> {
            throw new IllegalStateException("no such topic");
        });
        CompletableFuture<Void> starting = CompletableFuture.runAsync(this::start, Workers.SHARED);
        await().until(() -> group.report().status().startFailure() != null);

        group.add(Internals.adapterOf(new ListenerContainer("feed", replacement)));

        await().until(starting::isDone);
        assertThat(group.report().status().running()).containsExactly("feed");
        group.beginStop();
        assertThat(replacement.isRunning()).isFalse();
    }

    @Test
    void theOfferWaitsForACallThatAJobHasQueued() {
        Admission admission = group.admission();
        start();
        assertThat(admission.beginCall(Caller.SCHEDULER, "a job", new CallLimit(null)))
                .isTrue();
        for (int pause : List.of(1000, 2000, 0)) {
            breakDown();
            pollAfter(pause);
        }

        Runnable dequeue = Objects.requireNonNull(admission.queueCall());
        admission.endCall();
        assertThat(admission.beginCall(Caller.QUEUE, "a job", new CallLimit(null)))
                .isTrue();
        dequeue.run();
        group.offerIfDue();
        assertThat(term.isSurrendering()).isFalse();

        admission.endCall();
        assertThat(term.isSurrendering()).isTrue();
    }

    @Test
    void aRestartThatIsQueuedDoesNotRunAfterTheTerm() {
        CompletableFuture<Runnable> stopped = new CompletableFuture<>();
        start();
        container.onStop(stopped::complete);
        breakDown();
        pollAfter(1000);

        lease.stepDown();
        stopped.join().run();

        assertThat(container.calls()).containsExactly("start", "stop", "stopped");
    }

    @Test
    void aStopByTheApplicationIsLoggedOnceAndNotUndone(CapturedOutput output) {
        start();
        container.stop();
        for (int i = 0; i < 5; i++) {
            pollAfter(1000);
        }

        assertThat(output).containsOnlyOnce("lease.on-listener-stop=step-down");
        assertThat(container.calls()).containsExactly("start", "stop");
        assertThat(term.isSurrendering()).isFalse();
    }

    @Test
    void neitherAContainerThatNeverRanNorABriefStopIsReported(CapturedOutput output) {
        group.startAll(term, ListenerStopPolicy.WARN);
        group.add(Internals.adapterOf(reporting));
        pollAfter(1000);
        pollAfter(1000);
        container.start();
        pollAfter(1000);
        container.stop();
        pollAfter(1000);
        container.start();
        pollAfter(1000);

        assertThat(output).doesNotContain("was stopped");
    }

    @Test
    void inAnApplicationAContainerThatKeepsFailingEndsTheTerm() {
        container.onStart(() -> failure.set("permission denied"));
        ListenerSource source = () -> Stream.of(reporting);
        try (Replica replica = Replica.start(MemoryStores.lease(), context -> {
            TestPropertyValues.of("lease.start-attempts=2").applyTo(context);
            Replica.restingAfterAnOffer(context);
            context.registerBean(ListenerSource.class, () -> source);
        })) {
            awaitLoss(replica);

            assertThat(Collections.frequency(container.calls(), "start")).isEqualTo(2);
            assertThat(replica.listeners().startFailure()).contains("permission denied");
        }
    }

    @Test
    void aSettingLetsAStopByTheApplicationEndTheTerm() {
        try (Replica replica = Replica.start(
                MemoryStores.lease(),
                context -> TestPropertyValues.of("lease.on-listener-stop=step-down")
                        .applyTo(context),
                container)) {
            await().until(container::isRunning);

            container.stop();

            awaitLoss(replica);
            assertThat(container.calls()).containsExactly("start", "stop");
        }
    }

    @Test
    void healthIsUnknownWhileAContainerFails() {
        container.onStart(() -> failure.set("permission denied"));
        ListenerSource source = () -> Stream.of(reporting);
        try (Replica replica = Replica.start(MemoryStores.lease(), context -> {
            TestPropertyValues.of("lease.start-attempts=1000").applyTo(context);
            context.registerBean(ListenerSource.class, () -> source);
        })) {
            await().until(() -> replica.listeners().startFailure() != null);

            assertThat(replica.context()
                            .getBean("leaseHealthIndicator", HealthIndicator.class)
                            .health())
                    .extracting("status")
                    .isEqualTo(Status.UNKNOWN);
        }
    }

    private static void awaitLoss(Replica replica) {
        await().until(() -> replica.events().published().size() == 2);
    }

    private void start() {
        group.add(Internals.adapterOf(reporting));
        group.startAll(term, ListenerStopPolicy.WARN);
    }

    private void breakDown() {
        failure.set("permission denied");
        pollAfter(1);
    }

    private void pollAfter(long millis) {
        clock.advance(Duration.ofMillis(millis));
        group.reconcile();
    }
}
