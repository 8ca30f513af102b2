package io.leasehold.spring.internal.container;

import static io.leasehold.spring.LeaderOnly.OnStandby.SKIP;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.LeaseStatus.Phase;
import io.leasehold.SurrenderReason;
import io.leasehold.TestClock;
import io.leasehold.internal.Workers;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.LeaderStream;
import io.leasehold.spring.support.FakeContainer;
import io.leasehold.spring.support.FakeStream;
import io.leasehold.spring.support.Replica;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseStore;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.support.GenericApplicationContext;

/** A stream or a listener fails beside other work, with the default settings. Time passes only between two attempts. */
@NullMarked
@Tag("slow")
class FailingWorkTest {
    private static final Duration TTL = Duration.ofSeconds(30);
    private static final Duration RENEW_INTERVAL = Duration.ofSeconds(5);
    private static final Duration STEP = Duration.ofSeconds(1);
    private static final Duration OUTAGE = Duration.ofMinutes(10);

    enum Fault {
        SOURCE,
        EVENT,
        LISTENER
    }

    private final TestClock clock = TestClock.stopped();
    private final LeaseStore leases = MemoryStores.lease();
    private final StateStore states = MemoryStores.state();
    private final List<Instance> instances = new ArrayList<>();
    private final CompletableFuture<Boolean> finish = new CompletableFuture<>();

    @AfterEach
    void close() {
        finish.complete(true);
        instances.forEach(instance -> instance.replica.close());
    }

    @ParameterizedTest
    @EnumSource
    void aLoneLeaderOffersTheLeaseOnceAndItsJobsGoOn(Fault fault) {
        Instance lone = new Instance(fault);
        AtomicInteger runs = new AtomicInteger();
        AtomicInteger secondsDown = new AtomicInteger();

        pass(OUTAGE, () -> {
            lone.job().run(runs::incrementAndGet);
            secondsDown.addAndGet(lone.health().equals(Status.DOWN) ? 1 : 0);
        });

        assertThat(runs.get()).isGreaterThan(570);
        assertThat(endsOfTerms(lone)).containsExactly("a listener or a stream failed", "");
        assertThat(lone.lease().counts().surrendered())
                .containsEntry(SurrenderReason.LISTENER_FAILED, 1L)
                .containsEntry(SurrenderReason.STEPPED_DOWN, 0L);
        assertThat(secondsDown.get()).isZero();
        await().until(() -> lone.health().equals(Status.UNKNOWN));
    }

    @ParameterizedTest
    @EnumSource(names = {"SOURCE", "LISTENER"})
    void theWorkResumesSoonAfterAnOutage(Fault fault) {
        Instance lone = new Instance(fault);
        pass(OUTAGE);
        LeaderLifecycle lifecycle = lone.replica.context().getBean(LeaderLifecycle.class);
        assertThat(lifecycle.isDegraded()).isTrue();

        lone.broken = false;
        pass(TTL.dividedBy(2));

        assertThat(lone.working).isTrue();
        await().until(() -> lone.health().equals(Status.UP));
        assertThat(lone.lease().requireEpoch()).isEqualTo(2);
        assertThat(lifecycle.isDegraded()).isFalse();
    }

    @ParameterizedTest
    @EnumSource
    void aHealthyStandbyTakesOverEachTimeTheFaultyHostLeads(Fault fault) {
        Instance faulty = new Instance(fault);
        Instance healthy = new Instance(fault, false, context -> {});

        passUntil(() -> healthy.working, TTL);
        healthy.lease().stepDown();
        passUntil(() -> endsOfTerms(healthy).size() == 4 && healthy.working, TTL.multipliedBy(2));

        assertThat(faulty.lease().counts().surrendered()).containsEntry(SurrenderReason.LISTENER_FAILED, 2L);
        assertThat(healthy.lease().requireEpoch()).isEqualTo(4);
    }

