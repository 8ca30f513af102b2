package io.leasehold.internal.election;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Lease;
import io.leasehold.LeaseListener;
import io.leasehold.LeaseSettings;
import io.leasehold.LeaseStatus.Phase;
import io.leasehold.ManualClock;
import io.leasehold.SurrenderReason;
import io.leasehold.internal.RunningCalls;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The end of a term whose work takes time to stop: the work has stopped when the test lets the listener return. */
class DrainTest {
    private static final Duration TTL = Duration.ofSeconds(10);
    private static final Duration RENEW = Duration.ofSeconds(2);
    private static final Duration DRAIN = Duration.ofSeconds(3);
    private static final Duration STEP_DOWN = Duration.ofSeconds(31);
    private static final Duration VALID = Duration.ofMillis(9_800);
    private static final Duration DRAIN_POINT = VALID.minus(DRAIN);
    private static final Duration MILLI = Duration.ofMillis(1);

    @TempDir
    Path parent;

    private final ManualClock clock = new ManualClock();
    private final Queue<Runnable> calls = new ArrayDeque<>();
    private final RunningCalls work = new RunningCalls("orders", clock::nanoTime);
    private LeaseDirectory directory;
    private Contender holder;

    @BeforeEach
    void acquire() {
        directory = new LeaseDirectory(parent);
        LeaseSettings settings = LeaseSettings.builder("orders")
                .ttl(TTL)
                .renewInterval(RENEW)
                .drainTimeout(DRAIN)
                .stepDownTimeout(STEP_DOWN)
                .build();
        holder = new Contender("holder", settings, directory.store(), null, clock, calls::add);
        holder.settle();
        deliver();
        assertThat(holder.calls).containsExactly("acquired 1");
        holder.term().watch(work);
    }

    /** Lets every listener call that is waiting begin and return. */
    private void deliver() {
        for (Runnable call = calls.poll(); call != null; call = calls.poll()) {
            call.run();
        }
    }

    private boolean isReleased() {
        return directory.read(1).contains("\"released\":true");
    }

    private void beginHangingCall() {
        work.setLimit(MILLI);
        work.beginElsewhere("a query");
    }

    private void storeFails() {
        holder.store.readsFail = true;
    }

    @Test
    void withoutAConfirmedRenewTheSurrenderBeginsAtTheDrainPoint() {
        storeFails();
        holder.pass(DRAIN_POINT.minus(MILLI));
        assertThat(holder.election.phase()).isEqualTo(Phase.HOLDING);
        holder.pass(MILLI);
        assertThat(holder.election.phase()).isEqualTo(Phase.DRAINING);
        assertThat(holder.isHeld()).isTrue();
        deliver();
        assertThat(holder.calls).endsWith("surrendered 1 UNCONFIRMED");
    }

    @Test
    void aRenewWhileDrainingDoesNotTakeTheSurrenderBack() {
        storeFails();
        holder.pass(DRAIN_POINT);
        holder.store.readsFail = false;
        holder.pass(RENEW);
        assertThat(holder.status().sinceConfirmed()).isLessThan(RENEW);
        assertThat(holder.election.phase()).isEqualTo(Phase.DRAINING);
        deliver();
        holder.settle();
        assertThat(isReleased()).isTrue();
        assertThat(holder.calls).containsExactly("acquired 1", "surrendered 1 UNCONFIRMED");
    }

    @Test
    void theLeaseIsReleasedOnlyAfterTheWorkHasStopped() {
        holder.pass(RENEW);
        holder.election.stepDown();
        holder.pass(Duration.ofSeconds(1));
        assertThat(isReleased()).isFalse();
        assertThat(holder.isHeld()).isTrue();
        deliver();
        holder.settle();
        assertThat(isReleased()).isTrue();
        assertThat(holder.isHeld()).isFalse();
    }

    @Test
    void whenTheLeaseIsReleasedItIsNoLongerHeld() {
        holder.election.stepDown();
        deliver();
        boolean[] held = {true};
        holder.store.beforeWrite = () -> held[0] = holder.isHeld();
        holder.settle();
        assertThat(isReleased()).isTrue();
        assertThat(held[0]).isFalse();
    }

