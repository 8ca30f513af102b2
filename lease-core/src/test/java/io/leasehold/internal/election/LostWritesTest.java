package io.leasehold.internal.election;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaseSettings;
import io.leasehold.ManualClock;
import io.leasehold.simulation.DatabaseRecords;
import io.leasehold.state.ConditionalStateStore;
import io.leasehold.state.StateRecord;
import io.leasehold.state.StateWrites;
import java.time.Duration;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What becomes of a lease and its checkpoints when their database loses writes. */
class LostWritesTest {
    private static final Duration TTL = Duration.ofSeconds(10);

    private final ManualClock clock = new ManualClock();
    private final DatabaseRecords records = new DatabaseRecords();
    private final Contender leader = contender("leader");
    private final Contender standby = contender("standby");

    private Contender contender(String id) {
        LeaseSettings settings = LeaseSettings.builder("orders").ttl(TTL).build();
        return new Contender(id, settings, records.leases(), records.states(), clock);
    }

    /** With a checkpoint, which the standby knows of. */
    @BeforeEach
    void lead() {
        leader.settle();
        leader.lease().state().commit("orders", "16");
        leader.pass(TTL);
        standby.settle();
    }

    @AfterEach
    void closeDatabase() {
        records.close();
    }

    private static void handOver(Contender from, Contender to) {
        from.election.close();
        from.settle();
        to.settle();
    }

    /** The work that was committed with the last checkpoint is lost, too. */
    @Test
    void aRevertedStateEndsTheTermAndLaterTermsBeginWithIt() throws Exception {
        ConditionalStateStore states = records.states();
        StateRecord older = Objects.requireNonNull(StateWrites.read(states));
        leader.lease().state().commit("orders", "17");
        leader.pass(TTL);
        standby.settle();

        assertThat(StateWrites.write(states, StateWrites.read(states), older)).isTrue();
        leader.pass(TTL);
        assertThat(leader.calls).contains("surrendered 1 STATE_CHANGED");
        assertThat(leader.lease().epoch()).isEqualTo(2);
        assertThat(leader.lease().state().get("orders")).contains("16");

        handOver(leader, standby);
        assertThat(standby.lease().state().get("orders")).contains("16");
    }

    @Test
    void aStandbyResumesAtAStateThatWentBackAfterTheLeaderHasDied() throws Exception {
        ConditionalStateStore states = records.states();
        StateRecord older = Objects.requireNonNull(StateWrites.read(states));
        leader.lease().state().commit("orders", "17");
        leader.pass(TTL);
        standby.settle();
        assertThat(StateWrites.write(states, StateWrites.read(states), older)).isTrue();

        standby.pass(TTL.multipliedBy(2));

        assertThat(standby.lease().state().get("orders")).contains("16");
    }

    @Test
    void aStateThatWasLostAloneIsWaitedFor() {
        assertThat(records.deleteState()).isTrue();
        standby.pass(TTL.multipliedBy(3));
        assertThat(standby.isHeld()).isFalse();
        assertThat(standby.status().stateFailure()).contains("was lost");
    }

    @Test
    void aStateThatIsDeletedWhileANewLeaderOpensItDoesNotBeginEmpty() {
        standby.store.afterWrite = records::deleteState;
        handOver(leader, standby);
        standby.pass(TTL.multipliedBy(3));
        assertThat(standby.calls).isEmpty();
        assertThat(standby.status().stateFailure()).contains("was lost");
    }

    @Test
    void aLeaseThatWasLostTogetherWithItsStateBeginsAnew() {
        assertThat(records.deleteLease() && records.deleteState()).isTrue();
        standby.pass(TTL);
        assertThat(standby.lease().epoch()).isEqualTo(2);
        assertThat(standby.lease().state().entries()).isEmpty();
    }

    @Test
    void aStandbyAcceptsANewLeadersStateAfterLeaseAndStateWereLost() {
        assertThat(records.deleteLease() && records.deleteState()).isTrue();
        Contender next = contender("next");
        next.settle();
        next.lease().state().commit("orders", "1");
        next.pass(TTL);
        standby.settle();
        next.pass(TTL);
        standby.settle();

        handOver(next, standby);
        assertThat(standby.lease().state().get("orders")).contains("1");
    }
}