    @Test
    void anEventThatFailsEverywhereIsReadLessAndLessOften() {
        Instance first = new Instance(Fault.EVENT);
        Instance second = new Instance(Fault.EVENT);

        pass(OUTAGE);

        assertThat(endsOfTerms(first)).hasSize(3);
        assertThat(first.attempts.get() + second.attempts.get()).isBetween(14, 17);
    }

    @Test
    void theLeaseIsOfferedAgainAfterThirtyTtls() {
        Instance faulty = new Instance(Fault.SOURCE);
        passUntil(() -> endsOfTerms(faulty).size() == 2, TTL);
        Instance healthy = new Instance(Fault.SOURCE, false, context -> {});

        pass(TTL.multipliedBy(29));
        assertThat(faulty.lease().requireEpoch()).isEqualTo(2);

        passUntil(() -> healthy.working, TTL.multipliedBy(2));
    }

    @ParameterizedTest
    @EnumSource
    void theOfferWaitsForARunningJobAndFollowsItAtOnce(Fault fault) {
        Instance leader = new Instance(fault);
        Lease term = leader.lease().current().orElseThrow();
        CompletableFuture<Void> job = leader.begin(work -> leader.job().run(work));

        pass(Duration.ofSeconds(55));
        assertThat(term.isSurrendering()).isFalse();
        await().until(() -> leader.health().equals(Status.UNKNOWN));

        finish.complete(true);
        job.join();
        await().until(term::isSurrendering);
    }

    @ParameterizedTest
    @EnumSource(names = {"SOURCE", "LISTENER"})
    void workThatRecoversDuringAJobCostsNoTerm(Fault fault) {
        Instance leader = new Instance(fault);
        CompletableFuture<Void> job = leader.begin(work -> leader.job().run(work));
        pass(TTL);

        leader.broken = false;
        passUntil(() -> leader.working, TTL);
        finish.complete(true);
        job.join();
        pass(TTL);

        assertThat(endsOfTerms(leader)).containsExactly("");
    }

    @Test
    void messagesDelayTheOfferByATtlAtMost() {
        FakeStream busy = new FakeStream();
        Instance leader =
                new Instance(Fault.SOURCE, true, context -> context.registerBean("busy", FakeStream.class, () -> busy));
        Lease term = leader.lease().current().orElseThrow();
        CompletableFuture<Void> unused = leader.begin(
                work -> busy.reading(0).handle("1", () -> leader.job().run(work)));

        pass(TTL.plus(RENEW_INTERVAL));
        assertThat(term.isSurrendering()).isFalse();

        clock.advance(RENEW_INTERVAL);
        await().until(term::isSurrendering);
    }

    @Test
    void aRepairedPositionIsReadAtOnce() {
        Instance lone = new Instance(Fault.EVENT);
        pass(OUTAGE);

        lone.lease().replaceState(Map.of("stream.feed", "after the bad event"));

        await().until(() -> lone.working);
    }

    @Test
    void anotherProblemStillMakesTheHealthDown() {
        FakeContainer other = new FakeContainer("other");
        Instance lone = new Instance(Fault.SOURCE, true, context -> {
            context.registerBean("other", FakeContainer.class, () -> other);
            TestPropertyValues.of("lease.listeners=other").applyTo(context);
        });
        pass(TTL);
        await().until(() -> lone.health().equals(Status.UNKNOWN));

        other.stop();

        assertThat(lone.health()).isEqualTo(Status.DOWN);
    }

    @Test
    void anExplicitStepDownStillYieldsForATtl() {
        Instance lone = new Instance(Fault.SOURCE);
        passUntil(() -> endsOfTerms(lone).size() == 2, TTL);

        lone.lease().stepDown();
        await().until(() -> lone.lease().status().phase() == Phase.STANDBY);
        pass(TTL.minus(STEP));

        assertThat(endsOfTerms(lone)).hasSize(2);
        passUntil(() -> endsOfTerms(lone).size() == 3, RENEW_INTERVAL.multipliedBy(2));
    }

