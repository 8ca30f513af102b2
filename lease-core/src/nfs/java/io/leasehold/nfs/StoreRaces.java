package io.leasehold.nfs;

import io.leasehold.file.FileStores;
import io.leasehold.state.StateFenceException;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStore;
import io.leasehold.state.StateStoreException;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/** Races the stores on two mounts of one share. There is no election, whose waits would give caches time to expire. */
final class StoreRaces {
    private static final String NAME = "races";
    private static final int TAKEOVERS = 100;
    private static final int OPEN_ATTEMPTS = 10;
    private static final int LONGEST_TERM_NS = 200_000_000;

    private final List<LeaseStore> leases;
    private final List<StateStore> states;
    private final AtomicLong openedEpoch = new AtomicLong();

    private StoreRaces(List<Path> paths) {
        leases = paths.stream()
                .map(path -> FileStores.lease(path, NAME, FileStores.Options.DEFAULTS))
                .toList();
        states = paths.stream()
                .map(path -> FileStores.state(path.resolve("state"), NAME, FileStores.Options.DEFAULTS))
                .toList();
    }

    /** The arguments are the paths of one new directory on the two mounts. */
    public static void main(String[] args) throws Exception {
        InstanceProgram.reportWarnings();
        StoreRaces races = new StoreRaces(List.of(Path.of(args[0]), Path.of(args[1])));
        String id = races.firstStart();
        races.takeOverDuringCommits(id);
        races.readStatesAroundBlocks(id);
    }

    /** The second client has cached that the markers are missing. Returns the lease's id. */
    private String firstStart() throws Exception {
        require(
                leases.get(1).read().leaseId() == null && states.get(1).head().leaseId() == null,
                "The directory isn't new");
        LeaseStore lease = leases.get(0);
        lease.initialize();
        String id = Objects.requireNonNull(lease.read().leaseId());
        lease.replace(lease.read(), new LeaseRecord("a", "claim", 1, 0, Duration.ofHours(1), Instant.now(), false));
        states.get(0).open(1, "a", id);

        require(id.equals(leases.get(1).read().leaseId()), "The second client misses the lease's marker");
        require(id.equals(states.get(1).head().leaseId()), "The second client misses the state's marker");
        System.out.println("  First start: both markers found");
        return id;
    }

    private void takeOverDuringCommits(String id) {
        Random random = new Random(1);
        StateSession session = open(2, id);
        for (int epoch = 3; epoch < 3 + TAKEOVERS; epoch++) {
            StateSession old = session;
            CompletableFuture<Long> acknowledged = CompletableFuture.supplyAsync(() -> commitUntilFenced(old));
            LockSupport.parkNanos(random.nextInt(LONGEST_TERM_NS));
            session = open(epoch, id);
            require(counter(session) >= acknowledged.join(), "Epoch " + epoch + " lacks an acknowledged commit");
        }
        require(counter(session) > 0, "No commit has raced with a takeover");
        System.out.println(
                "  Takeovers during commits: " + TAKEOVERS + ", with " + counter(session) + " commits, nothing lost");
    }

    /** The sizes are those of a small and a large read, and the mount's rsize. The reader is interrupted. */
    private void readStatesAroundBlocks(String id) throws IOException {
        int epoch = (int) openedEpoch.get() + 1;
        StateSession session = open(epoch, id);
        Path file = Path.of(states.get(epoch % 2).location(), "term-" + epoch + ".json");
        for (int block : new int[] {8 << 10, 256 << 10, 1 << 20}) {
            for (int size = block - 1; size <= block + 1; size++) {
                String value = "";
                while (Files.size(file) != size) {
                    session.write(Map.of("value", value));
                    value = "x".repeat(value.length() + size - (int) Files.size(file));
                }
                Thread.currentThread().interrupt();
                Map<String, String> found = states.get((epoch + 1) % 2).snapshot();
                require(Thread.interrupted(), "A read has cleared the interrupt flag");
                require(found.equals(session.entries()), "A state of " + size + " bytes was misread");
            }
        }
        System.out.println("  States below, at and above a block: all read whole");
    }

    /** Retries as the election does, because continuous commits can make several reads in a row stale. */
    private StateSession open(int epoch, String id) {
        StateStore state = states.get(epoch % 2);
        for (int attempt = 1; ; attempt++) {
            try {
                require(state.head().epoch() >= epoch - 1, "Epoch " + epoch + " doesn't see its predecessor");
                StateSession session = state.open(epoch, "holder" + epoch, id);
                openedEpoch.set(epoch);
                return session;
            } catch (StateStoreException e) {
                if (attempt == OPEN_ATTEMPTS || !(e.getCause() instanceof IOException)) {
                    throw e;
                }
            }
        }
    }

    /** Returns the last acknowledged value. */
    private long commitUntilFenced(StateSession session) {
        long epoch = session.version().epoch();
        try {
            session.verify();
            while (true) {
                boolean replaced = openedEpoch.get() > epoch;
                session.write(Map.of("counter", Long.toString(counter(session) + 1)));
                require(!replaced, "Epoch " + epoch + " has committed after the takeover");
            }
        } catch (StateFenceException e) {
            return counter(session);
        }
    }

    private static long counter(StateSession session) {
        return Long.parseLong(session.entries().getOrDefault("counter", "0"));
    }

    static void require(boolean condition, String failure) {
        if (!condition) {
            throw new AssertionError(failure);
        }
    }
}
