package io.leasehold.internal.election;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Lease;
import io.leasehold.LeaseListener;
import io.leasehold.LeaseSettings;
import io.leasehold.ManualClock;
import io.leasehold.PassedSession;
import io.leasehold.QuietLog;
import io.leasehold.SurrenderReason;
import io.leasehold.internal.crash.CrashDetectors;
import io.leasehold.internal.telemetry.LeaseCounters;
import io.leasehold.internal.telemetry.Observers;
import io.leasehold.memory.MemoryStores;
import io.leasehold.state.StateHead;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import io.leasehold.store.WriteOutcome;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Whichever single call runs out of memory, listeners hear what is due, one process leads, and each can lead again. */
@ExtendWith(QuietLog.class)
class ErrorsTest {
    private static final Duration TTL = Duration.ofSeconds(2);
    private static final Duration TICK = Duration.ofMillis(50);
    private static final LeaseSettings SETTINGS = LeaseSettings.builder("orders")
            .ttl(TTL)
            .renewInterval(Duration.ofMillis(200))
            .drainTimeout(Duration.ofMillis(500))
            .retryDelay(Duration.ofMillis(50))
            .build();

    /** Where in a call the memory runs out. */
    enum Place {
        BEFORE,
        AFTER
    }

    /** Throws once, at the call with some number. */
    private static final class Shortage {
        private final Place place;
        private final int at;
        private int calls;

        Shortage(Place place, int at) {
            this.place = place;
            this.at = at;
        }

        boolean hasCome() {
            return calls >= at;
        }

        void in(Runnable call) {
            boolean strikes = ++calls == at;
            if (strikes && place == Place.BEFORE) {
                throw new OutOfMemoryError("simulated");
            }
            call.run();
            if (strikes) {
                throw new OutOfMemoryError("simulated");
            }
        }

        <T> T of(Supplier<T> call) {
            boolean strikes = ++calls == at;
            if (strikes && place == Place.BEFORE) {
                throw new OutOfMemoryError("simulated");
            }
            T result = call.get();
            if (strikes) {
                throw new OutOfMemoryError("simulated");
            }
            return result;
        }
    }

    private final class Replica implements LeaseListener {
        private final Shortage shortage;
        private final Election election;
        private boolean working;

        Replica(String holder, Shortage shortage) {
            this.shortage = shortage;
            ListenerNotifier listeners = new ListenerNotifier();
            listeners.add(this);
            // An executor that throws has not taken the task.
            Executor workers = task -> {
                shortage.in(() -> {});
                task.run();
            };
            election = Elections.create(
                    new Candidate(
                            SETTINGS,
                            holder,
                            new ShortLeaseStore(leases, shortage),
                            new ShortStateStore(states, shortage),
                            clock,
                            new LeaseMemory(TTL)),
                    new LeaseCounters(),
                    listeners,
                    new Observers(),
                    workers,
                    new CrashDetectors(List.of()));
        }

        @Override
        public void onAcquired(Lease lease) {
            shortage.in(() -> working = true);
        }

        @Override
        public void onSurrendered(Lease lease, SurrenderReason reason) {
            shortage.in(() -> working = false);
        }

        boolean leads() {
            Lease lease = election.lease();
            return lease != null && lease.isHeld();
        }

        void commit() {
            Lease lease = election.lease();
            if (lease != null) {
                survive(() -> lease.state().commit("orders", "17"));
            }
        }
    }

    private final ManualClock clock = new ManualClock();
    private LeaseStore leases = MemoryStores.lease();
    private StateStore states = MemoryStores.state();

    /** What a runner does with an error out of a step or a tick. */
    private static void survive(Runnable call) {
        try {
            call.run();
        } catch (RuntimeException | OutOfMemoryError e) {
            assertThat(e).isNotInstanceOf(NullPointerException.class);
        }
    }

    private void pass(Duration time, Replica... replicas) {
        for (Duration passed = Duration.ZERO; passed.compareTo(time) < 0; passed = passed.plus(TICK)) {
            for (Replica replica : replicas) {
                survive(replica.election::step);
                survive(replica.election::tick);
            }
            clock.advance(TICK);
        }
    }

    private static void assertThatOneLeadsAndWorks(int call, Replica... replicas) {
        assertThat(List.of(replicas))
                .as("after call %s", call)
                .allSatisfy(replica -> assertThat(replica.working).isEqualTo(replica.leads()))
                .filteredOn(Replica::leads)
                .hasSize(1);
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void theElectionRecoversFromAnOutOfMemoryErrorInAnyCall(Place place) {
        int call = 0;
        for (boolean more = true; more; ) {
            leases = MemoryStores.lease();
            states = MemoryStores.state();
            Shortage shortage = new Shortage(place, ++call);
            Replica first = new Replica("first", shortage);
            Replica second = new Replica("second", shortage);
            pass(TTL, first);
            first.commit();
            pass(TTL, first, second);
            first.election.stepDown();
            pass(TTL, first, second);
            second.commit();
            pass(TTL.multipliedBy(2), first);
            pass(TTL.multipliedBy(3), first, second);
            more = shortage.hasCome();
            assertThatOneLeadsAndWorks(call, first, second);
            Replica leader = first.leads() ? first : second;
            leader.election.stepDown();
            pass(TTL.dividedBy(2), first, second);
            assertThat(leader.leads()).isFalse();
            assertThatOneLeadsAndWorks(call, first, second);
        }
        assertThat(call).isGreaterThan(100);
    }

    private record ShortLeaseStore(LeaseStore store, Shortage shortage) implements LeaseStore {
        @Override
        public LeaseSnapshot read() throws LeaseStoreException {
            return shortage.of(() -> unchecked(store::read));
        }

        @Override
        public void initialize() throws LeaseStoreException {
            store.initialize();
        }

        @Override
        public WriteOutcome replace(LeaseSnapshot expected, LeaseRecord next) throws LeaseStoreException {
            return shortage.of(() -> unchecked(() -> store.replace(expected, next)));
        }

        @Override
        public String location() {
            return store.location();
        }

        private interface Call<T> {
            T call() throws LeaseStoreException;
        }

        private static <T> T unchecked(Call<T> call) {
            try {
                return call.call();
            } catch (LeaseStoreException e) {
                throw new IllegalStateException(e);
            }
        }
    }

    private record ShortStateStore(StateStore store, Shortage shortage) implements StateStore {
        @Override
        public StateHead head() {
            return shortage.of(store::head);
        }

        @Override
        public StateSession open(long epoch, String holder, String leaseId) {
            StateSession session = shortage.of(() -> store.open(epoch, holder, leaseId));
            return new PassedSession(session) {
                @Override
                public void write(UnaryOperator<Map<String, String>> change) {
                    shortage.in(() -> super.write(change));
                }

                @Override
                public void verify() {
                    shortage.in(super::verify);
                }
            };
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
