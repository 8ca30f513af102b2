package io.leasehold.file;

import static io.leasehold.file.FaultyFiles.calls;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.file.FaultyFiles.Call;
import io.leasehold.file.FaultyFiles.Fault;
import io.leasehold.file.FaultyFiles.Operation;
import io.leasehold.state.StateStore;
import io.leasehold.state.StateStoreException;
import io.leasehold.store.LeaseStoreException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A link that times out doesn't pass for a file system without hard links, where a failed write leaves an empty file. */
class FailedLinksTest {
    private static final Map<String, String> ENTRIES = Map.of("v", "1");
    private static final Predicate<Call> LINKS = calls(Operation.LINK);

    @TempDir
    Path parent;

    private final FaultyFiles files = FaultyFiles.real();
    private TestDirectory directory;

    @BeforeEach
    void commit() {
        directory = new TestDirectory(parent.resolve("orders-0"));
        directory.stateStore().open(1, "a", "id").write(ENTRIES);
    }

    /** The server creates the file, and the write that follows times out. */
    private void leaveEmptyIfCreated(Path file) {
        files.before(calls(Operation.CREATE, String.valueOf(file.getFileName())), () -> {
            Files.createFile(file);
            throw new IOException("Input/output error");
        });
    }

    private void assertOnlyThisOpeningFails(StateStore store) {
        leaveEmptyIfCreated(Path.of(store.location(), "term-2.json"));
        assertThatThrownBy(() -> store.open(2, "b", "id")).isInstanceOf(StateStoreException.class);
        assertThat(Path.of(store.location(), "term-2.json")).doesNotExist();
        assertThat(directory.stateStore().open(3, "c", "id").entries()).isEqualTo(ENTRIES);
    }

    @Test
    void linksTimeOutAfterTheAnchor() {
        files.rememberLinks();
        files.after(LINKS, () -> files.inject(LINKS, Fault.FAILS));
        assertOnlyThisOpeningFails(directory.stateStore(files));
    }

    @Test
    void theCheckAtStartupShowsThatThereAreLinks() {
        files.rememberLinks();
        StateStore store = files.stateStore(directory.path);
        files.inject(LINKS, Fault.FAILS);
        assertOnlyThisOpeningFails(store);
    }

    @Test
    void aPartitionKnowsOfTheLinksOfItsMember() {
        directory.stateStore().partition(7).orElseThrow().open(1, "a", "id");
        files.rememberLinks();
        StateStore partition = files.stateStore(directory.path).partition(7).orElseThrow();
        files.inject(LINKS, Fault.FAILS);
        assertOnlyThisOpeningFails(partition);
    }

    @Test
    void anOutageBeginsWithTheFirstLinkOfAProcess() {
        TestDirectory fresh = new TestDirectory(parent.resolve("new"));
        files.before(LINKS, () -> files.inject(LINKS.or(calls(Operation.CREATE, ".0.tmp")), Fault.FAILS));
        assertNoEmptyMarker(fresh);
    }

    @Test
    void anOutageBeginsWithTheTestForLinks() {
        TestDirectory fresh = new TestDirectory(parent.resolve("new"));
        files.inject(LINKS, Fault.FAILS);
        files.before(calls(Operation.LINK, ".0.tmp"), () -> files.inject(Operation.CREATE, Fault.FAILS));
        assertNoEmptyMarker(fresh);
    }

    private void assertNoEmptyMarker(TestDirectory fresh) {
        leaveEmptyIfCreated(fresh.path.resolve(EpochDirectory.MARKER));
        assertThatThrownBy(() -> fresh.leaseStore(files).initialize()).isInstanceOf(LeaseStoreException.class);
        assertThat(fresh.has(EpochDirectory.MARKER)).isFalse();
    }

    @Test
    void aCleanUpDeletesTheSourceOfTheFirstLink() {
        AtomicBoolean deleted = new AtomicBoolean();
        files.before(LINKS, () -> {
            for (String name : directory.names()) {
                if (name.endsWith(".tmp")) {
                    directory.delete(name);
                    deleted.set(true);
                }
            }
        });
        leaveEmptyIfCreated(directory.path.resolve("term-2.json"));
        assertThat(directory.stateStore(files).open(2, "b", "id").entries()).isEqualTo(ENTRIES);
        assertThat(deleted).isTrue();
        assertThat(files.trace()).doesNotContain("CREATE term-2.anchor.json");
    }

    @Test
    void aCheckPassesBesideTheCleanUpOfANewLeader() {
        files.rememberLinks();
        StateStore store = files.stateStore(directory.path);
        files.before(LINKS, () -> directory.stateStore().open(2, "b", "id").verify());
        assertThatNoException().isThrownBy(store::check);
        assertThat(directory.has("term-2.json")).isTrue();
    }

    @Test
    void theMessageHasTheErrorOfTheLink() {
        files.inject(calls(Operation.LINK, "term-2.json"), Fault.FAILS);
        assertThatThrownBy(() -> directory.stateStore(files).open(2, "b", "id"))
                .hasMessageContainingAll("could not be linked", "injected: FAILS LINK term-2.json");
    }
}
