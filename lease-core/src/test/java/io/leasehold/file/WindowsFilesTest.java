package io.leasehold.file;

import static io.leasehold.file.FaultyFiles.calls;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.file.FaultyFiles.Operation;
import io.leasehold.state.StateFenceException;
import io.leasehold.state.StateSession;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Injects what Windows may do, so these tests run on every operating system. */
class WindowsFilesTest {
    private final FaultyFiles system = new FaultyFiles(new SystemFiles(FileStores.Options.DEFAULTS));
    private int pauses;
    private final WindowsFiles files = new WindowsFiles(system, () -> pauses++);

    @TempDir
    Path directory;

    private Path target;
    private Path source;

    @BeforeEach
    void createFiles() throws IOException {
        target = Files.writeString(directory.resolve("target"), "old");
        source = Files.writeString(directory.resolve("source"), "new");
    }

    @Test
    void aFileInUseIsReplacedOnceItIsClosed() throws IOException {
        system.before(calls(Operation.MOVE), WindowsFilesTest::deny);
        system.before(calls(Operation.MOVE), WindowsFilesTest::violateSharing);

        files.move(source, target);

        assertThat(target).hasContent("new");
        assertThat(pauses).isEqualTo(2);
    }

    @Test
    void aFileThatStaysInUseFailsTheRenameAndKeepsItsContents() {
        system.beforeEach(calls(Operation.MOVE), WindowsFilesTest::deny);

        assertThatThrownBy(() -> files.move(source, target)).isInstanceOf(AccessDeniedException.class);

        assertThat(system.trace()).hasSize(WindowsFiles.ATTEMPTS).containsOnly("MOVE target");
        assertThat(target).hasContent("old");
    }

    @Test
    void anInterruptEndsTheRetries() {
        system.beforeEach(calls(Operation.MOVE), WindowsFilesTest::deny);
        Thread.currentThread().interrupt();

        try {
            assertThatThrownBy(() -> new WindowsFiles(system).move(source, target))
                    .isInstanceOf(InterruptedIOException.class);
        } finally {
            assertThat(Thread.interrupted()).isTrue();
        }
    }

    @Test
    void aTakenNameOrAMissingFileIsReportedWithoutAPause() throws IOException {
        Path missing = directory.resolve("missing");

        assertThatThrownBy(() -> files.link(target, source)).isInstanceOf(FileAlreadyExistsException.class);
        assertThatThrownBy(() -> files.create(target, new byte[1])).isInstanceOf(FileAlreadyExistsException.class);
        assertThatThrownBy(() -> files.move(missing, target)).isInstanceOf(NoSuchFileException.class);
        assertThat(files.read(missing, 9)).isNull();
        assertThat(files.read(missing.resolve("file"), 9)).isNull();
        assertThat(pauses).isZero();
    }

    @Test
    void aMissingDirectoryHasNoIdentityAndCannotBeSynced() {
        Path missing = directory.resolve("missing");

        assertThatThrownBy(() -> files.identity(missing)).isInstanceOf(NoSuchFileException.class);
        assertThatThrownBy(() -> files.sync(missing)).isInstanceOf(NoSuchFileException.class);
    }

    @Test
    void aCheckWaitsToDeleteItsProbeButACleanUpDoesNotWait() throws Exception {
        Path lease = directory.resolve("lease");
        system.before(
                calls(Operation.MOVE), () -> system.before(calls(Operation.DELETE), WindowsFilesTest::violateSharing));
        new TestDirectory(lease).leaseStore(files).check();
        assertThat(lease).isEmptyDirectory();

        system.before(calls(Operation.DELETE), WindowsFilesTest::violateSharing);
        assertThatThrownBy(() -> files.delete(lease.resolve("term-1.json"))).hasMessageContaining("Sharing violation");
        assertThat(pauses).isOne();
    }

    @Test
    void aFileInUseIsReadOnceItIsClosed() throws IOException {
        system.before(calls(Operation.READ), WindowsFilesTest::violateSharing);
        system.before(calls(Operation.READ), WindowsFilesTest::deny);

        assertThat(files.read(target, 9)).asString().isEqualTo("old");
    }

    @Test
    void aFileThatOneReadAndTheListingMissIsFound() throws IOException {
        Files.delete(target);
        system.after(calls(Operation.LIST), () -> Files.move(source, target));

        assertThat(files.read(target, 9)).asString().isEqualTo("new");
    }

    @Test
    void aListedFileNeverCountsAsMissing() {
        system.beforeEach(calls(Operation.READ), () -> Files.delete(target));
        system.beforeEach(calls(Operation.LIST), () -> Files.createFile(target));

        assertThatThrownBy(() -> files.read(target, 9)).hasMessageContaining("is listed, but can't be opened");
    }

    @Test
    void aCommitIsRefusedIfASuccessorOpensTheStateDuringItsRetries() {
        TestDirectory state = new TestDirectory(directory.resolve("state"));
        StateSession old = state.stateStore(files).open(1, "a", "id");
        old.write(entries -> Map.of("last", "1"));
        system.before(calls(Operation.MOVE), () -> {
            state.stateStore(files).open(2, "b", "id");
            deny();
        });

        assertThatThrownBy(() -> old.write(entries -> Map.of("last", "2"))).isInstanceOf(StateFenceException.class);

        assertThat(state.stateStore(files).snapshot()).isEqualTo(Map.of("last", "1"));
    }

    private static void violateSharing() throws IOException {
        throw new FileSystemException("target", null, "Sharing violation");
    }

    private static void deny() throws IOException {
        throw new AccessDeniedException("target");
    }
}
