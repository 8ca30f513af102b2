package io.leasehold.internal.crash;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaseSettings;
import io.leasehold.ManualClock;
import io.leasehold.file.LogCapture;
import io.leasehold.internal.election.Contender;
import io.leasehold.memory.MemoryStores;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStore.CrashDetector;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;

/** When a standby has to wait for the ttl of a crashed leader, and when it may take over early. */
class CrashMonitorTest {
    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final Duration TTL = Duration.ofSeconds(30);
    private static final Duration RENEW = Duration.ofSeconds(5);

    private final ManualClock clock = new ManualClock();
    private final LeaseStore store = MemoryStores.lease();
    private final Set<String> ended = new HashSet<>();
    private final List<String> questions = new ArrayList<>();
    private boolean fails;

    private final Contender leader = contender("leader", Runnable::run);

    private Contender contender(String name, Executor workers) {
        CrashDetector detector = new CrashDetector() {
            @Override
            public String process() {
                return name;
            }

            @Override
            public boolean hasEnded(String process, boolean overdue) {
                questions.add(process + (overdue ? " is overdue" : ""));
                if (fails) {
                    throw new IllegalStateException("simulated failure of a detector");
                }
                return ended.contains(process);
            }
        };
        LeaseSettings settings =
                LeaseSettings.builder("orders").ttl(TTL).renewInterval(RENEW).build();
        return new Contender(name, settings, store, null, clock, workers, List.of(detector));
    }

    private Contender standbyOfALeaderThatRenewedOnce(Executor workers) {
        leader.pass(RENEW);
        Contender standby = contender("standby", workers);
        standby.settle();
        return standby;
    }

    @Test
    void aLeaderWhoseProcessHasEndedIsReplacedWithinASecondAndWithTheNextEpoch() {
        Contender standby = standbyOfALeaderThatRenewedOnce(Runnable::run);
        standby.pass(SECOND);
        assertThat(standby.isHeld()).isFalse();
        ended.add("leader");
        standby.pass(SECOND);
        assertThat(standby.lease().epoch()).isEqualTo(2);
    }

    @Test
    void withoutACertainYesTheLeaseRunsOut() {
        assertRunsOut(standbyOfALeaderThatRenewedOnce(Runnable::run));
    }

    @Test
    void aDetectorThatFailsIsNotCertain() {
        fails = true;
        ended.add("leader");
        assertRunsOut(standbyOfALeaderThatRenewedOnce(Runnable::run));
    }

    @Test
    void aHangingCrashCheckDoesNotBlockTheStandbysPolls() {
        ended.add("leader");
        Queue<Runnable> hanging = new ArrayDeque<>();
        assertRunsOut(standbyOfALeaderThatRenewedOnce(hanging::add));
        assertThat(hanging).isNotEmpty();
    }

    private void assertRunsOut(Contender standby) {
        standby.pass(TTL.minus(SECOND));
        assertThat(standby.isHeld()).isFalse();
        standby.pass(SECOND);
        assertThat(standby.isHeld()).isTrue();
    }

    @Test
    void aBareClaimIsWaitedForBecauseItsPredecessorMayStillLead() {
        leader.settle();
        ended.add("leader");
        Contender standby = contender("standby", Runnable::run);
        standby.settle();
        assertRunsOut(standby);
    }

    @Test
    void theEndOfAFormerLeaderSaysNothingOfTheNextOne() {
        Contender standby = standbyOfALeaderThatRenewedOnce(Runnable::run);
        ended.add("leader");
        Contender next = contender("next", Runnable::run);
        next.pass(SECOND);
        assertThat(next.isHeld()).isTrue();
        next.pass(RENEW);
        standby.settle();
        assertRunsOut(standby);
    }

    @Test
    void onlyALeaderThatMissedARenewalIsOverdue() {
        Contender standby = standbyOfALeaderThatRenewedOnce(Runnable::run);
        for (int second = 0; second < 20; second++) {
            leader.settle();
            standby.pass(SECOND);
        }
        assertThat(questions).isNotEmpty().containsOnly("leader");
        standby.pass(RENEW.plus(SECOND));
        assertThat(questions).endsWith("leader is overdue");
    }

    @Test
    void noCrashCheckRunsForAReleasedLease() {
        leader.settle();
        leader.election.stepDown();
        leader.pass(RENEW);
        assertThat(questions).isEmpty();
    }

    @Test
    void aLeaderThatWasDeclaredDeadWhileAliveTurnsTheDetectionOff() {
        Contender clone = standbyOfALeaderThatRenewedOnce(Runnable::run);
        ended.addAll(List.of("leader", "standby"));
        clone.pass(SECOND.plus(RENEW));
        assertThat(clone.isHeld()).isTrue();
        try (LogCapture log = new LogCapture(CrashMonitor.class)) {
            leader.settle();
            assertRunsOut(leader);
            assertThat(log.warnings()).singleElement().asString().contains("lease.detect-crashes=false");
        }
        leader.pass(RENEW);
        clone.settle();
        assertRunsOut(clone);
    }

    @Test
    void aLeaderThatWasReplacedAfterTheTtlKeepsTheDetectionOn() {
        Contender second = standbyOfALeaderThatRenewedOnce(Runnable::run);
        second.pass(TTL.plus(RENEW));
        ended.add("standby");
        contender("third", Runnable::run).pass(SECOND.plus(RENEW));
        ended.add("third");
        leader.pass(SECOND);
        assertThat(leader.lease().epoch()).isEqualTo(4);
    }

    @Test
    void aStandbyWithoutDetectionWaitsForTheTtl() {
        leader.pass(RENEW);
        ended.add("leader");
        Contender standby = contender("standby", Runnable::run);
        standby.detectors.disable();
        assertRunsOut(standby);
        assertThat(questions).isEmpty();
    }

    @Test
    void aLeaderWithoutDetectionIsNeverDeclaredDead() {
        leader.detectors.disable();
        ended.add("leader");
        assertRunsOut(standbyOfALeaderThatRenewedOnce(Runnable::run));
    }
}
