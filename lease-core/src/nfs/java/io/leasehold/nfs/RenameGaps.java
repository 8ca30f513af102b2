package io.leasehold.nfs;

import static io.leasehold.nfs.NfsScenarios.await;
import static io.leasehold.nfs.NfsScenarios.shell;
import static io.leasehold.nfs.StoreRaces.require;

import io.leasehold.LeaderLease;
import io.leasehold.LeaseSettings;
import io.leasehold.file.FileStores;
import io.leasehold.state.StateFenceException;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStore;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Acts on a second mount while the server lacks the leader's term file. Linux replaces a file that is open on the same
 * host with two renames, and {@link StallingRelay} stops the leader in the gap between them.
 */
final class RenameGaps {
    private static final Path SERVER = Path.of("/export");
    private static final Path LEADER = Path.of("/client1");
    private static final Path OTHER = Path.of("/client2");

    private static final String ID = "id";
    private static final Map<String, String> ACKNOWLEDGED = Map.of("counter", "1");
    private static final Map<String, String> IN_FLIGHT = Map.of("counter", "2");
    private static final LeaseSettings SETTINGS = LeaseSettings.builder("gaps")
            .ttl(Duration.ofHours(1))
            .renewInterval(Duration.ofSeconds(2))
            .build();

    /** An instance that takes the lease for free leads within this time. */
    private static final Duration TIME_TO_CLAIM = Duration.ofSeconds(10);

    private interface Check {
        void run() throws Exception;
    }

    private final StallingRelay relay;
    private final List<Closeable> readers = new ArrayList<>();
    private final List<String> failures = new ArrayList<>();

    private RenameGaps(StallingRelay relay) {
        this.relay = relay;
    }

    public static void main(String[] args) throws Exception {
        InstanceProgram.reportWarnings();
        StallingRelay relay = new StallingRelay();
        String mount = "mount -t nfs -o vers=3,nolock,proto=tcp,mountproto=tcp,nosharecache,addr=127.0.0.1";
        shell(mount + ",port=" + relay.port() + " 127.0.0.1:" + SERVER + " " + LEADER);
        shell(mount + " 127.0.0.1:" + SERVER + " " + OTHER);

        RenameGaps gaps = new RenameGaps(relay);
        gaps.run("shared", gaps::aReplacedLeaderCannotCommit);
        gaps.run("killed", gaps::theStateSurvivesAKilledLeader);
        gaps.run("backup", gaps::noSecondLeaderStartsDuringABackup);
        shell("umount -l " + LEADER + " " + OTHER);
        require(gaps.failures.isEmpty(), "Failed checks: " + gaps.failures);
    }

    private void run(String name, Check check) throws IOException {
        try {
            check.run();
            System.out.println("  Check " + name + " passed");
        } catch (Exception | AssertionError e) {
            failures.add(name);
            System.out.println("  Check " + name + " FAILED: " + e);
        } finally {
            endStall();
        }
    }

    private void aReplacedLeaderCannotCommit() throws Exception {
        String file = "shared/term-2.json";
        StateSession replaced = state(OTHER.resolve("shared")).open(1, "replaced", ID);
        StateSession leader = state(LEADER.resolve("shared")).open(2, "leader", ID);
        relay.stall("term-2.json");
        holdOpen(file);
        var commit = CompletableFuture.runAsync(() -> leader.write(IN_FLIGHT), StallingRelay::inBackground);
        awaitGap(file);

        boolean fenced = isFenced(replaced);

        requireGap(file);
        endStall();
        commit.join();
        require(fenced, "The replaced leader's commit was acknowledged");
        require(state(OTHER.resolve("shared")).snapshot().equals(IN_FLIGHT), "The leader's commit is lost");
    }

    private void theStateSurvivesAKilledLeader() throws Exception {
        String file = "killed/term-1.json";
        Process leader = Instance.launch(KilledLeader.class, LEADER.resolve("killed"));
        try {
            require(leader.getInputStream().read() == '\n', "The leader did not commit without a warning");
            relay.stall("term-1.json");
            holdOpen(file);
            leader.getOutputStream().close();
            awaitGap(file);
        } finally {
            leader.destroyForcibly();
        }
        await("the leader has ended", () -> !leader.isAlive());
        endStall();
        requireGap(file);

        StateStore state = state(OTHER.resolve("killed"));
        Map<String, String> read = state.snapshot();
        Map<String, String> inherited = state.open(2, "successor", ID).entries();

        require(
                List.of(ACKNOWLEDGED, IN_FLIGHT).containsAll(List.of(read, inherited)),
                "The state is lost: a reader found " + read + ", and the successor " + inherited);
    }

    private void noSecondLeaderStartsDuringABackup() throws Exception {
        String leaseFile = "backup/term-1.json";
        String stateFile = "backup/state/term-1.json";
        try (LeaderLease leader = start(LEADER.resolve("backup"))) {
            await("the first instance leads", leader::isHeld);
            leader.state().commit("counter", "1");
            relay.stall("term-1.json");
            // The lease comes first, because a stalled commit could block the thread that renews.
            holdOpen(leaseFile);
            awaitGap(leaseFile);
            holdOpen(stateFile);
            var commit = CompletableFuture.runAsync(
                    () -> leader.state().commit("counter", "2"), StallingRelay::inBackground);
            awaitGap(stateFile);
            requireGap(leaseFile);

            try (LeaderLease second = start(OTHER.resolve("backup"))) {
                long startNs = System.nanoTime();
                await(
                        "the second instance has had time to claim",
                        () -> second.isHeld() || System.nanoTime() - startNs > TIME_TO_CLAIM.toNanos());
                require(leader.isHeld(), "The leader has lost the lease");
                require(!second.isHeld(), "Two instances lead");
                require(second.status().epoch() == 1, "The second instance has not seen the leader's term");
                requireGap(leaseFile);
                requireGap(stateFile);
            } finally {
                endStall();
            }
            commit.join();
        }
    }

    /** Opens a file on the leader's mount, as a standby or a backup on its host does. */
    private void holdOpen(String file) throws IOException {
        readers.add(Files.newInputStream(LEADER.resolve(file)));
    }

    private void endStall() throws IOException {
        relay.resume();
        for (Closeable reader : readers) {
            reader.close();
        }
        readers.clear();
    }

    private static void awaitGap(String file) throws Exception {
        await("the server lacks " + file, () -> Files.notExists(SERVER.resolve(file)));
    }

    private static void requireGap(String file) {
        require(Files.notExists(SERVER.resolve(file)), "The check missed the gap: the server has " + file);
    }

    private static boolean isFenced(StateSession session) {
        try {
            session.write(Map.of("counter", "stale"));
            return false;
        } catch (StateFenceException e) {
            return true;
        }
    }

    private static StateStore state(Path directory) {
        return FileStores.state(directory, SETTINGS.name(), FileStores.Options.DEFAULTS);
    }

    private static LeaderLease start(Path directory) {
        LeaderLease lease = new LeaderLease(
                SETTINGS,
                FileStores.lease(directory, SETTINGS.name(), FileStores.Options.DEFAULTS),
                state(directory.resolve("state")));
        lease.start();
        return lease;
    }

    /** Commits, prints an empty line, and commits again when its input ends. */
    static final class KilledLeader {
        private KilledLeader() {}

        public static void main(String[] args) throws IOException {
            InstanceProgram.reportWarnings();
            StateSession session = state(Path.of(args[0])).open(1, "leader", ID);
            session.write(ACKNOWLEDGED);
            System.out.println();
            System.in.readAllBytes();
            session.write(IN_FLIGHT);
        }
    }
}
