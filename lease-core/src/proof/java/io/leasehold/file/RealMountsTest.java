package io.leasehold.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Requirements;
import io.leasehold.store.LeaseRecords;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import io.leasehold.store.WriteOutcome;
import io.leasehold.torture.FaultyMount;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The start of a store on mounts of the kernel. FUSE imitates rclone, a bucket and SMB. */
@Tag("processes")
class RealMountsTest {
    private static final FileStores.Options FOR_GROUP = new FileStores.Options(true, true);

    @TempDir
    Path directory;

    @BeforeEach
    void requireMounts() throws Exception {
        FaultyMount.require();
    }

    private FaultyMount mount(String... options) throws IOException {
        return new FaultyMount(Files.createDirectory(directory.resolve("backing")), directory.resolve("host"), options);
    }

    private static LeaseStore open(FaultyMount mount) {
        return FileStores.lease(mount.path().resolve("orders"), "orders", FOR_GROUP);
    }

    private static WriteOutcome claim(LeaseStore lease) throws LeaseStoreException {
        lease.initialize();
        return lease.replace(lease.read(), LeaseRecords.claim("a", 1));
    }

    @Test
    void noNewLeaseIsCreatedOnRclone() throws Exception {
        try (FaultyMount mount = mount("subtype=rclone")) {
            assertThatThrownBy(() -> open(mount)).hasMessageContainingAll("fuse.rclone", "two instances can lead");
            assertThat(mount.path().resolve("orders")).doesNotExist();
        }
    }

    @Test
    void aBucketVolumeGetsOneWarning() throws Exception {
        try (FaultyMount mount = mount("fsname=orders-bucket");
                LogCapture log = new LogCapture(FileStores.class)) {
            assertThat(claim(open(mount))).isEqualTo(WriteOutcome.CONFIRMED);
            FileStores.state(mount.path().resolve("orders/state"), "orders", FOR_GROUP);

            assertThat(log.warnings()).singleElement().asString().contains("fuse orders-bucket");
        }
    }

    @Test
    void groupAccessLeadsWhereChmodIsRefused() throws Exception {
        try (FaultyMount mount = mount("umask=022");
                LogCapture log = new LogCapture(SystemFiles.class)) {
            mount.fail("no-chmod");

            assertThat(claim(open(mount))).isEqualTo(WriteOutcome.CONFIRMED);
            assertThat(log.warnings()).singleElement().asString().contains("group-access", "rwxr-xr-x", "dir_mode");
        }
    }

    @Test
    void aTimeoutDoesNotCostADirectoryItsSetgidBit() throws Exception {
        try (FaultyMount mount = mount()) {
            mount.fail("eio-chmod");
            open(mount);

            assertThat((Integer) Files.getAttribute(mount.path().resolve("orders"), "unix:mode") & 07777)
                    .isEqualTo(02770);
        }
    }

    @Test
    void aClaimPublishesNoFileIfChmodStopsWorking() throws Exception {
        try (FaultyMount mount = mount()) {
            LeaseStore lease = open(mount);
            mount.fail("no-chmod");

            assertThatThrownBy(() -> claim(lease)).isInstanceOf(LeaseStoreException.class);
            assertThat(mount.path().resolve("orders")).isEmptyDirectory();
        }
    }

    @Test
    void theCauseIsFoundUnderAGermanLocale() throws Exception {
        Requirements.require(Files.exists(Path.of("/usr/share/i18n/locales/de_DE")), "the package locales is missing");
        String locale = directory.resolve("de_DE").toString();
        assertThat(new ProcessBuilder("localedef", "-i", "de_DE", "-f", "ISO-8859-1", locale)
                        .start()
                        .waitFor())
                .isZero();
        Path volume = Files.createDirectory(directory.resolve("volume"));
        Path existing = Files.createDirectory(volume.resolve("existing"));
        String script = "mount --bind -o ro \"$0\" \"$0\" && exec env LC_ALL=de_DE LANGUAGE=de \"$@\"";
        List<String> german =
                List.of("unshare", "--mount", "sh", "-c", script, volume.toString(), "LOCPATH=" + directory);
        StoreProcess process = new StoreProcess(directory.resolve("code"));

        for (Path path : List.of(volume.resolve("new"), existing)) {
            assertThat(process.run(german, path.toString(), "false").output())
                    .contains(path + " is on a read-only file system");
        }
        assertThat(process.run(german, directory + "/" + "x".repeat(300), "false")
                        .output())
                .contains("is too long");
    }
}
