package io.leasehold.internal.election;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.HookedStateStore;
import io.leasehold.LeaseSettings;
import io.leasehold.ManualClock;
import io.leasehold.SurrenderReason;
import io.leasehold.memory.MemoryStores;
import io.leasehold.state.LeaderState;
import io.leasehold.state.StateStoreException;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A standby that was there before the state was, and has watched a leader that has it open. */
class WatchedStateTest {
    private static final Duration TTL = Duration.ofSeconds(10);
    private static final String EXPIRY = "2030-01-01T00:00:00Z";

    @TempDir
    Path parent;

    private LeaseDirectory directory;
    private Path state;
    private Contender standby;

    @BeforeEach
    void watchAClaim() throws LeaseStoreException {
        directory = new LeaseDirectory(parent.resolve("lease"));
        state = parent.resolve("state");
        directory.store().initialize();
        directory.write(1, 0, "PT10S", EXPIRY, false);
        standby = new Contender(
                "standby",
                LeaseSettings.builder("orders").ttl(TTL).build(),
                directory.store(),
                LeaseDirectory.stateStore(state),
                new ManualClock());
        standby.settle();
    }

    private void watchItLead() throws LeaseStoreException {
        String id = Objects.requireNonNull(directory.store().read().leaseId());
        LeaseDirectory.stateStore(state).open(1, "another", id).write(Map.of("orders", "17"));
        directory.write(1, 1, "PT10S", EXPIRY, false);
        standby.settle();
    }

    @Test
    void anEmptyDirectoryInPlaceOfTheStateIsRefused() throws Exception {
        watchItLead();
        Path right = Files.move(state, parent.resolve("away"));
        Files.createDirectory(state);
        standby.pass(TTL.multipliedBy(3));
        assertThat(standby.isHeld()).isFalse();
        assertThat(standby.status().stateFailure()).contains(state.toString(), "missing");
        assertThat(state).isEmptyDirectory();

        Files.delete(state);
        Files.move(right, state);
        standby.pass(TTL);
        assertThat(standby.lease().state().get("orders")).contains("17");
        assertThat(standby.status().stateFailure()).isNull();
    }

    /** Otherwise the health status would be UP for a moment in each poll. */
    @Test
    void aLostStateStaysReportedWhileItIsReadAgain() {
        LeaseSettings settings = LeaseSettings.builder("orders").ttl(TTL).build();
        LeaseStore leases = MemoryStores.lease();
        Contender leader = new Contender("leader", settings, leases, MemoryStores.state(), new ManualClock());
        leader.pass(TTL);
        leader.lease().state().commit("orders", "17");
        leader.pass(TTL);
        HookedStateStore empty = new HookedStateStore(MemoryStores.state());
        Contender next = new Contender("next", settings, leases, empty, new ManualClock());
        next.pass(TTL.multipliedBy(3));
        List<String> reported = new ArrayList<>();
        empty.beforeHead = () -> reported.add(String.valueOf(next.status().stateFailure()));

        next.pass(TTL);
        assertThat(reported).isNotEmpty().allMatch(failure -> failure.contains("was lost"));

        leader.pass(TTL);
        next.settle();
        assertThat(next.status().stateFailure()).isNull();
    }

    @Test
    void aStateThatCannotBeReadYetIsNotNeededToWatch() throws Exception {
        Path marker = Files.writeString(state.resolve("marker.json"), "{");
        directory.write(1, 1, "PT10S", EXPIRY, false);
        standby.settle();
        assertThat(standby.status().reachable()).isTrue();
        assertThat(standby.status().stateFailure()).contains(marker.toString());

        Files.delete(marker);
        watchItLead();
        assertThat(standby.status().stateFailure()).isNull();
    }

    @Test
    void theStatusShowsAFailedCommitUntilACommitSucceedsOrTheTermEnds() throws Exception {
        standby.pass(TTL.multipliedBy(3));
        LeaderState led = standby.lease().state();
        Path marker = state.resolve("marker.json");
        byte[] contents = Files.readAllBytes(marker);

        Files.writeString(marker, "{");
        assertThatThrownBy(() -> led.commit("orders", "18")).isInstanceOf(StateStoreException.class);
        assertThat(standby.status().stateFailure()).contains("commit failed", state.toString());

        Files.write(marker, contents);
        standby.pass(TTL);
        assertThat(standby.status().stateFailure()).contains("commit failed");
        led.commit("orders", "18");
        assertThat(standby.status().stateFailure()).isNull();

        Files.writeString(marker, "{");
        assertThatThrownBy(() -> led.commit("orders", "19")).isInstanceOf(StateStoreException.class);
        standby.term().end(SurrenderReason.SUPERSEDED);
        assertThat(standby.status().stateFailure()).isNull();
    }
}
