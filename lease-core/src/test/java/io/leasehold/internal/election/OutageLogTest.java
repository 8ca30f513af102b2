package io.leasehold.internal.election;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import io.leasehold.Internals;
import io.leasehold.LeaderLease;
import io.leasehold.LeaseSettings;
import io.leasehold.LeaseStatus.Phase;
import io.leasehold.ManualClock;
import io.leasehold.file.FileStores;
import io.leasehold.file.LogCapture;
import io.leasehold.internal.Workers;
import io.leasehold.memory.MemoryStores;
import io.leasehold.store.LeaseStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What an operator reads during and after an outage, with the default durations. */
@NullMarked
class OutageLogTest {
    private static final LeaseSettings DEFAULTS =
            LeaseSettings.builder("orders").build();

    @TempDir
    Path parent;

    @Test
    void theWarningSaysWhenTheLeaderStepsDown() throws Exception {
        Contender leader = leader();
        Files.move(parent.resolve("lease"), parent.resolve("away"));

        try (LogCapture log = new LogCapture(RenewalRecorder.class)) {
            leader.pass(DEFAULTS.renewInterval());
            assertThat(log.warnings())
                    .singleElement()
                    .asString()
                    .contains("counts as unverified", "steps down in 14.4 s");
        }
        assertThat(leader.status().unverifiedRenews()).isOne();
        leader.pass(Duration.ofMillis(14_300));
        assertThat(leader.election.phase()).isEqualTo(Phase.HOLDING);
        leader.pass(Duration.ofMillis(200));
        assertThat(leader.calls).containsExactly("acquired 1", "surrendered 1 UNCONFIRMED");
    }

    @Test
    void theFailureAdvisesToRestoreTheDirectory() throws Exception {
        Contender leader = leader();
        Files.move(parent.resolve("lease"), parent.resolve("away"));
        leader.pass(Duration.ofMinutes(1));
        assertThat(leader.status().lastFailure()).contains("missing or unmounted, restore it");

        Files.move(parent.resolve("away"), parent.resolve("lease"));
        leader.pass(Duration.ofMinutes(1));
        assertThat(leader.calls).endsWith("acquired 2");
    }

    @Test
    void aLeaderThatLeadsAgainDoesNotCallItselfSilent() {
        ManualClock clock = new ManualClock();
        Scheduler threads = new Scheduler(clock, Workers.daemons("test-timer"), Workers.SHARED);
        try (LogCapture log = new LogCapture(LeaderLease.class);
                LeaderLease lease = new LeaderLease(DEFAULTS, MemoryStores.lease(), null)) {
            Internals.runOn(lease, threads);
            lease.start();
            await().until(lease::isHeld);

            await().untilAsserted(() -> {
                clock.advance(DEFAULTS.ttl());
                threads.wakeAll();
                assertThat(log.messages(Level.INFO)).anyMatch(line -> line.endsWith("after its own term has expired"));
            });
        }
    }

    private Contender leader() {
        LeaseStore store = FileStores.lease(parent.resolve("lease"), "orders", FileStores.Options.DEFAULTS);
        Contender leader = new Contender("leader", DEFAULTS, store, null, new ManualClock());
        leader.pass(DEFAULTS.renewInterval());
        return leader;
    }
}
