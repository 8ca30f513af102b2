package io.leasehold.file;

import static io.leasehold.store.LeaseRecords.claim;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.NeedsSymbolicLinks;
import io.leasehold.Requirements;
import io.leasehold.state.StateStoreException;
import io.leasehold.store.LeaseStoreException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A special file in place of an epoch's file never counts as missing or valid, and never blocks a reader. */
@Timeout(value = 60, threadMode = ThreadMode.SEPARATE_THREAD)
class SpecialFilesTest {
    @TempDir
    Path temporary;

    private TestDirectory lease;
    private TestDirectory state;

    @BeforeEach
    void begin() throws Exception {
        lease = new TestDirectory(temporary.resolve("lease"));
        state = new TestDirectory(temporary.resolve("state"));
        lease.leaseStore().initialize();
        lease.leaseStore().replace(lease.leaseStore().read(), claim("a", 1));
        state.stateStore().open(1, "a", "id").write(Map.of("v", "1"));
    }

    private static void makePipe(Path path) throws IOException, InterruptedException {
        Files.deleteIfExists(path);
        Process process = new ProcessBuilder("mkfifo", path.toString()).start();
        Requirements.require(
                process.waitFor(30, TimeUnit.SECONDS) && process.exitValue() == 0, "mkfifo makes a named pipe");
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "Needs mkfifo")
    void aPipeNamedAsAnEpochIsRefusedByNameInsteadOfWaitedFor() throws Exception {
        makePipe(lease.path.resolve("term-7.json"));
        assertThatThrownBy(() -> lease.leaseStore().read())
                .isInstanceOf(LeaseStoreException.class)
                .hasMessageContaining(lease.path.resolve("term-7.json") + ": is not a regular file");
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "Needs mkfifo")
    void aPipeInThePlaceOfAMarkerIsRefusedByNameInsteadOfWaitedFor() throws Exception {
        makePipe(lease.path.resolve("marker.json"));
        assertThatThrownBy(() -> lease.leaseStore().read())
                .isInstanceOf(LeaseStoreException.class)
                .hasMessageContaining(lease.path.resolve("marker.json").toString());
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "Needs mkfifo")
    void aPipeNamedAsASegmentIsRefusedByNameInsteadOfWaitedFor() throws Exception {
        makePipe(state.path.resolve("term-7.json"));
        FileStateStore store = state.stateStore();
        assertThatThrownBy(() -> store.open(8, "b", "id"))
                .isInstanceOf(StateStoreException.class)
                .hasMessageContaining(state.path.resolve("term-7.json").toString());
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "Needs mkfifo")
    void aPipeDoesNotKeepAStoreFromBeingOpened() throws Exception {
        makePipe(lease.path.resolve("term-7.json"));
        assertThat(FileStores.lease(lease.path, "orders", FileStores.Options.DEFAULTS))
                .isNotNull();
    }

    @Test
    void aDirectoryNamedAsAnEpochIsRefusedByName() throws Exception {
        Files.createDirectory(lease.path.resolve("term-7.json"));
        assertThatThrownBy(() -> lease.leaseStore().read())
                .isInstanceOf(LeaseStoreException.class)
                .hasMessageContaining(lease.path.resolve("term-7.json").toString());
    }

    @Test
    @NeedsSymbolicLinks
    void aLinkToNothingNamedAsAnEpochIsNotAbsentAndIsNamed() throws Exception {
        Files.createSymbolicLink(lease.path.resolve("term-7.json"), lease.path.resolve("nothing"));
        Files.createSymbolicLink(state.path.resolve("term-7.json"), state.path.resolve("nothing"));
        assertThatThrownBy(() -> lease.leaseStore().read())
                .isInstanceOf(LeaseStoreException.class)
                .hasMessageContaining(lease.path.resolve("term-7.json").toString());
        assertThatThrownBy(() -> state.stateStore().snapshot())
                .isInstanceOf(StateStoreException.class)
                .hasMessageContaining(state.path.resolve("term-7.json").toString());
    }

    @Test
    @NeedsSymbolicLinks
    void aLinkToAFileIsReadAsThatFile() throws Exception {
        Files.move(lease.path.resolve("term-1.json"), lease.path.resolve("elsewhere"));
        Files.createSymbolicLink(lease.path.resolve("term-1.json"), lease.path.resolve("elsewhere"));
        assertThat(lease.leaseStore().read().record()).isEqualTo(claim("a", 1));
    }

    @Test
    void aFileLongerThanTheReadLimitIsInvalid() throws Exception {
        String whole = lease.read("term-1.json");
        lease.write("term-1.json", whole + " ".repeat(100_000) + "}");
        assertThat(lease.leaseStore().read().record()).isNull();
        lease.write("term-1.json", whole);
        lease.write("marker.json", lease.read("marker.json") + " ".repeat(100_000) + "}");
        assertThatThrownBy(() -> lease.leaseStore().read())
                .isInstanceOf(LeaseStoreException.class)
                .hasMessageContaining("marker.json cannot be understood");
    }
}
