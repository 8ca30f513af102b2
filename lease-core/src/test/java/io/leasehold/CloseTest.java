package io.leasehold;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaseStatus.Phase;
import io.leasehold.file.FileStores;
import io.leasehold.internal.election.Contender;
import io.leasehold.memory.MemoryStores;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CloseTest {
    private static final Duration LONG = Duration.ofHours(1);

    /** For tests of expiry. The clock is manual, but close() sleeps this long in real time before it reads the clock again. */
    private static final Duration TTL = Duration.ofMillis(600);

    @TempDir
    Path directory;

    private final ManualTime time = new ManualTime();
    private final LeaseStore memory = MemoryStores.lease();
    private final HookedLeaseStore store = new HookedLeaseStore(memory);
    private final CallRecorder recorder = new CallRecorder();

    private LeaderLease contender(LeaseStore store, Duration ttl, CallRecorder recorder) {
        LeaderLease lease = time.lease(LeaseSettings.builder("orders").ttl(ttl).build(), store, null);
        lease.addListener(recorder);
        return lease;
    }

    private LeaderLease leading(Duration ttl) {
        LeaderLease lease = contender(store, ttl, recorder);
        lease.start();
        await().until(() -> recorder.calls.contains("acquired 1"));
        return lease;
    }

    private boolean isReleased() {
        try {
            LeaseRecord record = memory.read().record();
            return record != null && record.released();
        } catch (LeaseStoreException e) {
            throw new AssertionError(e);
        }
    }

    private static FutureTask<Boolean> closing(LeaderLease lease) {
        return new FutureTask<>(() -> {
            lease.close();
            return Thread.currentThread().isInterrupted();
        });
    }

    private void closeAndReachTheDeadline(LeaderLease lease) {
        FutureTask<Boolean> close = closing(lease);
        begin(close);
        await().until(() -> lease.status().phase() == Phase.DRAINING);
        assertThat(close).isNotDone();
        time.advance(TTL.minus(lease.settings().margin()));
        await().until(close::isDone);
    }

    private static Thread begin(FutureTask<?> task) {
        Thread thread = new Thread(task, "closer");
        thread.start();
        return thread;
    }

    @Test
    void aReleaseThatFailsIsRepeated() {
        LeaderLease lease = leading(LONG);
        AtomicInteger failures = new AtomicInteger(2);
        store.beforeWrite = () -> {
            if (failures.getAndDecrement() > 0) {
                throw new IllegalStateException("chosen by the test");
            }
        };
        FutureTask<Boolean> close = closing(lease);
        begin(close);
        time.advanceUntil(Duration.ofMillis(50), close::isDone);
        assertThat(failures).hasNegativeValue();
        assertThat(isReleased()).isTrue();
    }

    @Test
    void closingBeforeTheStartDoesNothing() {
        LeaderLease lease = contender(store, TTL, recorder);
        lease.close();
        assertThat(lease.status().phase()).isEqualTo(Phase.CLOSED);
        lease.start();
        await().until(lease::isHeld);
        lease.close();
    }

    @Test
    void closingStopsTheWorkReleasesAndIsIdempotent() {
        LeaderLease lease = leading(LONG);
        AtomicBoolean releasedWhileWorking = new AtomicBoolean();
        recorder.onSurrendered = () -> releasedWhileWorking.set(isReleased());
        lease.close();
        lease.close();
        assertThat(recorder.calls).containsExactly("acquired 1", "surrendered 1 CLOSED");
        assertThat(releasedWhileWorking).isFalse();
        assertThat(isReleased()).isTrue();
        assertThat(lease.isHeld()).isFalse();
        assertThat(lease.status().phase()).isEqualTo(Phase.CLOSED);
    }

    @Test
    void closingWaitsForWorkThatOutlastsTheTtl() throws Exception {
        LeaderLease lease = leading(TTL);
        FutureTask<Boolean> close = closing(lease);
        try (Gate gate = new Gate()) {
            recorder.onSurrendered = gate::pass;
            begin(close);
            gate.awaitReached();
            for (int renewal = 0; renewal < 18; renewal++) {
                time.advance(lease.settings().renewInterval());
                await().until(() ->
                        lease.isHeld() && lease.status().sinceConfirmed().isZero());
            }
            assertThat(close).isNotDone();
        }
        close.get();
        assertThat(isReleased()).isTrue();
    }

    @Test
    void closingAStandbyNotifiesNoListener() {
        LeaderLease leader = leading(LONG);
        CallRecorder idle = new CallRecorder();
        LeaderLease standby = contender(memory, LONG, idle);
        standby.start();
        standby.stepDown();
        await().until(() -> standby.status().currentHolder() != null);
        standby.close();
        assertThat(idle.calls).isEmpty();
        assertThat(leader.isHeld()).isTrue();
        leader.close();
    }

    @Test
    void closingFromInsideAListenerDoesNotWaitForItself() {
        LeaderLease lease = contender(store, LONG, recorder);
        recorder.onAcquired = lease::close;
        recorder.onSurrendered = lease::close;
        lease.start();
        await().until(() -> lease.status().phase() == Phase.CLOSED);
        assertThat(recorder.calls).containsExactly("acquired 1", "surrendered 1 CLOSED");
        assertThat(isReleased()).isTrue();
    }

    @Test
    void closingWhileTheStoreHangsReturnsByTheDeadline() throws Exception {
        try (LeaderLease lease = leading(TTL);
                Gate gate = new Gate()) {
            store.beforeWrite = gate::pass;
            time.advance(lease.settings().renewInterval());
            gate.awaitReached();
            FutureTask<Boolean> close = closing(lease);
            begin(close);
            await().until(() -> recorder.calls.size() == 2);
            time.advance(TTL);
            assertThat(close.get(1, TimeUnit.MINUTES)).isFalse();
            assertThat(gate.isOpen()).isFalse();
            assertThat(lease.isHeld()).isFalse();
            assertThat(recorder.calls).containsExactly("acquired 1", "surrendered 1 CLOSED");
            assertThat(isReleased()).isFalse();
        }
    }

    @Test
    void closingAStandbyWhoseStoreHangsReturnsSoonAndNeverLeads() throws Exception {
        LeaderLease lease = contender(store, TTL, recorder);
        try (Gate gate = new Gate()) {
            store.beforeWrite = gate::pass;
            lease.start();
            gate.awaitReached();
            FutureTask<Boolean> close = closing(lease);
            begin(close);
            close.get(1, TimeUnit.MINUTES);
            assertThat(gate.isOpen()).isFalse();
        }
        await().until(() -> lease.status().phase() == Phase.CLOSED);
        assertThat(recorder.calls).isEmpty();
        assertThat(isReleased()).isTrue();
    }

    @Test
    void anInterruptEndsTheWaitAndNotTheClosing() throws Exception {
        LeaderLease lease = leading(LONG);
        try (Gate gate = new Gate()) {
            recorder.onSurrendered = gate::pass;
            FutureTask<Boolean> close = closing(lease);
            Thread closer = begin(close);
            gate.awaitReached();
            assertThat(close.isDone()).isFalse();
            closer.interrupt();
            assertThat(close.get(1, TimeUnit.MINUTES)).isTrue();
            assertThat(lease.isHeld()).isTrue();
            assertThat(isReleased()).isFalse();
        }
        await().until(() -> lease.status().phase() == Phase.CLOSED);
        assertThat(isReleased()).isTrue();
    }

    @Test
    void aThreadThatWasInterruptedBeforeClosesAllTheSame() throws Exception {
        LeaseStore files = FileStores.lease(directory, "orders", FileStores.Options.DEFAULTS);
        LeaderLease lease = contender(files, LONG, recorder);
        lease.start();
        await().until(lease::isHeld);
        FutureTask<Boolean> close = new FutureTask<>(() -> {
            Thread.currentThread().interrupt();
            lease.close();
            return Thread.currentThread().isInterrupted();
        });
        begin(close);
        assertThat(close.get(1, TimeUnit.MINUTES)).isTrue();
        await().until(() -> lease.status().phase() == Phase.CLOSED);
        assertThat(files.read().record())
                .isNotNull()
                .extracting(LeaseRecord::released)
                .isEqualTo(true);
        lease.start();
        await().until(lease::isHeld);
        assertThat(lease.requireEpoch()).isEqualTo(2);
        lease.close();
    }

    @Test
    void aStartAfterACloseIsAnotherHolderThatLeadsAgain() {
        LeaderLease lease = leading(LONG);
        String first = lease.status().holder();
        Lease firstTerm = lease.current().orElseThrow();
        lease.close();
        assertThatThrownBy(lease::requireEpoch).isInstanceOf(NotHolderException.class);
        lease.start();
        await().until(() -> recorder.calls.contains("acquired 2"));
        assertThat(lease.status().holder()).isNotEqualTo(first);
        assertThat(firstTerm.isHeld()).isFalse();
        lease.close();
        assertThat(recorder.calls)
                .containsExactly("acquired 1", "surrendered 1 CLOSED", "acquired 2", "surrendered 2 CLOSED");
    }

    @Test
    void workThatDoesNotStopInTimeIsNotReleasedAndAnotherLeadsOnlyAfterTheTerm() {
        CallRecorder successor = new CallRecorder();
        CompletableFuture<Boolean> overlapped = new CompletableFuture<>();
        try (LeaderLease lease = leading(TTL);
                LeaderLease other = contender(memory, TTL, successor);
                Gate gate = new Gate()) {
            Lease term = lease.current().orElseThrow();
            successor.onAcquired = () -> overlapped.complete(term.isHeld());
            recorder.onSurrendered = gate::pass;
            other.start();
            closeAndReachTheDeadline(lease);
            assertThat(gate.isOpen()).isFalse();
            assertThat(term.isHeld()).isFalse();
            assertThat(isReleased()).isFalse();
            assertThat(successor.calls).isEmpty();
            time.advanceUntil(TTL.dividedBy(50), overlapped::isDone);
            assertThat(overlapped).isCompletedWithValue(false);
        }
    }

    @Test
    void aListenerThatHungInOnAcquiredIsNotifiedOfTheSurrenderEvenAfterTheClose() {
        LeaderLease lease = contender(store, TTL, recorder);
        try (Gate gate = new Gate()) {
            recorder.onAcquired = gate::pass;
            lease.start();
            gate.awaitReached();
            closeAndReachTheDeadline(lease);
            await().until(() -> lease.status().phase() == Phase.CLOSED);
            assertThat(gate.isOpen()).isFalse();
            assertThat(recorder.calls).containsExactly("acquired 1");
        }
        await().until(() -> recorder.calls.size() == 2);
        assertThat(recorder.calls).containsExactly("acquired 1", "surrendered 1 CLOSED");
        lease.start();
        time.advanceUntil(TTL.dividedBy(50), () -> recorder.calls.size() > 2);
        assertThat(recorder.calls.get(2)).startsWith("acquired");
        lease.close();
    }

    @Test
    void aLateCloseAfterASuccessorHasClaimedLeavesItsFileUntouched() throws Exception {
        LeaseSettings settings =
                LeaseSettings.builder("orders").ttl(Duration.ofSeconds(10)).build();
        ManualClock ownClock = new ManualClock();
        ManualClock otherClock = new ManualClock();
        LeaseStore files = FileStores.lease(directory, "orders", FileStores.Options.DEFAULTS);
        Contender frozen = new Contender("frozen", settings, files, null, ownClock);
        Contender successor = new Contender("successor", settings, files, null, otherClock);
        frozen.settle();
        frozen.pass(settings.renewInterval());
        successor.settle();
        successor.pass(settings.ttl());
        assertThat(successor.lease().epoch()).isEqualTo(2);
        String own = Files.readString(directory.resolve("term-1.json"));
        String others = Files.readString(directory.resolve("term-2.json"));

        ownClock.advance(settings.ttl());
        frozen.election.close();
        frozen.settle();
        assertThat(frozen.calls).containsExactly("acquired 1", "surrendered 1 EXPIRED");
        assertThat(frozen.election.phase()).isEqualTo(Phase.CLOSED);
        assertThat(directory.resolve("term-1.json")).hasContent(own);
        assertThat(directory.resolve("term-2.json")).hasContent(others);
        successor.pass(settings.ttl());
        assertThat(successor.isHeld()).isTrue();
    }
}
