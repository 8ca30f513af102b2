package io.leasehold.internal.election;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import io.leasehold.LeaderLease;
import io.leasehold.LeaseSettings;
import io.leasehold.ManualClock;
import io.leasehold.NeedsInodes;
import io.leasehold.file.LogCapture;
import io.leasehold.state.StateStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** All instances stop, the lease's directory is copied, and an instance starts on the copy. */
@NullMarked
class MovedLeaseTest {
    private static final Duration TTL = Duration.ofSeconds(30);
    private static final LeaseSettings SETTINGS =
            LeaseSettings.builder("orders").ttl(TTL).build();

    private final ManualClock clock = new ManualClock();
    private final Path root;

    MovedLeaseTest(@TempDir Path root) {
        this.root = root;
    }

    private LeaseDirectory lease(String name) {
        return new LeaseDirectory(root.resolve(name));
    }

    private StateStore state(String name) {
        return LeaseDirectory.stateStore(root.resolve(name));
    }

    private Contender start(String lease, @Nullable StateStore state) {
        Contender contender =
                new Contender("größe " + lease, SETTINGS, lease(lease).store(), state, clock);
        contender.settle();
        return contender;
    }

    private static void stop(Contender leader) {
        leader.election.close();
        leader.settle();
    }

    private void copy(String from, String to) throws IOException {
        Path target = Files.createDirectories(root.resolve(to));
        try (Stream<Path> files = Files.list(root.resolve(from))) {
            for (Path file : files.toList()) {
                Files.copy(file, target.resolve(file.getFileName()), StandardCopyOption.REPLACE_EXISTING);
            }
        }
    }

    /** Leaves the checkpoint 41 in "state" and 7 in "backup", and copies the lease "original" to "copy". */
    private void leadAndCopy(boolean releases) throws IOException {
        Contender leader = start("original", state("state"));
        leader.lease().state().commit("last", "7");
        copy("state", "backup");
        leader.lease().state().commit("last", "41");
        leader.pass(SETTINGS.renewInterval());
        if (releases) {
            stop(leader);
        }
        copy("original", "copy");
    }

    private void emptyTheFieldState(String name, long epoch) {
        lease(name).write(epoch, lease(name).read(epoch).replaceFirst("\"state\":\"[0-9/]+\"", "\"state\":\"\""));
    }

    @ParameterizedTest
    @CsvSource({
        "original, empty, true",
        "original, backup, true",
        "copy, empty, true",
        "copy, backup, true",
        "copy, empty, false",
        "copy, backup, false",
        "copy of the copy, empty, true"
    })
    void aCopyWaitsForItsStateAsTheOriginalDoes(String lease, String state, boolean released) throws IOException {
        leadAndCopy(released);
        copy("copy", "copy of the copy");

        assertThatThrownBy(new LeaderLease(SETTINGS, lease(lease).store(), state(state))::check)
                .hasMessageContaining("was lost, or is an old one");
        Contender next = start(lease, state(state));
        next.pass(TTL.multipliedBy(3));
        assertThat(next.calls).isEmpty();
        assertThat(next.status().stateFailure()).contains("was lost, or is an old one", "term-1.json");

        copy("state", state);
        next.pass(SETTINGS.renewInterval());
        assertThat(next.lease().state().get("last")).contains("41");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @NeedsInodes
    void aCompleteCopyLeadsAfterTheTtlAndNoSooner(boolean released) throws Exception {
        leadAndCopy(released);
        copy("state", "moved");
        new LeaderLease(SETTINGS, lease("copy").store(), state("moved")).check();

        Contender next = start("copy", state("moved"));
        next.pass(TTL.minusSeconds(1));
        assertThat(next.isHeld()).isFalse();
        next.pass(Duration.ofSeconds(1));
        assertThat(next.lease().state().get("last")).contains("41");
    }

    /** On a mount with other inode numbers, the record of a live leader looks like this copy. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @NeedsInodes
    void aStandbyWithAShorterTtlWaitsForTheLongestTtlInACopy(boolean isOfNewestTerm) throws IOException {
        LeaseSettings brief =
                LeaseSettings.builder("orders").ttl(Duration.ofSeconds(5)).build();
        Contender leader = start("original", null);
        if (!isOfNewestTerm) {
            stop(leader);
            leader = new Contender("successor", brief, lease("original").store(), null, clock);
        }
        leader.pass(SETTINGS.renewInterval());
        assertThat(leader.isHeld()).isTrue();
        copy("original", "copy");

        Contender standby = new Contender("standby", brief, lease("copy").store(), null, clock);
        standby.pass(TTL.minusSeconds(1));
        assertThat(standby.calls).isEmpty();
        standby.pass(Duration.ofSeconds(1));
        assertThat(standby.isHeld()).isTrue();
        assertThat(leader.isHeld()).isFalse();
    }

    @Test
    void theLossCanBeAcceptedInTheCopyWithoutARestart() throws IOException {
        leadAndCopy(true);
        Contender next = start("copy", state("backup"));
        next.pass(TTL.multipliedBy(2));
        assertThat(next.isHeld()).isFalse();

        emptyTheFieldState("copy", 1);
        next.pass(TTL.plus(SETTINGS.renewInterval()));

        assertThat(next.lease().state().get("last")).contains("7");
    }

    @Test
    void aLeaderWithoutAStatePassesTheVersionOn() throws IOException {
        leadAndCopy(true);
        Contender stateless = start("copy", null);
        stateless.pass(TTL);
        assertThat(stateless.isHeld()).isTrue();
        stop(stateless);

        assertThat(start("copy", state("empty")).status().stateFailure()).contains("is empty");
    }

    @ParameterizedTest
    @CsvSource({"original, empty, 1", "copy, empty, 1", "original, state, 0", "original, , 0"})
    void aDamagedLeaseLeadsAndLogsOneErrorIfItsStateIsEmpty(String lease, @Nullable String state, int errors)
            throws IOException {
        leadAndCopy(true);
        lease(lease).write(1, lease(lease).read(1).substring(0, 40));

        try (LogCapture log = new LogCapture(Claimant.class)) {
            for (int epoch = 2; epoch <= 3; epoch++) {
                Contender next = start(lease, state == null ? null : state(state));
                next.pass(TTL);
                assertThat(next.lease().epoch()).isEqualTo(epoch);
                stop(next);
            }
            assertThat(log.messages(Level.ERROR))
                    .hasSize(errors)
                    .allMatch(line -> line.contains("Epoch 2 begins without"));
        }
    }

    @Test
    void theOldStateCanReplaceThatOfATermWithoutCheckpoints() throws IOException {
        leadAndCopy(true);
        lease("original").write(1, "");
        Contender empty = start("original", state("new"));
        empty.pass(TTL);
        stop(empty);

        Files.move(root.resolve("new"), root.resolve("removed"));
        copy("state", "new");
        emptyTheFieldState("original", 2);

        assertThat(start("original", state("new")).lease().state().get("last")).contains("41");
    }
}