    private static List<String> endsOfTerms(Instance instance) {
        return instance.lease().status().terms().stream()
                .map(LeaseRecord.Term::reason)
                .toList();
    }

    private void pass(Duration time) {
        pass(time, () -> {});
    }

    private void pass(Duration time, Runnable eachStep) {
        for (long step = 0; step < time.dividedBy(STEP); step++) {
            clock.advance(STEP);
            awaitRest();
            eachStep.run();
        }
    }

    private void awaitRest() {
        await().pollInSameThread()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(1))
                .until(() -> clock.isAtRest(() -> instances.stream().allMatch(Instance::isAtRest)));
    }

    private void passUntil(BooleanSupplier condition, Duration limit) {
        for (long step = 0; step < limit.dividedBy(STEP) && !condition.getAsBoolean(); step++) {
            pass(STEP);
        }
        assertThat(condition.getAsBoolean()).as("within %s", limit).isTrue();
    }

    static class Job {
        @LeaderOnly(onStandby = SKIP)
        public void run(Runnable work) {
            work.run();
        }
    }

    private final class Instance {
        private final AtomicInteger attempts = new AtomicInteger();
        private final Fault fault;
        private final Replica replica;
        private volatile boolean broken;
        private volatile boolean working;

        Instance(Fault fault) {
            this(fault, true, context -> {});
        }

        Instance(Fault fault, boolean broken, Consumer<GenericApplicationContext> customizer) {
            this.fault = fault;
            this.broken = broken;
            FakeContainer[] containers = fault == Fault.LISTENER
                    ? new FakeContainer[] {new FakeContainer("feed").onStart(this::subscribe)}
                    : new FakeContainer[0];
            this.replica = Replica.start(leases, customizer.andThen(this::configure), containers);
            instances.add(this);
            awaitRest();
        }

        private void configure(GenericApplicationContext context) {
            clock.applyTo(context);
            Replica.awaitingTheElection(context);
            TestPropertyValues.of("lease.ttl=30s", "lease.renew-interval=5s", "lease.drain-timeout=10s")
                    .applyTo(context);
            context.registerBean(StateStore.class, () -> states);
            context.registerBean(Job.class);
            if (fault != Fault.LISTENER) {
                context.registerBean("feed", LeaderStream.class, () -> this::read);
            }
        }

        private void subscribe() {
            attempts.incrementAndGet();
            if (broken) {
                throw new IllegalStateException("Connection refused");
            }
            working = true;
        }

        private void read(LeaderStream.Reading reading) throws IOException, InterruptedException {
            if (fault == Fault.SOURCE) {
                subscribe();
            } else if (reading.position().isEmpty() && broken) {
                reading.handle("bad event", this::subscribe);
            }
            CountDownLatch closed = new CountDownLatch(1);
            reading.closeOnStop(() -> {
                working = false;
                closed.countDown();
            });
            working = true;
            closed.await();
        }

        /** Begins work that lasts until the test finishes it. */
        CompletableFuture<Void> begin(Consumer<Runnable> runner) {
            CompletableFuture<Boolean> begun = new CompletableFuture<>();
            CompletableFuture<Void> done = CompletableFuture.runAsync(
                    () -> runner.accept(() -> {
                        begun.complete(true);
                        finish.join();
                    }),
                    Workers.SHARED);
            await().until(begun::isDone);
            return done;
        }

        boolean isAtRest() {
            return switch (lease().status().phase()) {
                case HOLDING -> working || replica.listeners().startFailure() != null;
                case DRAINING -> false;
                case STANDBY, CLOSED -> true;
            };
        }

        LeaderLease lease() {
            return replica.lease();
        }

        Job job() {
            return replica.context().getBean(Job.class);
        }

        Status health() {
            HealthIndicator indicator = replica.context().getBean("leaseHealthIndicator", HealthIndicator.class);
            return Objects.requireNonNull(indicator.health()).getStatus();
        }
    }
}
