package io.leasehold.internal.election;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaseSettings;
import io.leasehold.ManualClock;
import io.leasehold.memory.MemoryStores;
import io.leasehold.state.StateHead;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStore;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A standby remembers epochs, ttls and versions of the state that the stores have lost. */
@NullMarked
class LeaseMemoryTest {
    private static final Duration TTL = Duration.ofSeconds(10);
    private static final Duration RENEW = Duration.ofSeconds(2);

    private final ManualClock clock = new ManualClock();
    private final LosableState state = new LosableState();
    private LeaseDirectory directory;
    private Contender standby;

    @BeforeEach
    void createStandby(@TempDir Path parent) {
        directory = new LeaseDirectory(parent);
        standby = contender("standby", TTL);
    }

    private Contender contender(String holder, Duration ttl) {
        LeaseSettings settings =
                LeaseSettings.builder("orders").ttl(ttl).renewInterval(RENEW).build();
        return new Contender(holder, settings, directory.store(), state, clock);
    }

    private Contender lead(String holder, Duration ttl) {
        Contender leader = contender(holder, ttl);
        leader.settle();
        assertThat(leader.isHeld()).isTrue();
        return leader;
    }

    private static void release(Contender leader) {
        leader.election.close();
        leader.settle();
    }

    /** Begins a term that the lease doesn't show. */
    private void openState(long epoch) {
        state.open(epoch, "unseen", Objects.requireNonNull(standby.memory.leaseId()));
    }

    private void loseBothStores() {
        directory.deleteEpochs();
        state.store = MemoryStores.state();
    }

    /** The standby sees a checkpoint of epoch 2. Then both stores are lost, and a new leader begins with epoch 1. */
    private Contender startOverAfterALoss() {
        release(lead("first", TTL));
        Contender second = lead("second", TTL);
        second.lease().state().commit("orders", "16");
        second.pass(RENEW);
        standby.settle();
        loseBothStores();
        Contender next = lead("next", TTL);
        assertThat(next.lease().epoch()).isOne();
        next.lease().state().commit("orders", "1");
        // The claim names no state, so the standby would accept any state if it saw that record.
        next.pass(RENEW);
        standby.settle();
        return next;
    }

    @Test
    void aStandbyClaimsAboveALostEpochThatFencedItsEarlierClaim() {
        standby.store.afterWrite = () -> openState(5);
        standby.settle();
        standby.store.afterWrite = () -> {};
        assertThat(standby.calls).isEmpty();

        loseBothStores();
        standby.pass(TTL.multipliedBy(2));

        assertThat(standby.calls).containsExactly("acquired 6");
    }

    @Test
    void aStandbyClaimsAboveALostEpochThatOnlyTheStateHasShown() {
        lead("first", TTL);
        standby.settle();
        openState(5);
        standby.pass(TTL);
        assertThat(standby.store.writes).isZero();

        loseBothStores();
        standby.pass(TTL.multipliedBy(2));

        assertThat(standby.calls).containsExactly("acquired 6");
    }

    @Test
    void aStandbyAcceptsTheStateOfALowerEpochAfterItSeesARenewal() {
        Contender next = startOverAfterALoss();

        next.pass(RENEW);
        standby.pass(TTL.multipliedBy(2));

        assertThat(standby.calls).containsExactly("acquired 3");
        assertThat(standby.lease().state().get("orders")).contains("1");
    }

    /** A record that never changes could come from an old backup. */
    @Test
    void aStandbyRefusesTheStateOfALowerEpochIfItSeesNoRenewal() {
        startOverAfterALoss();

        standby.pass(TTL.multipliedBy(2));

        assertThat(standby.calls).isEmpty();
        assertThat(standby.status().stateFailure()).contains("was lost");
    }

    @Test
    void aStandbyWaitsForTheLongerTtlOfALostRecord() {
        Duration longer = TTL.multipliedBy(3);
        release(lead("first", TTL));
        lead("second", longer);
        standby.settle();

        directory.delete(directory.file(2));
        standby.pass(longer.minusMillis(1));
        assertThat(standby.calls).isEmpty();

        standby.pass(Duration.ofMillis(1));
        assertThat(standby.calls).containsExactly("acquired 3");
    }

    private static final class LosableState implements StateStore {
        StateStore store = MemoryStores.state();

        @Override
        public StateHead head() {
            return store.head();
        }

        @Override
        public StateSession open(long epoch, String holder, String leaseId) {
            return store.open(epoch, holder, leaseId);
        }

        @Override
        public Map<String, String> snapshot() {
            return store.snapshot();
        }

        @Override
        public String location() {
            return store.location();
        }
    }
}
