package io.leasehold.torture;

import static io.leasehold.store.LeaseRecords.claim;
import static io.leasehold.store.LeaseRecords.renewed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.file.FaultyFiles.Hook;
import io.leasehold.file.FileStores;
import io.leasehold.state.StateFenceException;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.FutureTask;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A listing on Btrfs omits a file that is replaced after the directory was opened. No fault is injected. */
@Tag("full")
class BtrfsTest {
    private static final int WRITES = Torture.orInSoak(3_000, 50_000);

    @TempDir
    Path directory;

    private Path mount;
    private @Nullable Cleanup cleanup;

    @BeforeEach
    void mountAnImage() throws Exception {
        Torture.requireRoot();
        String image = directory.resolve("image").toString();
        mount = Files.createDirectory(directory.resolve("disk"));
        Command.run("truncate", "-s", "400M", image);
        Torture.requireTool("btrfs-progs isn't installed", "mkfs.btrfs", "-q", image);
        Torture.requireTool("Btrfs can't be mounted here", "mount", "-o", "loop", image, mount.toString());
        cleanup = new Cleanup(() -> Command.run("umount", "-l", mount.toString()));
    }

    @AfterEach
    void unmount() {
        if (cleanup != null) {
            cleanup.close();
        }
    }

    private StateStore state() {
        return FileStores.state(mount.resolve("state"), "orders", FileStores.Options.DEFAULTS);
    }

    private LeaseStore lease() {
        return FileStores.lease(mount.resolve("lease"), "orders", FileStores.Options.DEFAULTS);
    }

    /** Repeats the check until another thread has made all its writes. */
    private static void whileWriting(Hook write, Hook check) throws Exception {
        FutureTask<Boolean> writer = new FutureTask<>(() -> {
            for (int i = 0; i < WRITES; i++) {
                write.run();
            }
            return true;
        });
        new Thread(writer, "writer").start();
        try {
            do {
                check.run();
            } while (!writer.isDone());
        } finally {
            writer.get();
        }
    }

    @Test
    void aReplacedLeaderNeverCommits() throws Exception {
        StateSession replaced = state().open(1, "a", "id");
        StateSession successor = state().open(2, "b", "id");
        whileWriting(
                () -> successor.write(Map.of("by", "b")),
                () -> assertThatThrownBy(() -> replaced.write(Map.of("by", "a")))
                        .isInstanceOf(StateFenceException.class));
    }

    @Test
    void aSnapshotNeverReturnsTheOlderTerm() throws Exception {
        state().open(1, "a", "id");
        StateSession successor = state().open(2, "b", "id");
        successor.write(Map.of("by", "b"));
        StateStore reader = state();
        whileWriting(
                () -> successor.write(Map.of("by", "b")),
                () -> assertThat(reader.snapshot()).containsKey("by"));
    }

    @Test
    void aLeaseThatIsBeingRenewedIsNeverEmpty() throws Exception {
        LeaseStore leader = lease();
        leader.initialize();
        leader.replace(leader.read(), claim("a", 1));
        LeaseStore standby = lease();
        whileWriting(
                () -> {
                    LeaseSnapshot own = leader.read();
                    leader.replace(own, renewed(Objects.requireNonNull(own.record())));
                },
                () -> assertThat(standby.read().epoch()).isEqualTo(1));
    }
}
