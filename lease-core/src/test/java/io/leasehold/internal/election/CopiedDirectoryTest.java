package io.leasehold.internal.election;

import static io.leasehold.file.FaultyFiles.calls;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.LeaseSettings;
import io.leasehold.ManualClock;
import io.leasehold.NeedsInodes;
import io.leasehold.file.FaultyFiles;
import io.leasehold.file.FaultyFiles.Operation;
import io.leasehold.file.LogCapture;
import io.leasehold.state.StateFenceException;
import io.leasehold.state.StateStore;
import io.leasehold.state.StateStoreException;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.WriteOutcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The path of instance A begins to lead to a copy of a directory, while instance B keeps the original. */
@NeedsInodes
class CopiedDirectoryTest {
    private static final Duration TTL = Duration.ofSeconds(30);
    private static final Duration RENEW = Duration.ofSeconds(5);

    enum Swap {
        /** A's symbolic link points to the copy. */
        LINK,
        /** The copy takes the original's place. B follows the original, as through a bind mount. */
        IN_PLACE
    }

    @TempDir
    Path parent;

    private final ManualClock clock = new ManualClock();
    private final FaultyFiles files = FaultyFiles.real();
    private Path original;
    private Path link;

    @BeforeEach
    void createLink() throws IOException {
        original = Files.createDirectory(parent.resolve("real"));
        link = Files.createSymbolicLink(parent.resolve("link"), original);
    }

    private void swap(Swap how) throws IOException {
        Path copy = Files.createDirectory(parent.resolve("copy"));
        try (Stream<Path> entries = Files.list(original)) {
            for (Path file : entries.toList()) {
                Files.copy(file, copy.resolve(file.getFileName()));
            }
        }
        if (how == Swap.LINK) {
            pointLinkTo(copy);
        } else {
            original = Files.move(original, parent.resolve("moved"));
            Files.move(copy, parent.resolve("real"));
        }
    }

    private void pointLinkTo(Path target) throws IOException {
        Files.delete(link);
        Files.createSymbolicLink(link, target);
    }

    private Contender start(String holder, LeaseStore lease, @Nullable StateStore state) {
        Contender contender =
                new Contender(holder, LeaseSettings.builder("orders").ttl(TTL).build(), lease, state, clock);
        contender.settle();
        return contender;
    }

    private Contender withLeaseAt(String holder, Path path) {
        return start(holder, files.leaseStore(path), null);
    }

    private Contender withStateAt(String holder, Path path) {
        return start(holder, new LeaseDirectory(parent.resolve("lease")).store(), files.stateStore(path));
    }

    private static void assertOnlyBLeadsInTheEnd(Contender a, Contender b) {
        for (int second = 0; second < 3 * TTL.toSeconds(); second++) {
            a.pass(Duration.ofSeconds(1));
            b.settle();
            assertThat(a.isHeld() && b.isHeld()).as("two leaders").isFalse();
        }
        assertThat(b.isHeld()).isTrue();
    }

    @ParameterizedTest
    @EnumSource
    void aLeaderNeitherRenewsNorClaimsInACopy(Swap how) throws IOException {
        Contender a = withLeaseAt("a", link);
        a.pass(RENEW);
        swap(how);
        assertOnlyBLeadsInTheEnd(a, withLeaseAt("b", original));
        assertThat(link.resolve("term-1.json")).hasSameBinaryContentAs(original.resolve("term-1.json"));
        assertThat(a.status().lastFailure()).contains(link.toString(), "copy", "stop all instances");
    }

