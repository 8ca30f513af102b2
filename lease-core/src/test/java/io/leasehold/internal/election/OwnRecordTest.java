package io.leasehold.internal.election;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Lease;
import io.leasehold.LeaseListener;
import io.leasehold.LeaseSettings;
import io.leasehold.ManualClock;
import io.leasehold.SurrenderReason;
import io.leasehold.internal.election.FaultyLeaseStore.Write;
import io.leasehold.memory.MemoryStores;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A process whose term has expired claims its own record without waiting for a ttl. */
class OwnRecordTest {
    private static final Duration TTL = Duration.ofSeconds(30);
    private static final Duration RENEW = Duration.ofSeconds(5);
    private static final Duration FREEZE = Duration.ofMinutes(1);
    private static final Duration MILLI = Duration.ofMillis(1);
    private static final LeaseSettings SETTINGS =
            LeaseSettings.builder("orders").ttl(TTL).renewInterval(RENEW).build();

    @TempDir
    Path parent;

    private final ManualClock clock = new ManualClock();
    private LeaseDirectory directory;

    @BeforeEach
    void createDirectory() {
        directory = new LeaseDirectory(parent.resolve("lease"));
    }

    private Contender leader(LeaseStore store, StateStore state) {
        Contender leader = new Contender("a", SETTINGS, store, state, clock);
        leader.pass(RENEW);
        assertThat(leader.isHeld()).isTrue();
        return leader;
    }

    private Contender leader() {
        return leader(directory.store(), state());
    }

    private StateStore state() {
        return LeaseDirectory.stateStore(parent.resolve("state"));
    }

