package io.leasehold.internal.election;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaseCounts.RenewOutcome;
import io.leasehold.LeaseSettings;
import io.leasehold.ManualClock;
import io.leasehold.internal.election.FaultyLeaseStore.Write;
import io.leasehold.memory.MemoryStores;
import io.leasehold.store.LeaseStore;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Each renewal that is not confirmed counts once, on a store with conditional writes. */
class UnverifiedCountTest {
    private static final Duration TTL = Duration.ofSeconds(10);
    private static final Duration RENEW = Duration.ofSeconds(2);
    private static final Duration RETRY = Duration.ofMillis(200);
    private static final LeaseSettings SETTINGS = LeaseSettings.builder("orders")
            .ttl(TTL)
            .renewInterval(RENEW)
            .drainTimeout(Duration.ofSeconds(4))
            .retryDelay(RETRY)
            .build();

    private final ManualClock clock = new ManualClock();
    private final LeaseStore store = MemoryStores.lease();
    private final Contender leader = new Contender("leader", SETTINGS, store, null, clock);

    @BeforeEach
    void lead() {
        leader.settle();
    }

    private void assertCounted(long confirmed, long unverified, long failed, long streak) {
        assertThat(leader.counters.counts().renewals())
                .isEqualTo(Map.of(
                        RenewOutcome.CONFIRMED,
                        confirmed,
                        RenewOutcome.UNVERIFIED,
                        unverified,
                        RenewOutcome.FAILED,
                        failed));
        assertThat(leader.status().unverifiedRenews()).isEqualTo(unverified + failed);
        assertThat(leader.status().unverifiedStreak()).isEqualTo(streak);
    }

    private void renewWith(Runnable duringTheWrite) {
        leader.store.afterWrite = duringTheWrite;
        clock.advance(RENEW);
        leader.election.step();
    }

    @Test
    void failedAndUnverifiedRenewalsFormOneStreak() {
        leader.store.write = Write.FAILS;
        leader.pass(RENEW);
        assertCounted(0, 0, 1, 1);
        leader.store.write = Write.CANNOT_BE_CONFIRMED;
        leader.pass(RETRY);
        assertCounted(0, 1, 1, 2);
        leader.store.write = Write.PASSES;
        leader.pass(RENEW);
        assertCounted(1, 1, 1, 0);
    }

    @Test
    void anAnswerAfterTheDeadlineCounts() {
        renewWith(() -> clock.advance(TTL));
        assertCounted(0, 0, 1, 1);
    }

    @Test
    void aRenewalThatHangsCountsAtTheDrainPointAndNotAgain() {
        renewWith(() -> {
            clock.advance(TTL.dividedBy(2));
            leader.election.tick();
            assertCounted(0, 0, 1, 1);
            clock.advance(TTL);
            leader.election.tick();
            throw new IllegalStateException("timed out");
        });
        assertCounted(0, 0, 1, 1);
    }

    @Test
    void aRenewalThatHangsDuringAStepDownCountsAtTheDeadline() {
        renewWith(() -> {
            leader.election.stepDown();
            assertCounted(0, 0, 0, 0);
            clock.advance(TTL);
            leader.election.tick();
            assertCounted(0, 0, 1, 1);
        });
        assertCounted(0, 0, 1, 1);
    }

    @Test
    void aSlowRenewalIsOneWriteAndDoesNotCount() {
        leader.store.reads = 0;
        leader.store.writes = 0;
        renewWith(() -> {
            clock.advance(RENEW);
            leader.election.tick();
        });
        assertCounted(1, 0, 0, 0);
        assertThat(leader.store.reads).isZero();
        assertThat(leader.store.writes).isOne();
    }

    @Test
    void aRefusedRenewalDoesNotCount() {
        new Contender("successor", SETTINGS, store, null, new ManualClock()).pass(TTL);
        renewWith(() -> {});
        assertThat(leader.calls).endsWith("surrendered 1 SUPERSEDED");
        assertCounted(0, 0, 0, 0);
    }

    @Test
    void theStreakEndsWhenTheFormerLeaderReachesTheStoreAsAStandby() {
        leader.store.write = Write.FAILS;
        leader.store.readsFail = true;
        leader.pass(TTL.multipliedBy(2));
        assertCounted(0, 0, 5, 5);
        leader.store.readsFail = false;
        leader.pass(RENEW);
        assertThat(leader.status().role()).isEqualTo("standby");
        assertCounted(0, 0, 5, 0);
    }

    @Test
    void theStreakEndsWithTheElection() {
        leader.store.write = Write.FAILS;
        leader.pass(RENEW);
        leader.election.close();
        leader.pass(TTL);
        assertCounted(0, 0, 1, 0);
    }
}
