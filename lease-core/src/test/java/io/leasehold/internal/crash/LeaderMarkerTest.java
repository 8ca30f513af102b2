package io.leasehold.internal.crash;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaseSettings;
import io.leasehold.ManualClock;
import io.leasehold.file.LogCapture;
import io.leasehold.internal.election.Contender;
import io.leasehold.internal.election.FaultyLeaseStore;
import io.leasehold.memory.MemoryStores;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** When an instance that starts after a crash may lead at once. All machines here are clones, with one boot id. */
@EnabledOnOs(value = OS.LINUX, disabledReason = "Needs Linux's device numbers")
class LeaderMarkerTest {
    private static final Duration TTL = Duration.ofSeconds(30);
    private static final Duration RENEW = Duration.ofSeconds(5);
    private static final int LEADER = 7;

    @TempDir
    Path directory;

    private final ManualClock clock = new ManualClock();
    private final LeaseStore store = MemoryStores.lease();
    private Executor workers = Runnable::run;
    private Clock wallClock = Clock.systemUTC();
    private Machine machine;

    /** A copy of what Linux shows. Each process has a /proc of its own, because "self" differs. */
    private final class Machine {
        final Path root;
        final Path memory;
        int user = (Integer) Files.getAttribute(directory, "unix:uid");
        String fileSystem = "tmpfs";

        Machine(String name) throws IOException {
            root = directory.resolve(name);
            memory = Files.createDirectories(root.resolve("shm"));
        }

        /** The process sees no other one, unless the test shows it one. */
        Contender create(int pid) throws IOException {
            long device = (Long) Files.getAttribute(directory, "unix:dev");
            String id = ((device >> 8) & 0xfff) + ":" + ((device & 0xff) | ((device >> 12) & 0xfff00));
            write(pid, "sys/kernel/random/boot_id", "0d5e7a4e\n");
            write(pid, "self/status", "Uid:\t1\t2\t3\t" + user + "\nNSpid:\t" + pid + "\n");
            write(
                    pid,
                    "self/mountinfo",
                    "30 28 999:27 / /dev/shm rw - tmpfs tmpfs rw\n35 30 " + id + " / /dev/shm rw shared:2 - "
                            + fileSystem + " tmpfs rw\n");
            show(pid, "self", pid, 100);
            Path namespaces = Files.createDirectory(root.resolve("proc-" + pid + "/self/ns"));
            Files.createSymbolicLink(namespaces.resolve("pid"), Path.of("pid:[40]"));
            LeaseSettings settings = LeaseSettings.builder("orders")
                    .ttl(TTL)
                    .renewInterval(RENEW)
                    .build();
            CrashDetectors detectors = CrashDetectors.onHost(root.resolve("proc-" + pid), memory, wallClock);
            return new Contender("process-" + pid, settings, store, null, clock, workers, detectors);
        }

        /** Starts a contender and runs its first poll. No check has run on a worker yet. */
        Contender start(int pid) throws IOException {
            Contender started = create(pid);
            long unused = started.election.step();
            return started;
        }

        Contender lead() throws IOException {
            Contender leader = start(LEADER);
            leader.pass(RENEW);
            assertThat(leader.isHeld()).isTrue();
            return leader;
        }

        void show(int viewer, String entry, int pid, int startTime) throws IOException {
            write(viewer, entry + "/stat", pid + " (java) R" + " 1".repeat(16) + " 30 0 " + startTime + " 1\n");
        }

        void write(int viewer, String file, String contents) throws IOException {
            Path path = root.resolve("proc-" + viewer).resolve(file);
            Files.createDirectories(path.getParent());
            Files.writeString(path, contents);
        }

        Path own() {
            return memory.resolve("leasehold-" + user);
        }

        List<Path> markers() throws IOException {
            try (Stream<Path> files = Files.walk(root)) {
                return files.filter(file -> file.getFileName().toString().length() == 36)
                        .toList();
            }
        }

        Machine snapshot() throws IOException {
            Machine clone = new Machine("clone");
            Files.createDirectory(
                    clone.own(), PosixFilePermissions.asFileAttribute(Files.getPosixFilePermissions(own())));
            for (Path marker : markers()) {
                Files.copy(marker, clone.own().resolve(marker.getFileName()));
            }
            return clone;
        }
    }