    @Test
    void workThatDoesNotStopInTimeLeavesTheTermToRunOut() {
        holder.election.stepDown();
        holder.pass(STEP_DOWN);
        int writes = holder.store.writes;
        holder.pass(TTL);
        assertThat(holder.store.writes).isEqualTo(writes);
        assertThat(isReleased()).isFalse();
        assertThat(holder.isHeld()).isFalse();
        assertThat(holder.election.phase()).isEqualTo(Phase.STANDBY);
    }

    @Test
    void theLeaseIsRenewedWhileItDrainsAndNotAfterTheStepDownTimeout() {
        holder.pass(RENEW);
        holder.election.stepDown();
        holder.pass(STEP_DOWN.minusSeconds(1));
        assertThat(holder.status().sinceConfirmed()).isZero();
        holder.pass(DRAIN);
        assertThat(holder.status().sinceConfirmed()).isEqualTo(DRAIN);
        holder.pass(RENEW);
        assertThat(holder.status().sinceConfirmed()).isEqualTo(DRAIN.plus(RENEW));
    }

    @ParameterizedTest
    @EnumSource(names = {"UNCONFIRMED", "COMMIT_UNKNOWN", "STATE_CHANGED", "STATE_UNAVAILABLE"})
    void aStopThatAStoreForcesIsRenewedForOnlyTheDrainTimeoutIfItsWorkHangs(SurrenderReason reason) {
        beginHangingCall();
        holder.term().drain(reason);
        // A shutdown lengthens the limit.
        holder.term().limitDrain(STEP_DOWN.multipliedBy(3));
        holder.pass(RENEW.plus(VALID).minus(MILLI));
        assertThat(holder.isHeld()).isTrue();
        holder.pass(MILLI);
        assertThat(holder.isHeld()).isFalse();
        assertThat(isReleased()).isFalse();
    }

    @ParameterizedTest
    @EnumSource(names = {"UNCONFIRMED", "COMMIT_UNKNOWN", "STATE_CHANGED", "STATE_UNAVAILABLE"})
    void aStopThatAStoreForcesWaitsForHealthyWorkEvenBesideACallThatHangs(SurrenderReason reason) {
        beginHangingCall();
        RunningCalls.Call healthy = work.begin("a mailing", Duration.ofHours(1));
        holder.term().drain(reason);

        holder.pass(TTL.plus(DRAIN).plus(RENEW));
        healthy.close();
        assertThat(holder.isHeld()).isTrue();

        holder.pass(VALID);
        assertThat(holder.isHeld()).isFalse();
    }

    @Test
    void callsThatBeginLateDoNotKeepTheLeaseForOneThatHangs() {
        beginHangingCall();
        holder.term().drain(SurrenderReason.UNCONFIRMED);
        holder.pass(DRAIN.plus(MILLI));

        RunningCalls.Call late = work.begin("a request", Duration.ofHours(1));
        holder.pass(VALID);
        late.close();

        assertThat(holder.isHeld()).isFalse();
    }

    @Test
    void theRenewalsResumeIfACallNoLongerHangs() {
        work.setLimit(TTL);
        work.run("an import", () -> {
            holder.term().drain(SurrenderReason.UNCONFIRMED);
            holder.pass(TTL.plus(DRAIN).plus(RENEW));
            assertThat(holder.status().sinceConfirmed()).isGreaterThan(DRAIN);

            RunningCalls.markProgress();
            holder.pass(TTL);
        });

        assertThat(holder.isHeld()).isTrue();
    }

    @Test
    void aForcedStopWithoutCallsGetsTheTimeOfOne() {
        work.setLimit(TTL.plus(DRAIN));
        holder.term().drain(SurrenderReason.UNCONFIRMED);

        holder.pass(TTL.plus(DRAIN));
        assertThat(holder.isHeld()).isTrue();
        holder.pass(VALID);
        assertThat(holder.isHeld()).isFalse();
    }

    @Test
    void workThatHangsAfterAnOutageDoesNotKeepAStandbyWaiting() {
        beginHangingCall();
        Contender standby = new Contender("standby", holder.term().settings(), directory.store(), null, clock);
        storeFails();
        holder.pass(DRAIN_POINT);
        holder.store.readsFail = false;
        holder.pass(DRAIN);
        assertThat(holder.status().sinceConfirmed()).isLessThan(DRAIN);
        standby.settle();
        holder.pass(TTL);
        standby.settle();
        assertThat(standby.isHeld()).isTrue();
        assertThat(holder.isHeld()).isFalse();
    }

