package io.leasehold.internal.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.LeaseCounts.CommitOutcome;
import io.leasehold.LeaseSettings;
import io.leasehold.ManualClock;
import io.leasehold.PassedSession;
import io.leasehold.SurrenderReason;
import io.leasehold.internal.election.Contender;
import io.leasehold.internal.transaction.TransactionFailure;
import io.leasehold.memory.MemoryStores;
import io.leasehold.state.StateHead;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStore;
import io.leasehold.state.StateStoreException;
import io.leasehold.state.Transactions;
import io.leasehold.store.LeaseStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A leader that can renew its lease, but whose transactions can't include the state. */
class FailingTransactionsTest {
    private static final LeaseSettings SETTINGS =
            LeaseSettings.builder("orders").build();
    private static final Duration TTL = SETTINGS.ttl();
    private static final Duration RENEW = SETTINGS.renewInterval();
    private static final Map<String, String> CHECKPOINT = Map.of("last", "1");
    private static final Map<String, String> FENCE = Map.of();

    private final StateStoreException denied = new StateStoreException("Permission denied");
    private final StateStoreException conflict = TransactionFailure.conflict(denied);
    private final ManualClock clock = new ManualClock();
    private final LeaseStore leases = MemoryStores.lease();
    private final StateStore states = new Database();
    private final Contender leader = new Contender("leader", SETTINGS, leases, states, clock);

    @BeforeEach
    void lead() {
        leader.settle();
    }

    private FencedState state() {
        return (FencedState) leader.lease().state();
    }

    /** The transaction's object is the exception with which it fails, if it does. */
    private static Transactions.Ending join(FencedState state, Object transaction, Map<String, String> entries) {
        return Objects.requireNonNull(state.enlist(transaction)).join(entries, Set.of());
    }

    private void fail(Map<String, String> entries, StateStoreException failure) {
        assertThatThrownBy(() -> join(state(), failure, entries)).isSameAs(failure);
    }

    private void succeed(Map<String, String> entries) {
        join(state(), "healthy", entries).ended(true);
    }

    /** Runs the work once in each renew interval, while the lease is held. Returns how often it ran. */
    private int repeatFor(Duration time, Runnable work) {
        int runs = 0;
        for (long i = 0; i <= time.dividedBy(RENEW); i++) {
            if (leader.isHeld()) {
                work.run();
                runs++;
            }
            leader.settle();
            leader.pass(RENEW);
        }
        return runs;
    }

