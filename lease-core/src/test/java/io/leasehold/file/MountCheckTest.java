package io.leasehold.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import io.leasehold.LeaderLease;
import io.leasehold.LeaseSettings;
import io.leasehold.file.FaultyFiles.Fault;
import io.leasehold.file.FaultyFiles.Operation;
import io.leasehold.internal.json.Json;
import io.leasehold.store.LeaseConfigurationException;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseRecords;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.WriteOutcome;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What a store refuses and logs on a mount that is unsafe, unknown or private. */
class MountCheckTest {
    private static final String RCLONE = "fuse.rclone server:";

    @TempDir
    Path point;

    private final FaultyFiles files = FaultyFiles.real();
    private final LogCapture log = new LogCapture("io.leasehold.file");

    @AfterEach
    void closeLog() {
        log.close();
    }

    private void mount(String type) {
        files.mountAs(new Mount("/", point, type, "rw"));
    }

    private LeaseStore open(String name) {
        return files.leaseStore(point.resolve(name));
    }

    private void assertLeads(String name) throws Exception {
        LeaseStore lease = open(name);
        lease.initialize();
        assertThat(lease.replace(lease.read(), LeaseRecords.claim("a", 1))).isEqualTo(WriteOutcome.CONFIRMED);
        files.stateStore(point.resolve(name).resolve("state")).open(1, "a", "id");
    }

    @ParameterizedTest
    @CsvSource({RCLONE + ", rw, another store", "nfs4 filer:/, nocto, without this option"})
    void noNewLeaseIsCreatedOnAnUnsafeMount(String type, String options, String remedy) {
        files.mountAs(new Mount("/", point, type, options));

        assertThatThrownBy(() -> open("orders"))
                .isInstanceOf(LeaseConfigurationException.class)
                .hasMessageContainingAll("No new lease", remedy);
        assertThat(point).isEmptyDirectory();
    }

    @Test
    void allLeasesAndStatesOnWindowsGetOneWarning() throws Exception {
        mount(new WindowsFiles(files).mount(point).type());

        assertLeads("orders");
        assertLeads("invoices");

        assertThat(log.warnings()).singleElement().asString().contains("only for development", "files.md");
    }

    @ParameterizedTest
    @ValueSource(strings = {"cifs //server/share", "smb3 //server/share"})
    void smbWorksWithOneWarningWhateverItsOptions(String type) throws Exception {
        files.mountAs(new Mount("/", point, type, "rw,cache=none,actimeo=0,nohandlecache,nolease"));

        assertLeads("orders");
        assertLeads("invoices");
        open("orders").check();

        assertThat(log.warnings())
                .singleElement()
                .asString()
                .contains(type, "a takeover can lose checkpoints", "Use NFS or another store", "recovery.md");
    }

    @ParameterizedTest
    @ValueSource(strings = {"fuse.glusterfs server:/orders", "fuse.glusterfs server:/rclone"})
    void glusterFsWorksWithOneWarningWhateverTheNameOfItsVolume(String type) throws Exception {
        mount(type);

        assertLeads("orders");
        assertLeads("invoices");
        open("orders").check();

        assertThat(log.warnings())
                .singleElement()
                .asString()
                .contains("GlusterFS", type, "a takeover can lose checkpoints", "Use NFS or another store")
                .doesNotContain("unknown FUSE", "SMB");
    }

    @Test
    void anOutageAtStartupOnlyPostponesTheRefusal() {
        mount(RCLONE);
        files.inject(Operation.LIST, Fault.FAILS);
        LeaseStore lease = open("orders");
        files.heal();

        assertThatThrownBy(lease::initialize).hasMessageContaining("No new lease");
        assertThat(point).isEmptyDirectory();
    }

    @ParameterizedTest
    @CsvSource({"orders, orders", "orders-0, orders-3", "orders-1, orders-0", "orders, orders/.instance-0"})
    void anExistingLeaseAndItsNewMembersLeadWithOneError(String existing, String opened) throws Exception {
        open(existing).initialize();
        mount(RCLONE);

        assertLeads(opened);

        assertThat(log.messages(Level.ERROR))
                .singleElement()
                .asString()
                .contains("rclone", "Use a local disk, NFS or another store. Before you move a lease in use");
    }

    @ParameterizedTest
    @ValueSource(strings = {"orders", "orders-0", "orders-1"})
    void neitherAnotherLeaseNorAnEmptyDirectoryCountsAsExisting(String name) throws Exception {
        open("bills-0").initialize();
        Files.createDirectory(point.resolve("orders-0"));
        mount(RCLONE);

        assertThatThrownBy(() -> open(name)).hasMessageContaining("No new lease");
    }

    @ParameterizedTest
    @ValueSource(strings = {"fuse orders-bucket", "fuse.juicefs server:/rclone", "tmpfs tmpfs"})
    void aDoubtfulMountWorksWithOneWarning(String type) throws Exception {
        mount(type);

        assertLeads("orders-0");
        assertLeads("orders-1");

        assertThat(log.warnings()).singleElement().asString().contains(type);
    }

    @ParameterizedTest
    @CsvSource({
        "fuse orders-bucket, unknown FUSE",
        "fuse.glusterfs server:/orders, GlusterFS",
        "9p share, different inode numbers"
    })
    void renewalsOfAHostWithOtherInodeNumbersAreNotReportedAtEachPoll(String type, String warning) throws Exception {
        mount(type);
        LeaseStore standby = open("orders");
        standby.initialize();
        Path path = point.resolve("orders");
        LeaseRecord record = LeaseRecords.claim("a", 1);

        for (int poll = 0; poll < 3; poll++) {
            record = LeaseRecords.renewed(record);
            Files.write(path.resolve("term-1.json"), Json.write(record, files.identity(path) + 1));
            assertThat(standby.read().record()).as("It could still be a copy").isNull();
        }

        assertThat(log.warnings()).singleElement().asString().contains(warning);
    }

    @Test
    void theLineThatOperatorsCompareHasTheIdOfANewMarker() throws Exception {
        LeaseStore store = FileStores.lease(point, "orders", FileStores.Options.DEFAULTS);
        LeaseSettings settings =
                LeaseSettings.builder("orders").ttl(Duration.ofHours(1)).build();
        try (LogCapture lines = new LogCapture(LeaderLease.class);
                LeaderLease lease = new LeaderLease(settings, store, null)) {
            lease.start();
            await().until(lease::isHeld);

            assertThat(lines.messages(Level.INFO))
                    .filteredOn(line -> line.contains("joined the leader election at " + point))
                    .singleElement()
                    .asString()
                    .endsWith("(id " + store.read().leaseId() + ")");
        }
    }
}
