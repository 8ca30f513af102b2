package io.leasehold;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaseStatus.Phase;
import io.leasehold.memory.MemoryStores;
import io.leasehold.state.StateStore;
import io.leasehold.state.StateStoreException;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Real threads: a store that hangs for longer than the ttl keeps no work running. */
class HungStoreTest {
    private static final Duration TTL = Duration.ofHours(1);
    private static final Duration RENEW = Duration.ofMillis(200);

    /** Where a renew can hang. */
    private enum Call {
        BEFORE_WRITE,
        AFTER_WRITE;

        void hook(HookedLeaseStore store, Runnable hook) {
            switch (this) {
                case BEFORE_WRITE -> store.beforeWrite = hook;
                case AFTER_WRITE -> store.afterWrite = hook;
            }
        }
    }

    private final ManualTime time = new ManualTime();
    private final LeaseStore memory = MemoryStores.lease();
    private final HookedLeaseStore store = new HookedLeaseStore(memory);
    private final CallRecorder recorder = new CallRecorder();

    private LeaderLease contender(Duration drainTimeout, @Nullable StateStore states) {
        LeaseSettings settings = LeaseSettings.builder("orders")
                .holderPrefix("a")
                .ttl(TTL)
                .renewInterval(RENEW)
                .drainTimeout(drainTimeout)
                .build();
        LeaderLease lease = time.lease(settings, store, states);
        lease.addListener(recorder);
        return lease;
    }

    /** A standby counts the ttl from the end of its first read, which is certain once it has read again. */
    private void standByForATtl(LeaderLease lease) {
        await().until(() -> lease.status().phase() == Phase.STANDBY);
        AtomicInteger reads = new AtomicInteger();
        store.beforeRead = reads::incrementAndGet;
        time.advanceUntil(Duration.ZERO, () -> reads.get() > 1);
        time.advance(TTL);
    }

    @ParameterizedTest
    @EnumSource(Call.class)
    void aRenewThatHangsKeepsNeitherTheLeaseNorTheWorkPastTheDeadline(Call call) {
        try (LeaderLease lease = contender(Duration.ZERO, null);
                Gate gate = new Gate()) {
            lease.start();
            await().until(() -> recorder.calls.contains("acquired 1"));
            call.hook(store, gate::pass);
            time.advance(RENEW);
            gate.awaitReached();
            Lease term = lease.current().orElseThrow();
            time.advance(TTL);

            await().until(() -> recorder.calls.contains("surrendered 1 EXPIRED"));
            assertThat(gate.isOpen()).isFalse();
            assertThat(term.isHeld()).isFalse();
            assertThat(lease.isHeld()).isFalse();
            assertThat(lease.status().remaining()).isZero();
            await().until(() -> lease.status().unverifiedStreak() == 1);

            call.hook(store, () -> {});
            gate.open();
            standByForATtl(lease);
            assertThat(lease.status().unverifiedRenews()).isOne();
            await().until(() -> recorder.calls.contains("acquired 2"));
            assertThat(recorder.calls).containsExactly("acquired 1", "surrendered 1 EXPIRED", "acquired 2");
            assertThat(lease.requireEpoch()).isEqualTo(2);
        }
    }

    @Test
    void whileARenewalHangsListenersAreNotifiedAtTheDrainPointWithTheLeaseStillHeld() throws LeaseStoreException {
        AtomicReference<Lease> term = new AtomicReference<>();
        AtomicReference<Boolean> heldWhenTold = new AtomicReference<>();
        try (LeaderLease lease = contender(TTL.dividedBy(2), null);
                Gate gate = new Gate()) {
            recorder.onAcquired = () -> term.set(lease.current().orElse(null));
            recorder.onSurrendered =
                    () -> heldWhenTold.set(Objects.requireNonNull(term.get()).isHeld());
            lease.start();
            await().until(() -> recorder.calls.contains("acquired 1"));
            store.beforeWrite = gate::pass;
            time.advance(RENEW);
            gate.awaitReached();
            time.advance(TTL.dividedBy(2));
            await().until(() -> recorder.calls.contains("surrendered 1 UNCONFIRMED"));
            await().untilAtomic(heldWhenTold, value -> assertThat(value).isTrue());
            time.advance(TTL.dividedBy(2));
            await().until(() -> !lease.isHeld());
            assertThat(gate.isOpen()).isFalse();
            LeaseSnapshot left = memory.read();
            assertThat(Objects.requireNonNull(left.record()).released()).isFalse();
        }
    }

