package io.leasehold.internal.election;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaseSettings;
import io.leasehold.ManualClock;
import io.leasehold.RecordingObserver;
import io.leasehold.SurrenderReason;
import io.leasehold.memory.MemoryStores;
import io.leasehold.store.LeaseStore;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import org.junit.jupiter.api.Test;

/** A leader offers its lease to the standbys, and takes it back if none of them claims it. */
class OfferTest {
    private static final LeaseSettings SETTINGS =
            LeaseSettings.builder("orders").build();
    private static final Duration RENEW = SETTINGS.renewInterval();
    private static final Duration MILLI = Duration.ofMillis(1);

    private final ManualClock clock = new ManualClock();
    private final LeaseStore store = MemoryStores.lease();
    private final Contender leader = new Contender("leader", SETTINGS, store, null, clock);
    private final Contender standby = new Contender("standby", SETTINGS, store, null, clock);

    /** The standby has just polled, so it sees the release as late as it can. */
    private void offer() {
        leader.settle();
        standby.settle();
        assertThat(leader.term().offer()).isTrue();
        leader.settle();
    }

    /** Lets the leader act first, and then gives the standby one step. */
    private void pass(Duration time) {
        leader.pass(time);
        standby.settle();
    }

    @Test
    void aLoneLeaderTakesItsOfferBackAfterTwoRenewIntervals() {
        offer();
        leader.pass(RENEW.multipliedBy(2).minus(MILLI));
        assertThat(leader.isHeld()).isFalse();
        leader.pass(MILLI);
        assertThat(leader.calls).containsExactly("acquired 1", "surrendered 1 LISTENER_FAILED", "acquired 2");
    }

    @Test
    void aStandbyThatOnlyPollsGetsAnOfferedLease() {
        offer();
        pass(RENEW.plus(MILLI));
        assertThat(standby.isHeld()).isTrue();
        pass(RENEW.multipliedBy(2));
        assertThat(leader.isHeld()).isFalse();
    }

    @Test
    void aStandbyThatLetsOthersGoFirstGetsAnOfferedLease() {
        // As with lease.spread, all instances begin by letting others go first.
        leader.memory.letOthersGoFirst(true);
        standby.memory.letOthersGoFirst(true);
        leader.memory.letOthersGoFirst(false);
        offer();
        pass(RENEW);
        pass(RENEW.plus(MILLI));
        assertThat(standby.isHeld()).isTrue();
    }

    @Test
    void aLoneLeaderThatLetsOthersGoFirstTakesItsOfferBackAfterThreeRenewIntervals() {
        leader.settle();
        leader.memory.letOthersGoFirst(true);
        offer();
        leader.pass(RENEW.multipliedBy(3).minus(MILLI));
        assertThat(leader.isHeld()).isFalse();
        leader.pass(MILLI);
        assertThat(leader.isHeld()).isTrue();
    }

    @Test
    void anOfferDoesNotShortenAStepDown() {
        leader.settle();
        leader.election.stepDown();
        assertThat(leader.term().offer()).isFalse();
        leader.pass(SETTINGS.ttl().minus(MILLI));
        assertThat(leader.calls).containsExactly("acquired 1", "surrendered 1 STEPPED_DOWN");
    }

    @Test
    void anOfferedLeaseIsReleasedOnlyAfterTheWorkHasStopped() {
        Queue<Runnable> calls = new ArrayDeque<>();
        Contender slow = new Contender("slow", SETTINGS, store, null, clock, calls::add);
        slow.settle();
        calls.remove().run();
        slow.term().offer();
        slow.pass(SETTINGS.ttl());
        standby.settle();
        assertThat(slow.term().reason()).isEqualTo(SurrenderReason.LISTENER_FAILED);
        assertThat(slow.isHeld()).isTrue();
        assertThat(standby.isHeld()).isFalse();
    }

    @Test
    void aStartThatEndsInAnOfferIsObservedAsFailed() {
        RecordingObserver observer = new RecordingObserver();
        Queue<Runnable> calls = new ArrayDeque<>();
        Contender starting = new Contender("starting", SETTINGS, store, null, clock, calls::add);
        starting.observers.add(observer);
        starting.settle();
        starting.term().offer();
        calls.remove().run();
        assertThat(observer.take()).contains("START 1 FAILED");
    }
}