    @Test
    void anOfferWaitsForLongWork() {
        holder.term().offer();
        assertKeepsTheLeaseUntilTheWorkHasStopped();
    }

    @Test
    void anOfferAfterFailedCommitsWaitsForLongWork() {
        holder.term().commitsKeepFailing();
        assertKeepsTheLeaseUntilTheWorkHasStopped();
    }

    @Test
    void aReplacementOfTheStateWaitsForLongWork() {
        holder.term().runReplacement(() -> holder.term().drain(SurrenderReason.STATE_CHANGED));
        assertKeepsTheLeaseUntilTheWorkHasStopped();
    }

    @Test
    void aReplacementThatWasRefusedDoesNotLengthenALaterStop() {
        beginHangingCall();
        holder.term().runReplacement(() -> {});
        holder.term().drain(SurrenderReason.STATE_CHANGED);
        holder.term().runReplacement(() -> holder.pass(DRAIN.plus(VALID)));
        assertThat(holder.isHeld()).isFalse();
    }

    @ParameterizedTest
    @EnumSource(names = {"STEPPED_DOWN", "CLOSED", "LISTENER_FAILED"})
    void workThatOutlastsTheTtlKeepsTheLeaseUntilItHasStopped(SurrenderReason reason) {
        holder.term().drain(reason);
        assertKeepsTheLeaseUntilTheWorkHasStopped();
    }

    private void assertKeepsTheLeaseUntilTheWorkHasStopped() {
        beginHangingCall();
        holder.pass(STEP_DOWN.minus(MILLI));
        assertThat(holder.isHeld()).isTrue();
        deliver();
        holder.settle();
        assertThat(isReleased()).isTrue();
    }

    @Test
    void aDrainingLeaderThatCannotRenewStopsByItsDeadline() {
        holder.election.stepDown();
        holder.pass(TTL);
        storeFails();
        holder.pass(VALID.minus(MILLI));
        assertThat(holder.isHeld()).isTrue();
        holder.pass(MILLI);
        assertThat(holder.isHeld()).isFalse();
    }

    @Test
    void theLimitOfOneTermCanBeLengthenedAndShortened() {
        holder.election.stepDown();
        holder.term().limitDrain(STEP_DOWN.multipliedBy(3));
        holder.pass(STEP_DOWN.multipliedBy(2));
        assertThat(holder.isHeld()).isTrue();
        holder.term().limitDrain(Duration.ZERO);
        holder.pass(VALID);
        assertThat(holder.isHeld()).isFalse();
    }

    @Test
    void aStopThatHasFailedIsRenewedForOnlyTheDrainTimeout() {
        holder.listeners.add(new LeaseListener() {
            @Override
            public void onAcquired(Lease lease) {}

            @Override
            public void onSurrendered(Lease lease, SurrenderReason reason) {
                throw new IllegalStateException("cannot stop");
            }
        });
        holder.settle();
        deliver();
        holder.election.stepDown();
        deliver();
        holder.pass(DRAIN.plus(VALID));
        assertThat(holder.isHeld()).isFalse();
        assertThat(isReleased()).isFalse();
    }

    @Test
    void workThatStopsAfterTheDeadlineReleasesNothing() {
        holder.election.stepDown();
        clock.advance(TTL);
        deliver();
        int writes = holder.store.writes;
        holder.settle();
        assertThat(holder.store.writes).isEqualTo(writes);
        assertThat(isReleased()).isFalse();
    }

    @Test
    void whileAListenerHasNotReturnedTheProcessDoesNotContend() {
        holder.election.stepDown();
        holder.pass(TTL.multipliedBy(5));
        assertThat(holder.election.phase()).isEqualTo(Phase.STANDBY);
        deliver();
        holder.pass(TTL);
        assertThat(holder.lease().epoch()).isEqualTo(2);
        deliver();
        assertThat(holder.calls).containsExactly("acquired 1", "surrendered 1 STEPPED_DOWN", "acquired 2");
    }