    @Test
    void aClaimThatHangsAndSucceedsLateDoesNotLead() throws LeaseStoreException {
        try (LeaderLease lease = contender(Duration.ZERO, null);
                Gate gate = new Gate()) {
            store.afterWrite = gate::pass;
            lease.start();
            gate.awaitReached();
            assertThat(memory.read().epoch()).isEqualTo(1);
            assertThat(lease.isHeld()).isFalse();
            time.advance(TTL);
            store.afterWrite = () -> {};
            gate.open();
            standByForATtl(lease);
            await().until(lease::isHeld);
            assertThat(lease.requireEpoch()).isEqualTo(2);
            await().until(() -> !recorder.calls.isEmpty());
            assertThat(recorder.calls).containsExactly("acquired 2");
            assertThat(lease.counts().acquired()).isEqualTo(1);
        }
    }

    @Test
    void aHangingFirstReadDoesNotBlockTheStart() {
        try (Gate gate = new Gate();
                LeaderLease lease = contender(Duration.ZERO, null)) {
            store.beforeRead = gate::pass;
            lease.start();
            gate.awaitReached();
            assertThat(lease.status().phase()).isEqualTo(Phase.STANDBY);
            assertThat(lease.isHeld()).isFalse();
            gate.open();
            await().until(lease::isHeld);
        }
    }

    @Test
    void aStoreThatCannotBeWatchedIsPolled() {
        store.afterWatch = () -> {
            throw new IllegalStateException("no watches are left");
        };
        try (LeaderLease lease = contender(Duration.ZERO, null)) {
            lease.start();
            await().until(lease::isHeld);
        }
    }

    @Test
    void aCommitThatHangsDoesNotKeepTheTerm() throws Exception {
        HookedStateStore states = new HookedStateStore(MemoryStores.state());
        try (LeaderLease lease = contender(Duration.ofMillis(500), states);
                Gate gate = new Gate()) {
            lease.start();
            await().until(() -> recorder.calls.contains("acquired 1"));
            states.beforeWrite = gate::pass;
            FutureTask<Void> commit = new FutureTask<>(() -> lease.state().commit("position", "1"), null);
            new Thread(commit).start();
            gate.awaitReached();
            assertThat(lease.isHeld()).isTrue();

            lease.stepDown();
            await().until(() -> recorder.calls.size() == 2);
            time.advance(TTL);
            await().until(() -> !lease.isHeld());
            assertThat(recorder.calls).containsExactly("acquired 1", "surrendered 1 STEPPED_DOWN");
            assertThat(failureOf(commit))
                    .isInstanceOf(StateStoreException.class)
                    .hasMessageContaining("the outcome is unknown");
            assertThat(gate.isOpen()).isFalse();

            states.beforeWrite = () -> {};
            standByForATtl(lease);
            await().until(lease::isHeld);
            lease.state().commit("position", "2");
            gate.open();
            assertThat(states.snapshot()).isEqualTo(Map.of("position", "2"));
        }
    }

    private static Throwable failureOf(FutureTask<Void> commit) throws Exception {
        try {
            commit.get(1, TimeUnit.MINUTES);
        } catch (ExecutionException e) {
            return Objects.requireNonNull(e.getCause());
        }
        throw new AssertionError("The commit succeeded");
    }
}
