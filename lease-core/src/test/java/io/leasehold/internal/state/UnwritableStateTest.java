package io.leasehold.internal.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.HookedStateStore;
import io.leasehold.LeaseSettings;
import io.leasehold.ManualClock;
import io.leasehold.NotHolderException;
import io.leasehold.internal.election.Contender;
import io.leasehold.memory.MemoryStores;
import io.leasehold.state.StateStoreException;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A leader that can renew its lease, but can't write its state. */
class UnwritableStateTest {
    private static final Duration TTL = Duration.ofHours(1);

    private final ManualClock clock = new ManualClock();
    private final HookedStateStore states = new HookedStateStore(MemoryStores.state());
    private final Contender leader = new Contender(
            "leader", LeaseSettings.builder("orders").ttl(TTL).build(), MemoryStores.lease(), states, clock);

    @BeforeEach
    void lead() {
        leader.settle();
    }

    private void failWrites() {
        states.beforeWrite = () -> {
            clock.advance(Duration.ofSeconds(20));
            throw new StateStoreException("The disk is full");
        };
    }

    private void failCommit() {
        failWrites();
        assertThatThrownBy(() -> leader.lease().state().commit("last", "1")).isInstanceOf(StateStoreException.class);
    }

    @Test
    void aMissingCheckpointOfACommittedTransactionStopsTheWorkAndLetsOthersLead() {
        FencedState state = (FencedState) leader.lease().state();
        failWrites();

        assertThatThrownBy(() -> state.commitAfterTransaction(Map.of("last", "1"), Set.of()))
                .hasMessageContaining("The disk is full");

        assertThatThrownBy(state::entries)
                .isInstanceOf(NotHolderException.class)
                .hasMessageContaining("checkpoint");
        assertThatThrownBy(() -> state.checkCommit(Map.of(), Set.of())).isInstanceOf(NotHolderException.class);
        leader.pass(TTL.dividedBy(2));
        assertThat(leader.calls).containsExactly("acquired 1", "surrendered 1 STATE_UNAVAILABLE");
    }

    @Test
    void itStepsDownOnceItsCommitsHaveFailedForATtl() {
        failCommit();
        leader.pass(TTL.dividedBy(2));
        failCommit();
        assertThat(leader.calls).containsExactly("acquired 1");

        leader.pass(TTL);
        failCommit();

        assertThat(leader.calls).containsExactly("acquired 1", "surrendered 1 STATE_UNAVAILABLE");
    }

    @Test
    void aSuccessfulCommitResetsThatTime() {
        failCommit();
        states.beforeWrite = () -> {};
        leader.lease().state().commit("last", "1");
        leader.pass(TTL.multipliedBy(2));

        failCommit();

        assertThat(leader.calls).containsExactly("acquired 1");
    }
}