    @BeforeEach
    void boot() throws IOException {
        machine = new Machine("original");
    }

    private void assertWaitsForTheTtl(Contender standby) {
        standby.pass(TTL.minusSeconds(1));
        assertThat(standby.isHeld()).isFalse();
        standby.pass(Duration.ofSeconds(1));
        assertThat(standby.isHeld()).isTrue();
    }

    @Test
    void aRestartedInstanceLeadsAfterItsFirstPoll() throws Exception {
        machine.lead().pass(TTL);
        Contender restarted = machine.start(8);
        assertThat(restarted.lease().epoch()).isEqualTo(2);
        assertThat(restarted.status().terms().get(0).reason()).isEqualTo("process ended");
    }

    @Test
    void aLeaderMayDieBetweenARenewalAndItsMarker() throws Exception {
        Queue<Runnable> tasks = new ArrayDeque<>();
        workers = tasks::add;
        Contender leader = machine.lead();
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
        leader.pass(RENEW);
        assertThat(machine.start(8).isHeld()).isTrue();
    }

    @Test
    void aLeaderThatStillRunsKeepsTheLease() throws Exception {
        machine.lead();
        machine.show(8, "7", LEADER, 100);
        assertWaitsForTheTtl(machine.start(8));
    }

    @Test
    void aCrashBeforeTheFirstRenewalCostsTheTtl() throws Exception {
        machine.lead();
        assertThat(machine.start(8).isHeld()).isTrue();
        assertWaitsForTheTtl(machine.start(9));
    }

    @Test
    void aCloneFromBeforeTheTermHasNoProof() throws Exception {
        Contender leader = machine.lead();
        Machine clone = machine.snapshot();
        leader.election.stepDown();
        leader.pass(TTL.plus(RENEW));
        assertThat(leader.lease().epoch()).isEqualTo(2);
        assertWaitsForTheTtl(clone.start(8));
    }

    @Test
    void theMarkerInASnapshotOfALeaderIsVoidAfterTwoRenewals() throws Exception {
        Contender leader = machine.lead();
        Machine clone = machine.snapshot();
        leader.pass(RENEW.multipliedBy(2));
        assertWaitsForTheTtl(clone.start(8));
    }

    @Test
    void aProofCoversOnlyTheRecordThatWasRead() throws Exception {
        Contender leader = machine.lead();
        Contender copy = machine.snapshot().create(8);
        copy.memory.rest(clock, RENEW);
        copy.settle();
        leader.pass(RENEW);
        assertWaitsForTheTtl(copy);
    }

    @Test
    void clonesThatDrawEqualIdsStillHaveDifferentMarkers() throws Exception {
        machine.lead();
        LeaseRecord dead = Objects.requireNonNull(store.read().record());
        LeaseRecord twin = new LeaseRecord(
                dead.holder(),
                dead.claim(),
                dead.epoch() + 1,
                dead.sequence(),
                TTL,
                dead.expiresAt(),
                false,
                dead.state(),
                dead.process(),
                dead.terms());
        store.replace(store.read(), twin);
        assertWaitsForTheTtl(machine.start(8));
    }

    @Test
    void aRenewalThatIsNotConfirmedLeavesTheMarkerAlone() throws Exception {
        Contender leader = machine.lead();
        List<Path> before = machine.markers();
        leader.store.write = FaultyLeaseStore.Write.FAILS;
        leader.pass(RENEW.multipliedBy(2));
        assertThat(machine.markers()).hasSize(1).isEqualTo(before);
    }

    @ParameterizedTest
    @CsvSource({"7, 200", "70, 100"})
    void aStandbyThatWasRestoredLeavesNoMarkerForItsOldName(int pid, int startTime) throws Exception {
        Contender restored = machine.create(LEADER);
        machine.show(LEADER, "self", pid, startTime);
        restored.pass(RENEW);
        assertWaitsForTheTtl(machine.start(8));
    }

    @Test
    void aStandbyThatWasRestoredUnderAnotherBootIdLeavesNoMarker() throws Exception {
        Contender restored = machine.create(LEADER);
        machine.write(LEADER, "sys/kernel/random/boot_id", "1d5e7a4e\n");
        restored.pass(RENEW);
        assertThat(machine.markers()).isEmpty();
    }