    private long failedCommits() {
        return Objects.requireNonNull(leader.counters.counts().commits().get(CommitOutcome.UNKNOWN));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theStandbyTakesOverAfterFailuresForATtl(boolean withCheckpoint) {
        Runnable work = () -> fail(withCheckpoint ? CHECKPOINT : FENCE, denied);
        int runs = repeatFor(TTL.minus(RENEW), work);
        assertThat(failedCommits()).isEqualTo(runs);
        assertThat(leader.calls).containsExactly("acquired 1");

        repeatFor(Duration.ZERO, work);

        assertThat(leader.calls).containsExactly("acquired 1", "surrendered 1 STATE_UNAVAILABLE");
        Contender standby = new Contender("standby", SETTINGS, leases, states, clock);
        standby.settle();
        assertThat(standby.isHeld()).isTrue();
    }

    @Test
    void otherKindsOfSuccessDoNotHideCheckpointsThatAlwaysFail() {
        repeatFor(TTL, () -> {
            succeed(FENCE);
            state().commit("job", "failed");
            fail(CHECKPOINT, denied);
        });

        assertThat(leader.calls).contains("surrendered 1 STATE_UNAVAILABLE");
    }

    @Test
    void aRareJobWhoseCheckpointAlwaysFailsMovesToo() {
        fail(CHECKPOINT, denied);
        leader.pass(Duration.ofHours(1));
        fail(CHECKPOINT, denied);

        assertThat(leader.calls).contains("surrendered 1 STATE_UNAVAILABLE");
    }

    @Test
    void aLoneLeaderOffersItsLeaseRarelyAndWorksMeanwhile() {
        int runs = repeatFor(Duration.ofMinutes(10), () -> fail(CHECKPOINT, denied));

        assertThat(runs).as("of 121").isGreaterThanOrEqualTo(115);
        assertThat(leader.lease().epoch()).isEqualTo(2);
    }

    @Test
    void twoInstancesWhoseCheckpointsFailStopPassingTheLeaseAround() {
        Contender other = new Contender("other", SETTINGS, leases, states, clock);

        for (long i = 0; i < Duration.ofMinutes(10).dividedBy(RENEW); i++) {
            for (Contender each : List.of(leader, other)) {
                each.settle();
                if (each.isHeld()) {
                    assertThatThrownBy(() -> join((FencedState) each.lease().state(), denied, CHECKPOINT))
                            .isSameAs(denied);
                }
            }
            leader.pass(RENEW);
        }

        assertThat(leader.lease().epoch()).isEqualTo(3);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void failuresWithSuccessesInBetweenEndNoTerm(boolean withCheckpoint) {
        repeatFor(TTL.multipliedBy(3), () -> {
            fail(withCheckpoint ? CHECKPOINT : FENCE, denied);
            fail(withCheckpoint ? CHECKPOINT : FENCE, denied);
            succeed(withCheckpoint ? CHECKPOINT : FENCE);
        });

        assertThat(leader.calls).containsExactly("acquired 1");
        assertThat(leader.status().stateFailure()).isNull();
    }

    @Test
    void conflictsWithCommitsOutsideATransactionEndNoTerm() {
        repeatFor(TTL.multipliedBy(3), () -> {
            state().commit("other", "1");
            fail(CHECKPOINT, conflict);
        });

        assertThat(leader.calls).containsExactly("acquired 1");
    }

    @Test
    void conflictsThatAreFarApartEndNoTerm() {
        for (int i = 0; i < 5; i++) {
            fail(CHECKPOINT, conflict);
            leader.pass(TTL.multipliedBy(2));
        }

        assertThat(leader.calls).containsExactly("acquired 1");
        assertThat(leader.status().stateFailure()).isNull();
    }

    @Test
    void conflictsThatNoTransactionWinsEndTheTerm() {
        repeatFor(TTL, () -> fail(CHECKPOINT, conflict));

        assertThat(leader.calls).contains("surrendered 1 STATE_UNAVAILABLE");
    }

    @Test
    void theApplicationsOwnRollbacksAreNoFailedCommits() {
        repeatFor(TTL.multipliedBy(3), () -> {
            join(state(), "rolled back", CHECKPOINT).ended(false);
            fail(CHECKPOINT, TransactionFailure.aborted(denied));
        });

        assertThat(failedCommits()).isZero();
        assertThat(leader.calls).containsExactly("acquired 1");
    }

    @Test
    void aCheckOfTheStateClearsOneFailureFromTheHealthButNotARepeatedOne() {
        fail(CHECKPOINT, denied);
        leader.pass(RENEW);
        assertThat(leader.status().stateFailure()).isNull();

        fail(CHECKPOINT, denied);
        leader.pass(RENEW);

        assertThat(leader.status().stateFailure()).contains("Permission denied");
    }

    @Test
    void aCheckOfTheStateClearsTheFailuresOfAShortOutage() {
        fail(FENCE, denied);
        fail(FENCE, denied);

        leader.pass(RENEW);

        assertThat(leader.status().stateFailure()).isNull();
    }

    @Test
    void aFenceThatWorksAgainClearsTheHealthDespiteAnEarlierFailedCheckpoint() {
        fail(CHECKPOINT, denied);
        repeatFor(RENEW, () -> fail(FENCE, denied));
        assertThat(leader.status().stateFailure()).isNotNull();

        succeed(FENCE);

        assertThat(leader.status().stateFailure()).isNull();
    }

    @Test
    void failuresInAPartitionsRecordStopOnlyThatPartition() {
        List<SurrenderReason> reasons = new ArrayList<>();
        FencedState record = state().ofPartition("partition", 1, new Database().open(1, "a", "orders"), reasons::add);

        repeatFor(
                TTL,
                () -> assertThatThrownBy(() -> join(record, denied, CHECKPOINT)).isSameAs(denied));

        assertThat(reasons).containsExactly(SurrenderReason.STATE_UNAVAILABLE);
        assertThat(leader.calls).containsExactly("acquired 1");
    }

    private static final class Database implements StateStore {
        private final StateStore memory = MemoryStores.state();

        @Override
        public StateHead head() {
            return memory.head();
        }

        @Override
        public StateSession open(long epoch, String holder, String leaseId) {
            return new PassedSession(memory.open(epoch, holder, leaseId)) {
                @Override
                public Enlistment enlist(Object transaction) {
                    return new Transaction(transaction);
                }
            };
        }

        @Override
        public Map<String, String> snapshot() {
            return memory.snapshot();
        }

        @Override
        public String location() {
            return memory.location();
        }
    }

    private record Transaction(Object transaction) implements StateSession.Enlistment {
        @Override
        public void tag() {}

        @Override
        public StateSession.Joined join(Duration limit, @Nullable UnaryOperator<Map<String, String>> change) {
            if (transaction instanceof StateStoreException failure) {
                throw failure;
            }
            return committed -> committed;
        }

        @Override
        public void close() {}
    }
}