    private static void assertWaitsForATtl(Contender contender) {
        contender.pass(TTL.minus(MILLI));
        assertThat(contender.isHeld()).isFalse();
        contender.pass(RENEW);
        assertThat(contender.isHeld()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aLoneInstanceLeadsAgainAtOnceAfterAFreeze(boolean files) {
        Contender lone = files ? leader() : leader(MemoryStores.lease(), MemoryStores.state());
        lone.lease().state().commit("position", "17");
        clock.advance(FREEZE);
        lone.settle();
        assertThat(lone.calls).containsExactly("acquired 1", "surrendered 1 EXPIRED", "acquired 2");
        assertThat(lone.lease().state().entries()).containsEntry("position", "17");
    }

    @Test
    void aLoneInstanceLeadsAgainAtOnceAfterASuspend() {
        Contender lone = leader();
        clock.advanceWall(FREEZE);
        lone.settle();
        assertThat(lone.lease().epoch()).isEqualTo(2);
    }

    @Test
    void aLoneInstanceLeadsAtItsFirstPollAfterALongOutage() {
        Contender lone = leader();
        lone.store.readsFail = true;
        lone.store.write = Write.FAILS;
        lone.pass(FREEZE);
        lone.store.readsFail = false;
        lone.store.write = Write.PASSES;
        lone.settle();
        assertThat(lone.calls).containsExactly("acquired 1", "surrendered 1 UNCONFIRMED", "acquired 2");
    }

    @Test
    void theOldWorkEndsFirst() {
        Queue<Runnable> calls = new ArrayDeque<>();
        Contender lone = new Contender("a", SETTINGS, directory.store(), null, clock, calls::add);
        lone.settle();
        calls.remove().run();
        clock.advance(FREEZE);
        lone.pass(RENEW);
        assertThat(lone.isHeld()).isFalse();
        while (!calls.isEmpty()) {
            calls.remove().run();
        }
        lone.settle();
        assertThat(lone.lease().epoch()).isEqualTo(2);
    }

    @Test
    void workThatFailedToStopGetsATtl() {
        Contender lone = leader();
        lone.listeners.add(new LeaseListener() {
            @Override
            public void onAcquired(Lease lease) {}

            @Override
            public void onSurrendered(Lease lease, SurrenderReason reason) {
                throw new IllegalStateException("cannot stop");
            }
        });
        lone.settle();
        clock.advance(FREEZE);
        assertWaitsForATtl(lone);
    }

    @Test
    void aLeaderThatCannotRenewLetsTheStandbyGoFirst() {
        Contender failing = leader();
        Contender standby = new Contender("b", SETTINGS, directory.store(), state(), clock);
        failing.store.write = Write.FAILS;
        failing.pass(RENEW);
        // The latest poll that can show the last renewal.
        standby.settle();
        failing.pass(TTL.minus(RENEW));
        failing.store.write = Write.PASSES;
        failing.pass(RENEW);
        assertThat(failing.isHeld()).isFalse();
        standby.settle();
        assertThat(standby.isHeld()).isTrue();
    }

    @Test
    void aLeaderThatSteppedDownWaitsAsUsual() {
        Contender lone = leader();
        lone.election.stepDown();
        clock.advance(FREEZE);
        assertWaitsForATtl(lone);
    }

    @Test
    void aRestStillApplies() {
        Contender lone = leader();
        clock.advance(FREEZE);
        lone.memory.rest(clock, TTL);
        assertWaitsForATtl(lone);
    }

    @Test
    void anotherClaimWithTheSameHolderAndEpochIsWaitedOut() {
        Contender frozen = leader();
        directory.write(1, directory.read(1).replaceFirst("\"claim\":\"\\w+\"", "\"claim\":\"another\""));
        clock.advance(FREEZE);
        assertWaitsForATtl(frozen);
    }

    @Test
    void aRenewalByACopyOfTheProcessIsWaitedOut() {
        Contender frozen = leader();
        directory.write(1, directory.read(1).replace("\"sequence\":1,", "\"sequence\":2,"));
        clock.advance(FREEZE);
        assertWaitsForATtl(frozen);
    }

    /** The leader before that claim may still be within its term. */
    @Test
    void anOwnClaimThatNeverLedIsWaitedOut() {
        Contender claimant = new Contender("a", SETTINGS, directory.store(), state(), clock);
        claimant.store.write = Write.CANNOT_BE_CONFIRMED;
        claimant.store.afterWrite = () -> clock.advance(FREEZE);
        while (claimant.store.writes == 0) {
            long unused = claimant.election.step();
        }
        claimant.store.write = Write.PASSES;
        claimant.store.afterWrite = () -> {};
        assertWaitsForATtl(claimant);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aClaimOfAnotherInstanceAfterTheReadWins(boolean files) {
        LeaseStore shared = MemoryStores.lease();
        Contender frozen = leader(files ? directory.store() : shared, MemoryStores.state());
        Contender standby = new Contender("b", SETTINGS, files ? directory.store() : shared, null, clock);
        standby.settle();
        clock.advance(FREEZE);
        frozen.store.beforeWrite = standby::settle;
        frozen.settle();
        assertThat(standby.isHeld()).isTrue();
        assertThat(frozen.isHeld()).isFalse();
    }

    @Test
    void aLaterTermThatOnlyTheStateShowsIsWaitedOut() {
        Contender frozen = leader();
        Contender successor = new Contender("b", SETTINGS, directory.store(), state(), clock);
        successor.settle();
        clock.advance(FREEZE);
        successor.settle();
        assertThat(successor.isHeld()).isTrue();
        directory.delete(directory.file(2));
        assertWaitsForATtl(frozen);
    }

    @Test
    void aRenewalThatLandsLateDoesNotDisturbTheNextTerm() {
        Contender lone = leader();
        String late = directory.read(1).replace("\"sequence\":1,", "\"sequence\":2,");
        clock.advance(FREEZE);
        lone.settle();
        directory.write(1, late);
        lone.pass(FREEZE);
        assertThat(lone.calls).containsExactly("acquired 1", "surrendered 1 EXPIRED", "acquired 2");
    }
}
