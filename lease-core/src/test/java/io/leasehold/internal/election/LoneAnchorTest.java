package io.leasehold.internal.election;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.LeaseSettings;
import io.leasehold.ManualClock;
import io.leasehold.file.FaultyFiles;
import io.leasehold.file.FaultyFiles.Fault;
import io.leasehold.file.FaultyFiles.Operation;
import io.leasehold.file.LogCapture;
import io.leasehold.store.LeaseRecords;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import io.leasehold.store.WriteOutcome;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A term that has only its anchor hides neither a leader of an older release nor a lost state. */
@NullMarked
class LoneAnchorTest {
    private static final Duration TTL = LeaseRecords.TTL;
    private static final Duration RENEW = Duration.ofSeconds(5);

    private final ManualClock clock = new ManualClock();
    private Path leasePath;
    private Path statePath;
    private LeaseDirectory lease;
    private LeaseDirectory state;

    @BeforeEach
    void createDirectories(@TempDir Path parent) throws Exception {
        leasePath = parent.resolve("lease");
        statePath = parent.resolve("state");
        lease = new LeaseDirectory(leasePath);
        state = new LeaseDirectory(statePath);
        lease.store().initialize();
    }

    private Contender start(String holder) {
        LeaseSettings settings =
                LeaseSettings.builder("orders").ttl(TTL).renewInterval(RENEW).build();
        Contender contender =
                new Contender(holder, settings, lease.store(), LeaseDirectory.stateStore(statePath), clock);
        contender.settle();
        return contender;
    }

    private Contender leadAndCommit(String holder) {
        Contender leader = start(holder);
        leader.lease().state().commit("orders", holder);
        leader.pass(RENEW);
        return leader;
    }

    /** An older release ignores anchors, so it goes on renewing. */
    private void renewAsOlderRelease(long sequence, String ttl) {
        lease.write(1, sequence, ttl, LeaseRecords.EXPIRES_AT.toString(), false);
    }

    private void failBetweenTheLinks(long epoch) {
        FaultyFiles files = FaultyFiles.real();
        files.inject(FaultyFiles.calls(Operation.LINK, "term-" + epoch + ".json"), Fault.FAILS);
        LeaseStore store = files.leaseStore(leasePath);
        assertThatThrownBy(() -> store.replace(store.read(), LeaseRecords.claim("failed", epoch)))
                .isInstanceOf(LeaseStoreException.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"PT30S", "PT5M"})
    void aStandbyWaitsForTheLeaderBelowTwoFailedClaims(String ttl) {
        renewAsOlderRelease(1, ttl);
        failBetweenTheLinks(2);
        failBetweenTheLinks(3);
        Contender standby = start("standby");
        for (long sequence = 2; sequence < 6; sequence++) {
            renewAsOlderRelease(sequence, ttl);
            standby.pass(Duration.parse(ttl).minus(RENEW));
        }
        assertThat(standby.store.writes).isZero();

        standby.pass(TTL);
        assertThat(standby.calls).containsExactly("acquired 4");
    }

    @Test
    void anAnchorsTtlDoesNotShortenTheWaitForAnOlderReleaseWhoseFileWasDeleted() {
        failBetweenTheLinks(1);
        renewAsOlderRelease(1, "PT5M");
        Contender standby = start("standby");
        lease.delete(lease.file(1));

        standby.pass(Duration.ofMinutes(5).minus(RENEW));
        assertThat(standby.store.writes).isZero();

        standby.pass(TTL);
        assertThat(standby.calls).containsExactly("acquired 2");
    }

    @Test
    void aClaimWarnsOfADeletedTerm() {
        leadAndCommit("first");
        lease.delete(lease.file(1));
        state.delete(state.file(1));
        try (LogCapture log = new LogCapture("io.leasehold.file")) {
            Contender standby = start("standby");
            assertThat(log.warnings())
                    .as("a healthy claim also begins with only its anchor")
                    .isEmpty();

            standby.pass(TTL.multipliedBy(2));

            assertThat(standby.calls).containsExactly("acquired 2");
            assertThat(log.warnings()).singleElement().asString().contains("term-1.json is missing");
        }
    }

    @Test
    void aClaimIsAbandonedIfTheTermBelowAnAnchorHasChanged() throws Exception {
        renewAsOlderRelease(1, "PT30S");
        failBetweenTheLinks(2);
        LeaseStore store = lease.store();
        LeaseSnapshot before = store.read();
        renewAsOlderRelease(2, "PT30S");

        assertThat(store.replace(before, LeaseRecords.claim("b", 3))).isEqualTo(WriteOutcome.SUPERSEDED);
    }

    @Test
    void theAnchorOfTheFirstClaimDoesNotAcceptALostState() {
        leadAndCommit("first");
        Contender standby = start("standby");
        lease.delete(lease.file(1));
        state.delete(state.file(1));

        standby.pass(TTL.multipliedBy(3));

        assertThat(standby.store.writes).isZero();
        assertThat(standby.memory.lastFailure()).contains("was lost");
    }

    @Test
    void aLossIsDetectedAndAcceptedInTheTermBelowAnAnchor() {
        leadAndCommit("first");
        failBetweenTheLinks(2);
        state.delete(state.file(1));
        Contender standby = start("standby");
        standby.pass(TTL.multipliedBy(2));
        assertThat(standby.memory.lastFailure()).contains("was lost", "in term-1.json");

        lease.write(1, lease.read(1).replaceFirst("\"state\":\"[^\"]+\"", "\"state\":\"\""));
        standby.pass(TTL.multipliedBy(2));

        assertThat(standby.calls).containsExactly("acquired 3");
    }
}
