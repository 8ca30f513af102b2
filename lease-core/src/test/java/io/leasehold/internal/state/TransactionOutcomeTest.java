package io.leasehold.internal.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.LeaseSettings;
import io.leasehold.ManualClock;
import io.leasehold.NotHolderException;
import io.leasehold.SurrenderReason;
import io.leasehold.internal.telemetry.LeaseCounters;
import io.leasehold.internal.term.Term;
import io.leasehold.internal.transaction.OutcomeUnanswered;
import io.leasehold.memory.MemoryStores;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStore;
import io.leasehold.state.StateStoreException;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/** A leader queries the outcome of a transaction. If it stays unknown, the cached entries may be stale and must not be used. */
@NullMarked
class TransactionOutcomeTest {
    private static final Duration TTL = Duration.ofHours(1);
    private static final LeaseSettings SETTINGS =
            LeaseSettings.builder("orders").ttl(TTL).build();
    private static final Map<String, String> CHECKPOINT = Map.of("last", "1");

    private final StateStoreException failure = new StateStoreException("Connection lost");
    private final StateStoreException unanswered = new OutcomeUnanswered(failure);
    private final ManualClock clock = new ManualClock();
    private final StateStore store = MemoryStores.state();
    private final Term term = new Term(SETTINGS, "a", 1, clock.now(), clock, () -> {});
    private final FencedState state =
            FencedStates.of(term, store.open(1, "a", "orders"), new LeaseCounters(), Runnable::run, epoch -> {});
    private int queries;

    /** Ends a transaction. The first query of its outcome fails, and a second one would find it committed. */
    private void endTransaction(StateStoreException firstAnswer, Runnable duringFirstQuery) {
        StateSession.Joined joined = committed -> {
            if (++queries == 1) {
                duringFirstQuery.run();
                throw firstAnswer;
            }
            return true;
        };
        state.joinWith((limit, change) -> joined, CHECKPOINT, Set.of()).ended(false);
    }

    private void renewForATtl() {
        for (int i = 0; i < 4; i++) {
            clock.advance(TTL.dividedBy(4));
            assertThat(term.confirm(clock.now())).isTrue();
        }
    }

    private void assertRefusedAfterAnUnknownOutcome(ThrowingCallable call) {
        assertThatThrownBy(() -> endTransaction(failure, () -> {})).isSameAs(failure);
        assertThat(term.isHeld()).as("the term is only draining").isTrue();

        assertThatThrownBy(call)
                .isInstanceOf(NotHolderException.class)
                .hasMessageContaining("the outcome of a transaction is not known");
        assertThat(store.snapshot()).isEmpty();
    }

    @Test
    void anUnansweredQueryIsRetriedAndTheTermGoesOn() {
        endTransaction(unanswered, () -> {});

        assertThat(queries).isEqualTo(2);
        assertThat(term.isSurrendering()).isFalse();
    }

    @Test
    void aQueryThatFailsForAnotherReasonIsNotRetried() {
        assertThatThrownBy(() -> endTransaction(failure, () -> {})).isSameAs(failure);
        assertThat(term.reason()).isEqualTo(SurrenderReason.COMMIT_UNKNOWN);
    }

    @Test
    void anUnansweredQueryIsNotRetriedAfterTheTermHasEnded() {
        assertThatThrownBy(() -> endTransaction(unanswered, () -> term.end(SurrenderReason.SUPERSEDED)))
                .isSameAs(unanswered);
    }

    @Test
    void anUnansweredQueryIsNotRetriedAfterATtlOfRenewals() {
        assertThatThrownBy(() -> endTransaction(unanswered, this::renewForATtl)).isSameAs(unanswered);
        assertThat(term.reason()).isEqualTo(SurrenderReason.COMMIT_UNKNOWN);
    }

    @Test
    void aStaleStateRefusesACommitOutsideATransaction() {
        assertRefusedAfterAnUnknownOutcome(() -> state.commitAlone(CHECKPOINT, Set.of()));
    }

    @Test
    void aStaleStateRefusesToJoinATransaction() {
        assertRefusedAfterAnUnknownOutcome(
                () -> state.joinWith((limit, change) -> committed -> committed, CHECKPOINT, Set.of()));
    }

    @Test
    void aStaleStateRefusesACommitAfterATransaction() {
        assertRefusedAfterAnUnknownOutcome(() -> state.commitAfterTransaction(CHECKPOINT, Set.of()));
    }

    @Test
    void aStaleStateRefusesToReturnItsCachedEntries() {
        assertRefusedAfterAnUnknownOutcome(state::acknowledged);
    }
}
