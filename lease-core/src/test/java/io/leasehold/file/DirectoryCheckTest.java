package io.leasehold.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.leasehold.NeedsSymbolicLinks;
import io.leasehold.file.FaultyFiles.Fault;
import io.leasehold.file.FaultyFiles.Operation;
import io.leasehold.store.LeaseConfigurationException;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import java.net.URI;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A misconfigured directory fails the startup with a remedy. A temporary failure doesn't. */
class DirectoryCheckTest {
    private static final FileStores.Options DO_NOT_CREATE = new FileStores.Options(false, false);

    @TempDir
    Path temporary;

    private static LeaseStore open(Path path) {
        return FileStores.lease(path, "orders", FileStores.Options.DEFAULTS);
    }

    private static LeaseConfigurationException refused(Path path) {
        LeaseConfigurationException refusal = catchThrowableOfType(LeaseConfigurationException.class, () -> open(path));
        assertThat(refusal.problem()).contains(path.toString());
        assertThat(refusal.action()).isNotBlank();
        assertThat(refusal)
                .hasMessageContaining(
                        refusal.problem().substring(0, refusal.problem().length() - 1));
        assertThat(refusal).hasMessageContaining(refusal.action());
        return refusal;
    }

    @Test
    void theLastPartOfThePathIsCreatedAndNothingInIt() throws Exception {
        Path path = temporary.resolve("lease");
        assertThat(open(path).read()).isEqualTo(LeaseSnapshot.empty(null));
        assertThat(path).isEmptyDirectory();
        open(path).initialize();
        open(path);
        assertThat(new TestDirectory(path).names()).containsExactly(EpochDirectory.MARKER);
    }

    @Test
    void aRelativePathIsRefusedWithThePlaceThatItWouldBe() {
        Path path = Path.of("target", "..", "lease");
        assertThat(refused(path).problem())
                .contains(
                        "relative",
                        OS.WINDOWS.isCurrentOs()
                                ? "a drive"
                                : Path.of("lease").toAbsolutePath().toString());
        assertThatThrownBy(() -> FileStores.state(path, "orders", FileStores.Options.DEFAULTS))
                .isInstanceOf(LeaseConfigurationException.class)
                .hasMessageContaining("relative");
        assertThat(Path.of("lease")).doesNotExist();
    }

    @Test
    void aMissingParentIsNamed() {
        assertThat(refused(temporary.resolve("none").resolve("lease")).action())
                .contains(temporary.resolve("none").toString());
        assertThat(temporary).isEmptyDirectory();
    }

    @Test
    @NeedsSymbolicLinks
    void aParentThatCannotBeReachedIsNotCalledMissing() throws Exception {
        Path loop = Files.createSymbolicLink(temporary.resolve("loop"), temporary.resolve("loop"));
        assertThat(refused(loop.resolve("lease")).problem()).contains("cannot be reached");
    }

    @Test
    void aParentThatIsAFileIsRefused() throws Exception {
        Files.writeString(temporary.resolve("file"), "");
        refused(temporary.resolve("file").resolve("lease"));
    }

    @Test
    void aPathThatIsAFileIsRefusedAndLeftAlone() throws Exception {
        Path file = temporary.resolve("lease");
        Files.writeString(file, "precious");
        assertThat(refused(file).problem()).contains("not a directory");
        assertThatThrownBy(() -> FileStores.state(file, "orders", FileStores.Options.DEFAULTS))
                .isInstanceOf(LeaseConfigurationException.class);
        assertThat(file).hasContent("precious");
    }

    @Test
    void aMissingDirectoryThatMayNotBeCreatedIsRefused() {
        Path path = temporary.resolve("lease");
        assertThatThrownBy(() -> FileStores.lease(path, "orders", DO_NOT_CREATE))
                .isInstanceOf(LeaseConfigurationException.class)
                .hasMessageContaining(path.toString())
                .hasMessageContaining("Automatic creation is disabled");
        assertThat(path).doesNotExist();
    }

    @Test
    void anExistingDirectoryNeedsNoRightToCreateIt() throws Exception {
        Path path = Files.createDirectory(temporary.resolve("lease"));
        FileStores.lease(path, "orders", DO_NOT_CREATE).initialize();
        assertThat(open(path).read().leaseId()).isNotBlank();
    }

    @Test
    void theDirectoryOfAStateIsCheckedAndCreatedInTheSameWay() {
        FileStores.state(temporary.resolve("state"), "orders", FileStores.Options.DEFAULTS);
        assertThat(temporary.resolve("state")).isEmptyDirectory();
        Path deep = temporary.resolve("none").resolve("state");
        assertThatThrownBy(() -> FileStores.state(deep, "orders", FileStores.Options.DEFAULTS))
                .isInstanceOf(LeaseConfigurationException.class)
                .hasMessageContaining(temporary.resolve("none").toString());
        Path missing = temporary.resolve("missing");
        assertThatThrownBy(() -> FileStores.state(missing, "orders", DO_NOT_CREATE))
                .isInstanceOf(LeaseConfigurationException.class)
                .hasMessageContaining(missing.toString());
    }

