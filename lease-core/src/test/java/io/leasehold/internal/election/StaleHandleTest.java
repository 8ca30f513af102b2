package io.leasehold.internal.election;

import static io.leasehold.file.FaultyFiles.calls;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.LeaseSettings;
import io.leasehold.ManualClock;
import io.leasehold.file.FaultyFiles;
import io.leasehold.file.FaultyFiles.Operation;
import io.leasehold.file.LogCapture;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A stale NFS file handle is no outage, whichever read it hits. */
class StaleHandleTest {
    private static final String GERMAN_TEXT = "Veraltete Dateizugriffsnummer";
    private static final Duration RENEW = Duration.ofSeconds(10);
    private static final LeaseSettings SETTINGS = LeaseSettings.builder("orders")
            .ttl(Duration.ofHours(1))
            .renewInterval(RENEW)
            .build();

    @TempDir
    Path parent;

    private final FaultyFiles files = FaultyFiles.real();

    private Contender contender(String holder) {
        Contender contender = new Contender(
                holder,
                SETTINGS,
                files.leaseStore(parent.resolve("lease")),
                files.stateStore(parent.resolve("state")),
                new ManualClock());
        contender.pass(RENEW);
        return contender;
    }

    /** The JDK reports a failed open as a FileSystemException, and a failed read as a plain IOException. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void leaderStandbyAndStateReadAgainWithoutAWarning(boolean atOpen) {
        Contender leader = contender("leader");
        Contender standby = contender("standby");
        StateStore state = files.stateStore(parent.resolve("state"));
        AtomicInteger readsUntilStale = new AtomicInteger();
        files.beforeEach(calls(Operation.READ).or(calls(Operation.LIST)), () -> {
            if (readsUntilStale.decrementAndGet() == 0) {
                throw atOpen ? new FileSystemException("file", null, GERMAN_TEXT) : new IOException(GERMAN_TEXT);
            }
        });
        try (LogCapture log = new LogCapture()) {
            for (int read = 1; readsUntilStale.get() <= 0; read++) {
                readsUntilStale.set(read);
                standby.pass(RENEW);
                leader.pass(RENEW);
                leader.lease().state().commit("read", String.valueOf(read));
                assertThat(state.snapshot()).containsEntry("read", String.valueOf(read));
            }
            assertThat(log.warnings()).noneMatch(warning -> warning.contains(parent.toString()));
        }
        assertThat(standby.status().lastFailure()).isNull();
        assertThat(leader.status().lastFailure()).isNull();
        assertThat(leader.status().unverifiedRenews()).isZero();
    }

    @Test
    void anErrorThatLastsIsReported() {
        assertReportedAfter(4, new IOException(GERMAN_TEXT));
    }

    @Test
    void aDeniedReadIsNotRepeated() {
        assertReportedAfter(1, new AccessDeniedException("file"));
    }

    private void assertReportedAfter(int reads, IOException error) {
        LeaseStore store = files.leaseStore(parent);
        files.forgetCalls();
        files.beforeEach(calls(Operation.READ), () -> {
            throw error;
        });
        assertThatThrownBy(store::read).hasCause(error);
        assertThat(files.calls()).hasSize(reads);
    }
}