    @Test
    void aLeaderThatWasRestoredWithItsPidKeepsTheLeaseAndRemovesItsMarker() throws Exception {
        Contender leader = machine.lead();
        machine.show(LEADER, "self", LEADER, 200);
        machine.show(8, "7", LEADER, 200);
        assertThat(machine.start(8).isHeld()).isFalse();
        leader.pass(RENEW);
        assertThat(machine.markers()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"ext4", "nfs4", "virtiofs"})
    void onlyAMemoryFileSystemCounts(String fileSystem) throws Exception {
        machine.lead();
        machine.fileSystem = fileSystem;
        assertWaitsForTheTtl(machine.start(8));
    }

    @Test
    void nothingIsWrittenToADisk() throws Exception {
        machine.fileSystem = "ext4";
        machine.lead();
        assertThat(machine.memory).isEmptyDirectory();
    }

    @Test
    void aDirectoryOfAnotherUserProvesNothing() throws Exception {
        machine.lead();
        Path before = machine.own();
        machine.user++;
        Files.move(before, machine.own());
        assertWaitsForTheTtl(machine.start(8));
    }

    @Test
    void aDirectoryThatOthersCanWriteToProvesNothing() throws Exception {
        machine.lead();
        Files.setPosixFilePermissions(machine.own(), PosixFilePermissions.fromString("rwxrwxrwx"));
        assertWaitsForTheTtl(machine.start(8));
    }

    @Test
    void aLinkIsNotFollowed() throws Exception {
        machine.lead();
        Files.createSymbolicLink(machine.own(), Files.move(machine.own(), machine.memory.resolve("other")));
        List<Path> before = machine.markers();
        Contender restarted = machine.start(8);
        assertWaitsForTheTtl(restarted);
        restarted.pass(RENEW);
        assertThat(machine.markers()).isEqualTo(before);
    }

    @Test
    void withoutTheFileSystemARestartWaitsQuietly() throws Exception {
        Files.delete(machine.memory);
        try (LogCapture log = new LogCapture(LeaderMarker.class)) {
            machine.lead();
            assertWaitsForTheTtl(machine.start(8));
            assertThat(log.warnings()).isEmpty();
        }
        assertThat(machine.memory).doesNotExist();
    }

    @Test
    void aDeletedMarkerReturns() throws Exception {
        Contender leader = machine.lead();
        Files.move(machine.own(), directory.resolve("deleted"));
        leader.pass(RENEW.multipliedBy(2));
        assertThat(machine.start(8).isHeld()).isTrue();
    }

    @Test
    void aLeaderHasOneMarkerAndRemovesItWithItsTerm() throws Exception {
        Contender leader = machine.lead();
        leader.pass(TTL);
        assertThat(machine.markers()).hasSize(1);
        leader.election.close();
        leader.settle();
        assertThat(machine.markers()).isEmpty();
    }

    @Test
    void aWorkerThatRunsAfterTheTermLeavesNoMarker() throws Exception {
        Queue<Runnable> tasks = new ArrayDeque<>();
        workers = tasks::add;
        Contender leader = machine.lead();
        leader.store.write = FaultyLeaseStore.Write.FAILS;
        leader.pass(TTL);
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
        assertThat(machine.markers()).isEmpty();
    }

    @Test
    void theMarkersOfCrashedLeadersAreDeletedAfterAnHour() throws Exception {
        machine.lead();
        machine.start(8).pass(RENEW);
        assertThat(machine.markers()).hasSize(2);
        wallClock = Clock.offset(wallClock, Duration.ofHours(2));
        machine.start(9).pass(RENEW);
        assertThat(machine.markers()).hasSize(1);
    }

    @Test
    void aLeaderWithoutDetectionWritesNothing() throws Exception {
        Contender leader = machine.create(LEADER);
        leader.detectors.disable();
        leader.pass(TTL);
        assertThat(machine.memory).isEmptyDirectory();
    }

    @Test
    void aRestartWithoutDetectionWaits() throws Exception {
        machine.lead();
        Contender restarted = machine.create(8);
        restarted.detectors.disable();
        assertWaitsForTheTtl(restarted);
    }
}
