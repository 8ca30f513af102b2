package io.leasehold.internal.term;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.leasehold.HookedLeaseStore;
import io.leasehold.LeaseSettings;
import io.leasehold.ManualClock;
import io.leasehold.internal.election.Contender;
import io.leasehold.memory.MemoryStores;
import io.leasehold.store.LeaseRecord.Term;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStore.CrashDetector;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The lease tells who led when, and why each term ended. */
class TermHistoryTest {
    private static final LeaseSettings SETTINGS =
            LeaseSettings.builder("orders").ttl(Duration.ofSeconds(12)).build();
    private static final Duration RENEW = SETTINGS.renewInterval();

    private final ManualClock clock = new ManualClock();
    private final LeaseStore store = MemoryStores.lease();
    private final Contender first = contender("first");
    private final Contender second = contender("second");

    private Contender contender(String id, CrashDetector... detectors) {
        return new Contender(id, SETTINGS, store, null, clock, Runnable::run, List.of(detectors));
    }

    private Instant now() {
        return Instant.ofEpochMilli(clock.currentTimeMillis());
    }

    @Test
    void theLeaderAndTheStandbyBothSeeTheCurrentTerm() {
        Instant begun = now();
        first.settle();
        second.settle();
        assertThat(first.status().terms()).containsExactly(new Term("first", 1, begun, null, ""));
        assertThat(second.status().terms()).isEqualTo(first.status().terms());
    }

    @Test
    void aTermThatWasReleasedEndedThenAndSaysWhy() {
        Instant begun = now();
        first.settle();
        clock.advance(RENEW);
        first.settle();
        clock.advance(Duration.ofMillis(10));
        first.election.stepDown();
        first.settle();
        Term released = new Term("first", 1, begun, now(), "stepped down");
        assertThat(first.status().terms()).containsExactly(released);
        clock.advance(Duration.ofMillis(10));
        second.settle();
        second.election.close();
        second.settle();
        assertThat(second.status().terms()).containsExactly(released, new Term("second", 2, now(), now(), "shut down"));
    }

    @Test
    void aTermThatFellSilentEndedWithItsLastRenewal() {
        first.settle();
        clock.advance(RENEW);
        first.settle();
        Instant renewed = now();
        second.pass(SETTINGS.ttl());
        assertThat(second.isHeld()).isTrue();
        assertThat(second.status().terms())
                .extracting(Term::holder, Term::ended, Term::reason)
                .containsExactly(tuple("first", renewed, "went silent"), tuple("second", null, ""));
    }

    @Test
    void aTermWhoseProcessHasEndedSaysSo() {
        Contender crashed = contender("crashed", new Crashes("gone"));
        crashed.settle();
        clock.advance(RENEW);
        crashed.settle();
        Contender witness = contender("witness", new Crashes("alive"));
        witness.settle();
        witness.pass(Duration.ofSeconds(2));
        assertThat(witness.status().terms()).extracting(Term::reason).containsExactly("process ended", "");
    }

    /** Names a process, and knows that the one called gone has ended. */
    private record Crashes(String process) implements CrashDetector {
        @Override
        public boolean hasEnded(String other, boolean overdue) {
            return other.equals("gone");
        }
    }

    @Test
    void theLastTwentyTermsAreKept() {
        for (int term = 0; term < 30; term++) {
            Contender next = contender("process " + term);
            next.settle();
            next.election.close();
            next.settle();
        }
        first.settle();
        assertThat(first.status().terms())
                .hasSize(20)
                .extracting(Term::epoch)
                .isSorted()
                .endsWith(31L);
    }

    @Test
    void theApplicationOfTheLeaderIsKnownWhileItLeads() {
        Term own = new Term("first", 1, now(), null, "");
        String begun = TermHistory.begin(null, "", own, "shop");
        assertThat(TermHistory.application(begun)).isEqualTo("shop");
        assertThat(TermHistory.read(begun)).containsExactly(own);
        assertThat(TermHistory.application(TermHistory.end(begun, now(), "shut down")))
                .isEmpty();
        assertThat(TermHistory.application(TermHistory.begin(null, "", own, "")))
                .isEmpty();
        assertThat(TermHistory.application("")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "garbled",
                "1\tfirst\t2026-01-01T00:00:00Z\t",
                "x\tfirst\t2026-01-01T00:00:00Z\t\t",
                "1\tfirst\tyesterday\t\t",
                "1\tfir\0st\t2026-01-01T00:00:00Z\t\t",
                "1\tfir\ud83dst\t2026-01-01T00:00:00Z\t\t"
            })
    void aDamagedHistoryIsDiscardedAndDoesNotPreventAClaim(String damaged) throws Exception {
        first.settle();
        first.election.close();
        first.settle();
        LeaseSnapshot found = store.read();
        LeaseSnapshot changed = new LeaseSnapshot(
                found.leaseId(),
                found.epoch(),
                found.contents(),
                Objects.requireNonNull(found.record()).withTerms(damaged),
                found.ttl());
        Contender next = new Contender("next", SETTINGS, new Shown(store, changed), null, clock);
        next.settle();
        assertThat(next.isHeld()).isTrue();
        assertThat(next.status().terms()).extracting(Term::holder).containsExactly("next");
    }

    @Test
    void aHistoryWithAnOverlongHolderNameIsDiscarded() {
        String line = "1\t" + "a".repeat(20_000) + "\t2026-01-01T00:00:00Z\t\t";
        assertThat(TermHistory.read(line)).isEmpty();
    }

    /** A store that shows something else than is there. */
    private static final class Shown extends HookedLeaseStore {
        private final LeaseSnapshot shown;

        Shown(LeaseStore store, LeaseSnapshot shown) {
            super(store);
            this.shown = shown;
        }

        @Override
        public LeaseSnapshot read() {
            return shown;
        }
    }
}
