package io.leasehold.file;

import static io.leasehold.file.FaultyFiles.calls;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.file.FaultyFiles.Fault;
import io.leasehold.file.FaultyFiles.Operation;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStore;
import io.leasehold.state.StateStoreException;
import io.leasehold.store.LeaseRecords;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.StateVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Anchors and replacements in a real directory, together with failed writes, a full disk and backups. */
class StandInsTest {
    private static final String TERM = "term-1.json";
    private static final Map<String, String> OLD = Map.of("v", "old");
    private static final Map<String, String> NEW = Map.of("v", "new");

    private final FaultyFiles files = FaultyFiles.real();
    private TestDirectory directory;
    private StateSession leader;

    @BeforeEach
    void commit(@TempDir Path path) {
        directory = new TestDirectory(path);
        leader = directory.stateStore(files).open(1, "a", "id");
        leader.write(OLD);
    }

    private void failToCommit() {
        assertThatThrownBy(() -> leader.write(NEW)).isInstanceOf(StateStoreException.class);
    }

    private void failToRename() {
        files.inject(Operation.MOVE, Fault.FAILS);
        failToCommit();
        files.heal();
    }

    private void failInAGap() throws IOException {
        failToRename();
        directory.delete(TERM);
    }

    private List<String> replacements() throws IOException {
        return directory.names().stream().filter(StandIns::isReplacement).toList();
    }

    @Test
    void aStandbyNeverSeesAVersionThatAFailedWriteTakesBack() throws Exception {
        failInAGap();
        StateStore standby = directory.stateStore();
        List<StateVersion> seen = new ArrayList<>();
        files.inject(Operation.CREATE, Fault.LOSES_ITS_ANSWER);
        files.before(calls(Operation.DELETE), () -> seen.add(standby.head().newest()));
        failToCommit();

        assertThat(seen).containsExactly(standby.head().newest());
        assertThat(standby.open(2, "b", "id").entries()).isEqualTo(NEW);
    }

    @Test
    void aFailedRenameDoesNotKeepTheDiskFull() throws Exception {
        failToRename();
        files.beforeEach(calls(Operation.CREATE), () -> {
            if (!replacements().isEmpty()) {
                throw new IOException("No space left on device");
            }
        });
        failToCommit();

        leader.write(NEW);

        assertThat(directory.stateStore().snapshot()).isEqualTo(NEW);
    }

    @Test
    void aFullDiskDoesNotCostTheOnlyCopy() throws Exception {
        failInAGap();
        files.inject(Operation.CREATE, Fault.FAILS);
        failToCommit();
        failToCommit();

        assertThat(directory.stateStore(files).snapshot()).isEqualTo(NEW);
    }

    @Test
    void replacementsDoNotPileUpWhileRenamesAndDeletionsFail() throws Exception {
        files.inject(calls(Operation.MOVE).or(calls(Operation.DELETE)), Fault.FAILS);
        for (int attempt = 0; attempt < 5; attempt++) {
            failToCommit();
        }
        assertThat(replacements()).hasSize(2);
    }

    @Test
    void aSuccessorDeletesTheReplacementsOfEarlierTerms() throws Exception {
        failInAGap();
        directory.stateStore().open(2, "b", "id").verify();

        assertThat(replacements()).isEmpty();
        assertThat(directory.stateStore().snapshot()).isEqualTo(NEW);
    }

    @Test
    void aReplacementFromABackupDoesNotHideLaterCommits() throws Exception {
        Path term = directory.path.resolve(TERM);
        Files.copy(term, StandIns.newReplacementOf(term));
        leader.write(NEW);
        failInAGap();

        assertThat(directory.stateStore().snapshot()).isEqualTo(NEW);
    }

    @Test
    void aSuccessorNamesTheReplacementThatOverridesARestore() throws Exception {
        String backup = directory.read(TERM);
        directory.stateStore(files).open(2, "a", "id").write(NEW);
        Path replacement = StandIns.newReplacementOf(directory.path.resolve("term-2.json"));
        Files.move(directory.path.resolve("term-2.json"), replacement);
        directory.write(TERM, backup);

        try (LogCapture log = new LogCapture(FileStateStore.class)) {
            StateStore successor = directory.stateStore();
            assertThat(successor.snapshot()).isEqualTo(NEW);
            assertThat(log.warnings()).as("a standby can meet a healthy gap").isEmpty();

            assertThat(successor.open(3, "b", "id").entries()).isEqualTo(NEW);
            assertThat(log.warnings()).singleElement().asString().contains(replacement.toString(), "backup");
        }
    }

    @Test
    void aReplacementBesideItsTermGetsNoWarning() {
        failToRename();
        try (LogCapture log = new LogCapture(FileStateStore.class)) {
            assertThat(directory.stateStore().open(2, "b", "id").entries()).isEqualTo(OLD);
            assertThat(log.warnings()).isEmpty();
        }
    }

    @Test
    void aGapLosesNothingWithoutHardLinks() throws Exception {
        files.inject(Operation.LINK, Fault.FAILS);
        leader = directory.stateStore(files).open(2, "a", "id");
        leader.write(NEW);
        failToRename();
        directory.delete("term-2.json");

        assertThat(directory.stateStore().open(3, "b", "id").entries()).isEqualTo(NEW);
    }

    @Test
    void anOpeningThatHasFailedBetweenItsLinksCanBeRepeated() {
        StateStore store = directory.stateStore(files);
        files.inject(calls(Operation.LINK, "term-2.json"), Fault.FAILS);
        assertThatThrownBy(() -> store.open(2, "b", "id")).isInstanceOf(StateStoreException.class);
        files.heal();

        assertThat(store.open(2, "b", "id").entries()).isEqualTo(OLD);
    }

    @Test
    void anAnchorThatAnOlderReleasesCleanUpLeavesIsNoEmptyState() {
        FaultyFiles reader = FaultyFiles.real();
        reader.before(calls(Operation.READ, TERM), () -> {
            directory.stateStore().open(4, "b", "id");
            directory.delete(TERM);
        });

        assertThat(directory.stateStore(reader).head().newest().epoch()).isEqualTo(4);
    }

    @Test
    void aReaderChangesTheDirectoryBeforeItTrustsAListingWithoutTheTerm() throws Exception {
        directory.delete(TERM);
        files.forgetCalls();

        assertThat(directory.state(files).read(1, 1024)).isNull();

        assertThat(files.calls())
                .extracting(FaultyFiles.Call::operation)
                .containsSubsequence(Operation.LIST, Operation.CREATE, Operation.DELETE, Operation.LIST);
    }

    @Test
    void aMemberLeaseIsFoundInAGap(@TempDir Path parent) throws Exception {
        LeaseStore member = files.leaseStore(parent.resolve("orders-3"));
        member.initialize();
        member.replace(member.read(), LeaseRecords.claim("a", 1));
        Files.delete(parent.resolve("orders-3").resolve(TERM));

        assertThat(files.leaseStore(parent.resolve("orders-0")).highestMember()).hasValue(3);
    }
}