    @Test
    void aDirectoryOfAnotherLeaseIsRefusedWithBothNames() throws Exception {
        Path path = temporary.resolve("lease");
        FileStores.lease(path, "bills", FileStores.Options.DEFAULTS).initialize();
        LeaseConfigurationException refusal = refused(path);
        assertThat(refusal.problem()).contains("'bills'").contains("'orders'");
        assertThat(refusal.action()).contains("directory of its own");
    }

    @Test
    void oneDirectoryForALeaseAndItsStateIsRefused() throws Exception {
        Path lease = temporary.resolve("lease");
        open(lease).initialize();
        assertThatThrownBy(() -> FileStores.state(lease, "orders", FileStores.Options.DEFAULTS))
                .isInstanceOf(LeaseConfigurationException.class);
        Path state = temporary.resolve("state");
        FileStores.state(state, "orders", FileStores.Options.DEFAULTS).open(1, "a", "id");
        refused(state);
    }

    @Test
    void aGarbledMarkerIsRefusedWithTheWayOut() throws Exception {
        Path path = Files.createDirectory(temporary.resolve("lease"));
        Files.writeString(path.resolve(EpochDirectory.MARKER), "{");
        assertThat(refused(path).action()).contains("{\"kind\":\"lease\",\"lease\":\"orders\",\"id\":");
    }

    @Test
    @NeedsSymbolicLinks
    void symbolicLinksInThePathAreFollowed() throws Exception {
        Path real = Files.createDirectory(temporary.resolve("real"));
        Path parent = Files.createSymbolicLink(temporary.resolve("link"), real);
        open(parent.resolve("lease")).initialize();
        Path direct = Files.createSymbolicLink(temporary.resolve("direct"), real.resolve("lease"));
        assertThat(open(direct).read()).isEqualTo(open(real.resolve("lease")).read());
        assertThat(open(direct).read().leaseId()).isNotBlank();
    }

    /** The link's target may not be mounted yet. */
    @Test
    @NeedsSymbolicLinks
    void aSymbolicLinkToNothingIsWaitedFor() throws Exception {
        Path path = Files.createSymbolicLink(temporary.resolve("lease"), temporary.resolve("none"));
        try (LogCapture log = new LogCapture(DirectoryCheck.class)) {
            LeaseStore store = open(path);
            assertThat(log.warnings()).hasSize(1).allMatch(message -> message.contains(path.toString()));
            assertThatThrownBy(store::initialize).isInstanceOf(LeaseStoreException.class);
            Files.createDirectory(temporary.resolve("none"));
            store.initialize();
            assertThat(store.read().leaseId()).isNotBlank();
        }
    }

    @Test
    void theProbeLeavesNothing() throws Exception {
        Path path = temporary.resolve("lease");
        open(path);
        assertThat(path).isEmptyDirectory();
    }

    @Test
    void aStorageThatDoesNotAnswerIsWaitedFor() throws Exception {
        Path path = temporary.resolve("lease");
        for (Operation operation : new Operation[] {Operation.LIST, Operation.READ, Operation.CREATE}) {
            FaultyFiles files = TestDirectory.files();
            files.inject(operation, Fault.FAILS);
            try (LogCapture log = new LogCapture(DirectoryCheck.class)) {
                new DirectoryCheck(path, files, true).check(new TestDirectory(path).lease(files));
                assertThat(log.warnings()).hasSize(1).allMatch(message -> message.contains(path.toString()));
            }
        }
    }

    @Test
    void aReadOnlyFileSystemIsRefused() throws Exception {
        Path path = Files.createDirectory(temporary.resolve("lease"));
        FaultyFiles files = TestDirectory.files();
        files.makeReadOnly();
        assertThatThrownBy(() -> new DirectoryCheck(path, files, true).check(new TestDirectory(path).lease(files)))
                .isInstanceOf(LeaseConfigurationException.class)
                .hasMessageContaining("Mount it writable");
    }

    @Test
    void aFileSystemWithoutPosixSemanticsIsRefused() throws Exception {
        URI zip = URI.create("jar:" + temporary.resolve("files.zip").toUri());
        try (FileSystem files = FileSystems.newFileSystem(zip, Map.of("create", "true"))) {
            assertThatThrownBy(() -> open(files.getPath("/lease")))
                    .isInstanceOf(LeaseConfigurationException.class)
                    .hasMessageContaining(OS.WINDOWS.isCurrentOs() ? "system drive" : "POSIX")
                    .hasMessageContaining(OS.WINDOWS.isCurrentOs() ? "For development, use" : "another store");
        }
    }
}
