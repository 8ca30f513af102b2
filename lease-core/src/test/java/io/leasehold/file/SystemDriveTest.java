package io.leasehold.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.leasehold.NeedsSymbolicLinks;
import io.leasehold.store.LeaseConfigurationException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two directories stand for the system drive and a network drive, so these tests run on every operating system. */
class SystemDriveTest {
    private Path root;
    private Path share;
    private SystemDrive drive;

    @BeforeEach
    void createDrives(@TempDir Path directory) throws IOException {
        root = Files.createDirectory(directory.toRealPath().resolve("c"));
        share = Files.createDirectory(root.resolveSibling("n"));
        drive = new SystemDrive(root, Files.createDirectory(root.resolve("temp")));
    }

    @Test
    void aMissingDirectoryOnTheSystemDriveIsAccepted() {
        assertThatCode(() -> drive.requireContains(root.resolve("new/orders"))).doesNotThrowAnyException();
    }

    @Test
    void anotherDriveIsRefused() {
        assertRefused(share.resolve("orders"));
        assertRefused(root.resolve("new/../../n/orders"));
    }

    @Test
    @NeedsSymbolicLinks
    void aLinkToAnotherDriveIsRefusedEvenIfThatIsOffline() throws IOException {
        Path link = Files.createSymbolicLink(root.resolve("link"), share);
        assertRefused(link.resolve("orders"));

        Files.delete(share);
        assertRefused(link.resolve("orders"));
    }

    @Test
    void theSuggestedPathCanHoldALease() throws Exception {
        Path suggested = suggestion(drive, "mnt/my share/orders");

        drive.requireContains(suggested);
        FileStores.lease(suggested, "orders", FileStores.Options.DEFAULTS).initialize();

        assertThat(root.resolve("temp/lease-mnt-my_share-orders/marker.json")).exists();
    }

    @Test
    void aTemporaryDirectoryOnAnotherDriveIsNotSuggested() {
        assertThat(suggestion(new SystemDrive(root, share), "orders")).isEqualTo(root.resolve("lease-orders"));
    }

    private void assertRefused(Path path) {
        assertThatThrownBy(() -> drive.requireContains(path)).hasMessageContaining("may be on a network drive");
    }

    private static Path suggestion(SystemDrive drive, String refused) {
        String action = catchThrowableOfType(
                        LeaseConfigurationException.class, () -> drive.requireContains(Path.of(refused)))
                .action();
        assertThat(action).doesNotContain("\\");
        return Path.of(action.replaceFirst("For development, use (.*) instead\\..*", "$1"));
    }
}