    @ParameterizedTest
    @EnumSource
    void aStandbyDoesNotClaimInACopy(Swap how) throws IOException {
        withLeaseAt("earlier", original);
        Contender a = withLeaseAt("a", link);
        swap(how);
        assertOnlyBLeadsInTheEnd(a, withLeaseAt("b", original));
        assertThat(a.calls).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void aRenewalThatLandsInACopyIsNotConfirmed(Swap how) {
        Contender a = withLeaseAt("a", link);
        files.before(calls(Operation.MOVE), () -> swap(how));
        a.pass(RENEW);
        assertThat(a.status().unverifiedRenews()).isOne();
    }

    /** Its file names the original, so no instance can tell this directory from a copy. */
    @Test
    void aRenewalThatLandsInAnEmptyReplacementMakesItACopyUntilARestart() throws IOException {
        Path moved = parent.resolve("moved");
        Contender a = withLeaseAt("a", original);
        files.before(calls(Operation.CREATE), () -> {
            Files.move(original, moved);
            Files.createDirectory(original);
        });
        a.pass(TTL);
        Files.copy(moved.resolve("marker.json"), original.resolve("marker.json"));
        a.pass(TTL.multipliedBy(3));
        assertThat(a.isHeld()).isFalse();
        assertThat(a.status().lastFailure()).contains("copy", "stop all instances");

        Contender restarted = withLeaseAt("restarted", original);
        restarted.pass(TTL);
        assertThat(restarted.lease().epoch()).isEqualTo(2);
    }

    @ParameterizedTest
    @EnumSource
    void aClaimOfTheOriginalIsNotWrittenIntoACopy(Swap how) throws Exception {
        withLeaseAt("earlier", original);
        LeaseStore store = files.leaseStore(link);
        LeaseSnapshot seen = store.read();
        swap(how);
        assertThat(store.replace(seen, new LeaseRecord("a", "claim", 2, 0, TTL, Instant.EPOCH, false)))
                .isEqualTo(WriteOutcome.SUPERSEDED);
        assertThat(link.resolve("term-2.json")).doesNotExist();
    }

    @Test
    void anInstanceLeadsAgainWhenTheOriginalIsBack() throws IOException {
        Contender a = withLeaseAt("a", link);
        swap(Swap.LINK);
        a.pass(TTL);
        pointLinkTo(original);
        a.pass(TTL.multipliedBy(2));
        assertThat(a.lease().epoch()).isEqualTo(2);
    }

    @Test
    void aRenamedDirectoryIsNoCopy() throws IOException {
        Contender a = withLeaseAt("a", link);
        pointLinkTo(Files.move(original, parent.resolve("renamed")));
        a.pass(TTL.multipliedBy(2));
        assertThat(a.calls).containsExactly("acquired 1");
    }

    @Test
    void anInstanceThatStartsInACopyWarnsOfTwoLeaders() throws IOException {
        withLeaseAt("b", original);
        swap(Swap.LINK);
        try (LogCapture log = new LogCapture()) {
            withLeaseAt("a", link).pass(RENEW);
            assertThat(log.warnings())
                    .filteredOn(line -> line.contains("still uses the original"))
                    .hasSize(1);
        }
    }

    @ParameterizedTest
    @EnumSource
    void aCommitToACopyOfTheStateIsRefused(Swap how) throws IOException {
        Contender a = withStateAt("a", link);
        swap(how);
        assertThatThrownBy(() -> a.lease().state().commit("orders", "1")).isInstanceOf(StateFenceException.class);
        assertThat(link.resolve("term-1.json")).hasSameBinaryContentAs(original.resolve("term-1.json"));
    }

    @ParameterizedTest
    @EnumSource
    void aCommitThatLandsInACopyIsNotAcknowledged(Swap how) {
        Contender a = withStateAt("a", link);
        files.before(calls(Operation.MOVE), () -> swap(how));
        assertThatThrownBy(() -> a.lease().state().commit("orders", "1"))
                .isInstanceOfAny(StateFenceException.class, StateStoreException.class);
    }

    @Test
    void anIdleLeaderWithACopyOfTheStateHandsOverToTheOriginal() throws IOException {
        Contender a = withStateAt("a", link);
        a.lease().state().commit("orders", "1");
        Contender b = withStateAt("b", original);
        swap(Swap.LINK);
        assertOnlyBLeadsInTheEnd(a, b);
        assertThat(b.lease().state().get("orders")).contains("1");
        assertThat(a.status().stateFailure()).contains("copy");
    }

    @Test
    void aStateThatIsRestoredInPlaceEndsTheTermAndNeedsNoRestart() throws IOException {
        Contender a = withStateAt("a", link);
        a.lease().state().commit("orders", "1");
        swap(Swap.IN_PLACE);
        a.pass(TTL);
        assertThat(a.calls).containsExactly("acquired 1", "surrendered 1 STATE_CHANGED", "acquired 2");
        assertThat(a.lease().state().get("orders")).contains("1");
    }
}
