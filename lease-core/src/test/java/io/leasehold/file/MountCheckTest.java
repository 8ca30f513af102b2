package io.leasehold.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import io.leasehold.LeaderLease;
import io.leasehold.LeaseSettings;
import io.leasehold.file.FaultyFiles.Fault;
import io.leasehold.file.FaultyFiles.Operation;
import io.leasehold.internal.Mount;
import io.leasehold.internal.json.Json;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStoreException;
import io.leasehold.store.LeaseConfigurationException;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseRecords;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.WriteOutcome;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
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
                .hasMessageContainingAll("lead", remedy);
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
    @ValueSource(strings = {"cifs //server/share", "smb3 //server/share", "fuse.glusterfs server:/rclone"})
    void aMountThatLosesCommitsHoldsALeaseButNoState(String type) throws Exception {
        mount(type);

        open("orders").check();

        assertThatThrownBy(() -> files.stateStore(point.resolve("state")))
                .hasMessageContainingAll(type, "a takeover can lose checkpoints", "recovery.md");
        assertThat(log.warnings()).isEmpty();
    }

    @Test
    void anExistingLeaseOnAnUnsafeMountIsRefusedButItsStateCanBeRead() throws Exception {
        assertLeads("orders");
        mount(RCLONE);

        assertThatThrownBy(() -> open("orders")).hasMessageContainingAll("rclone", "Before you move a lease in use");

        FileStores.Options anyMount = new FileStores.Options(false, false, true);
        EpochDirectory state = FileStores.directory(
                point.resolve("orders/state"), EpochDirectory.Kind.STATE, "orders", anyMount, files);
        assertThat(new FileStateStore(state, false).head().epoch()).isEqualTo(1);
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
    @CsvSource({"fuse orders-bucket, unknown FUSE", "9p share, different inode numbers"})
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

    @ParameterizedTest
    @CsvSource({"ext4 /dev/sda1, backup", "nfs4 filer:/, interrupted"})
    void whatAKillLeavesOverridesARestoreOnlyWhereARenameHasAGap(String type, String expected) throws Exception {
        mount(type);
        files.stateStore(point).open(1, "a", "id").write(Map.of("v", "backup"));
        byte[] backup = Files.readAllBytes(point.resolve("term-1.json"));
        StateSession killed = files.stateStore(point).open(2, "a", "id");
        files.inject(Operation.MOVE, Fault.FAILS);
        assertThatThrownBy(() -> killed.write(Map.of("v", "interrupted"))).isInstanceOf(StateStoreException.class);
        files.heal();

        Files.delete(point.resolve("term-2.json"));
        Files.write(point.resolve("term-1.json"), backup);

        assertThat(files.stateStore(point).open(3, "b", "id").entries()).containsEntry("v", expected);
    }
}