    @Test
    void aSupersededHolderStopsBeingOneAtOnceAndItsWorkDrainsUntilTheDeadlineAtMost() {
        directory.write(2, 0, "PT10S", "2026-01-01T00:00:30Z", false);
        holder.pass(RENEW);
        int writes = holder.store.writes;
        assertThat(holder.isHeld()).isFalse();
        assertThat(holder.election.phase()).isEqualTo(Phase.DRAINING);
        holder.pass(VALID.minus(RENEW).minus(MILLI));
        assertThat(holder.election.phase()).isEqualTo(Phase.DRAINING);
        holder.pass(MILLI);
        assertThat(holder.election.phase()).isEqualTo(Phase.STANDBY);
        assertThat(holder.store.writes).isEqualTo(writes);
    }

    @Test
    void aSurrenderThatIsSupersededReleasesNothing() {
        holder.election.stepDown();
        directory.write(2, 0, "PT10S", "2026-01-01T00:00:30Z", false);
        holder.pass(RENEW);
        deliver();
        holder.settle();
        assertThat(holder.calls).containsExactly("acquired 1", "surrendered 1 STEPPED_DOWN");
        assertThat(isReleased()).isFalse();
    }

    @Test
    void aTermThatEndsBeforeItsListenersAreNotifiedIsReleasedWithoutCallingThem() {
        holder.election.stepDown();
        deliver();
        holder.settle();
        holder.pass(TTL);
        holder.election.stepDown();
        deliver();
        holder.settle();
        assertThat(holder.calls).containsExactly("acquired 1", "surrendered 1 STEPPED_DOWN");
        assertThat(directory.read(2)).contains("\"released\":true");
    }

    @Test
    void aListenerThatThrowsOnAcquireMakesTheProcessSurrenderAndRelease() {
        holder.election.close();
        deliver();
        holder.settle();
        Contender failing = new Contender(
                "failing", LeaseSettings.builder("orders").ttl(TTL).build(), directory.store(), null, clock);
        failing.listeners.add(new LeaseListener() {
            @Override
            public void onAcquired(Lease lease) {
                throw new IllegalStateException("cannot work");
            }

            @Override
            public void onSurrendered(Lease lease, SurrenderReason reason) {
                failing.calls.add("failed one surrendered " + lease.epoch() + " " + reason);
            }
        });
        failing.settle();
        assertThat(failing.calls)
                .containsExactly(
                        "acquired 2", "surrendered 2 LISTENER_FAILED", "failed one surrendered 2 LISTENER_FAILED");
        assertThat(directory.read(2)).contains("\"released\":true");
        failing.pass(TTL.minus(MILLI));
        assertThat(failing.election.phase()).isEqualTo(Phase.STANDBY);
    }

    @Test
    void closingDrainsAndReleasesAndContendsNoMore() {
        holder.election.close();
        holder.settle();
        assertThat(holder.election.phase()).isEqualTo(Phase.DRAINING);
        deliver();
        holder.settle();
        assertThat(isReleased()).isTrue();
        assertThat(holder.election.phase()).isEqualTo(Phase.CLOSED);
        holder.pass(TTL.multipliedBy(2));
        assertThat(holder.election.phase()).isEqualTo(Phase.CLOSED);
    }

    @Test
    void aCloseDuringAClaimReleasesTheLeaseAndNotifiesNoListener() {
        holder.election.close();
        deliver();
        holder.settle();
        Contender late =
                new Contender("late", LeaseSettings.builder("orders").ttl(TTL).build(), directory.store(), null, clock);
        late.store.afterWrite = late.election::close;
        late.settle();
        assertThat(late.calls).isEmpty();
        assertThat(directory.read(2)).contains("\"released\":true");
        assertThat(late.election.phase()).isEqualTo(Phase.CLOSED);
    }

    @Test
    void theDeadlineIsCheckedJustBeforeARelease() {
        int released = 0;
        for (int read = 1; read <= 12; read++) {
            holder.election.stepDown();
            deliver();
            clock.jumpAtRead(read, TTL);
            boolean[] late = {false};
            holder.store.beforeWrite = () -> late[0] = !clock.isJumpToCome();
            int writes = holder.store.writes;
            holder.election.step();
            assertThat(late[0]).isFalse();
            released += holder.store.writes - writes;
            clock.jumpAtRead(0, Duration.ZERO);
            holder.store.beforeWrite = () -> {};
            holder.pass(TTL.multipliedBy(3));
            deliver();
        }
        assertThat(released).isPositive().isLessThan(12);
    }
}
