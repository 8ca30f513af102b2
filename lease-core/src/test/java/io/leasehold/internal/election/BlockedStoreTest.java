package io.leasehold.internal.election;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.HookedLeaseStore;
import io.leasehold.LeaderLease;
import io.leasehold.LeaseSettings;
import io.leasehold.LeaseStatus;
import io.leasehold.LeaseStatus.Phase;
import io.leasehold.ManualClock;
import io.leasehold.ManualTime;
import io.leasehold.file.LogCapture;
import io.leasehold.memory.MemoryStores;
import io.leasehold.store.LeaseStore;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** A store that blocks, as a hard NFS mount does, never fails. It is unreachable after a ttl. */
class BlockedStoreTest {
    private static final Duration TTL = Duration.ofSeconds(30);

    /** The timer sleeps this long in real time. */
    private static final Duration RENEW = Duration.ofMillis(200);

    private static final Duration MILLI = Duration.ofMillis(1);
    private static final LeaseSettings SETTINGS =
            LeaseSettings.builder("blocked").ttl(TTL).renewInterval(RENEW).build();

    @AutoClose
    private final LogCapture log = new LogCapture(HangDetector.class);

    private final ManualTime time = new ManualTime();
    private final LeaseStore shared = MemoryStores.lease();
    private final HookedLeaseStore store = new HookedLeaseStore(shared);
    private final LeaderLease lease = time.lease(SETTINGS, store, null);
    private final AtomicBoolean blocked = new AtomicBoolean();
    private final CompletableFuture<Void> answered = new CompletableFuture<>();

    @AfterEach
    void close() {
        answered.complete(null);
        lease.close();
    }

    private void block() {
        blocked.set(true);
        answered.join();
    }

    private void assertUnreachableAfterATtl() {
        await().untilTrue(blocked);
        time.advance(TTL.minus(MILLI));
        assertThat(lease.status().reachable()).isTrue();
        assertThat(log.warnings()).isEmpty();

        time.advance(MILLI);
        LeaseStatus status = lease.status();
        assertThat(status.reachable()).isFalse();
        assertThat(status.lastFailure()).contains(store.location(), "hasn't answered for PT30S");
        assertThat(status.phase()).isEqualTo(Phase.STANDBY);
        assertThat(status.currentHolder()).isNull();
        await().until(() -> !log.warnings().isEmpty());
    }

    private void assertRecovers() {
        time.advance(TTL);
        answered.complete(null);
        await().until(() -> lease.status().reachable());
        assertThat(log.warnings()).singleElement().asString().contains("Lease blocked", store.location());
    }

    @Test
    void theFirstReadBlocks() {
        store.beforeRead = this::block;
        lease.start();
        assertUnreachableAfterATtl();
        assertRecovers();
        await().until(lease::isHeld);
    }

    @Test
    void thePollOfAStandbyBlocks() {
        new Contender("leader", SETTINGS, shared, null, new ManualClock()).settle();
        lease.start();
        await().until(() -> "leader".equals(lease.status().currentHolder()));
        store.beforeRead = this::block;
        time.advance(Duration.ZERO);
        assertUnreachableAfterATtl();
        assertRecovers();
    }

    @Test
    void aRenewalBlocks() {
        lease.start();
        await().until(lease::isHeld);
        store.beforeWrite = this::block;
        time.advance(RENEW);
        await().untilTrue(blocked);
        time.advance(TTL);
        LeaseStatus status = lease.status();
        assertThat(status.reachable()).isFalse();
        assertThat(status.role()).isEqualTo("standby");
        assertThat(status.currentHolder()).isNull();
        await().until(() -> !log.warnings().isEmpty());
        assertRecovers();
        await().until(lease::isHeld);
        assertThat(lease.requireEpoch()).isEqualTo(2);
    }

    @Test
    void aLongTimeBetweenTwoStepsIsNoHang() {
        ManualClock clock = new ManualClock();
        HangDetector hangs = new HangDetector("Lease", "The store", TTL.toNanos(), clock::nanoTime, Runnable::run);
        hangs.begin();
        clock.advance(TTL.minus(MILLI));
        assertThat(hangs.warnIfDue()).isEqualTo(MILLI.toNanos());
        hangs.end();
        clock.advance(TTL);
        assertThat(hangs.warnIfDue()).isEqualTo(Election.NEVER);
        assertThat(hangs.failure()).isNull();
        assertThat(log.warnings()).isEmpty();
    }

    @Test
    void theStateOfALeaderBlocksWhileItsRenewalsSucceed() {
        Queue<Runnable> waiting = new ArrayDeque<>();
        Contender leader = new Contender("leader", SETTINGS, shared, MemoryStores.state(), new ManualClock(), task -> {
            if (blocked.get()) {
                waiting.add(task);
            } else {
                task.run();
            }
        });
        try (LogCapture renewals = new LogCapture(RenewalRecorder.class)) {
            leader.pass(TTL.multipliedBy(2));
            blocked.set(true);
            leader.pass(TTL);
            assertThat(leader.status().stateFailure()).isNull();
            leader.pass(RENEW.multipliedBy(2));
            assertThat(leader.status().stateFailure()).contains("The state at memory hasn't answered");
            leader.pass(TTL);

            blocked.set(false);
            waiting.forEach(Runnable::run);
            leader.pass(RENEW);
            assertThat(leader.status().stateFailure()).isNull();
            assertThat(leader.lease().epoch()).isEqualTo(1);
            assertThat(renewals.warnings()).singleElement().asString().contains("can't commit");
        }
    }
}
