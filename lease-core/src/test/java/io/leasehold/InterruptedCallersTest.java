package io.leasehold;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaseStatus.Phase;
import io.leasehold.file.FileStores;
import io.leasehold.state.StateStoreException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** An interrupt of a thread that calls the lease, or works for it, stays with that thread and harms no term. */
@Timeout(120)
class InterruptedCallersTest {
    private static final Duration TTL = Duration.ofHours(1);

    @TempDir
    Path directory;

    private final CallRecorder recorder = new CallRecorder();
    private HookedStateStore states;
    private LeaderLease lease;

    @BeforeEach
    void begin() {
        states = new HookedStateStore(
                FileStores.state(directory.resolve("state"), "orders", FileStores.Options.DEFAULTS));
        lease = new LeaderLease(
                LeaseSettings.builder("orders")
                        .ttl(TTL)
                        .renewInterval(Duration.ofMillis(200))
                        .build(),
                FileStores.lease(directory, "orders", FileStores.Options.DEFAULTS),
                states);
        lease.addListener(recorder);
    }

    @AfterEach
    void end() {
        boolean unused = Thread.interrupted();
        lease.close();
        await().until(() -> lease.status().phase() == Phase.CLOSED);
    }

    private void lead() {
        lease.start();
        awaitAcquired();
    }

    /** A lease is held a moment before its listeners are told. */
    private void awaitAcquired() {
        await().until(lease::isHeld);
        String call = "acquired " + lease.requireEpoch();
        await().until(() -> recorder.calls.contains(call));
    }

    private static void interrupted(Runnable call) {
        Thread.currentThread().interrupt();
        call.run();
        assertThat(Thread.interrupted()).as("the flag is kept").isTrue();
    }

    @Test
    void anInterruptedThreadStartsLooksAndStepsDown() {
        interrupted(lease::start);
        awaitAcquired();
        interrupted(() -> assertThat(lease.isHeld()).isTrue());
        interrupted(() -> assertThat(lease.status().phase()).isEqualTo(Phase.HOLDING));
        interrupted(lease::stepDown);
        await().until(() -> lease.status().phase() == Phase.STANDBY);
        assertThat(recorder.calls).containsExactly("acquired 1", "surrendered 1 STEPPED_DOWN");
    }

    @Test
    void anInterruptedCommitIsUnknownAndTheNextOneSettlesItInTheSameTerm() {
        lead();
        // A commit that has finished before its caller waits would not notice the interrupt.
        try (Gate gate = new Gate()) {
            states.beforeWrite = gate::pass;
            interrupted(() -> assertThatThrownBy(() -> lease.state().commit("orders", "1"))
                    .isInstanceOf(StateStoreException.class)
                    .hasMessageContaining("the outcome is unknown"));
        }
        lease.state().commit("invoices", "2");
        assertThat(lease.state().get("invoices")).contains("2");
        assertThat(lease.requireEpoch()).isEqualTo(1);
        interrupted(lease::close);
        await().until(() -> lease.status().phase() == Phase.CLOSED);
        lead();
        assertThat(lease.requireEpoch()).isEqualTo(2);
        assertThat(lease.state().get("invoices")).contains("2");
    }

    @Test
    void aListenerThatInterruptsItsOwnThreadDoesNotAffectCommitsOrLaterTerms() {
        recorder.onAcquired = () -> Thread.currentThread().interrupt();
        recorder.onSurrendered = () -> Thread.currentThread().interrupt();
        for (int term = 1; term <= 5; term++) {
            lead();
            lease.state().commit("orders", String.valueOf(term));
            lease.close();
            assertThat(lease.status().phase()).isEqualTo(Phase.CLOSED);
        }
        assertThat(recorder.calls).hasSize(10);
    }

    @Test
    @Tag("slow")
    void interruptsOfTheThreadsThatRenewEndNoTerm() {
        lead();
        AtomicInteger rounds = new AtomicInteger();
        await().pollInterval(Duration.ofMillis(5)).until(() -> {
            Thread.getAllStackTraces().keySet().stream()
                    .filter(thread -> thread.getName().startsWith("lease-"))
                    .forEach(Thread::interrupt);
            assertThat(lease.requireEpoch()).isEqualTo(1);
            return rounds.incrementAndGet() == 300;
        });
        Instant before = Objects.requireNonNull(lease.status().lastConfirmed());
        await().until(() -> !before.equals(lease.status().lastConfirmed()));
        lease.state().commit("orders", "17");
        assertThat(lease.requireEpoch()).isEqualTo(1);
        assertThat(recorder.calls).containsExactly("acquired 1");
    }
}
