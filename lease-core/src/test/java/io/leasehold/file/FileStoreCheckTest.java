package io.leasehold.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.file.FaultyFiles.Fault;
import io.leasehold.file.FaultyFiles.Operation;
import io.leasehold.state.StateStore;
import io.leasehold.state.StateStoreException;
import io.leasehold.store.LeaseConfigurationException;
import io.leasehold.store.LeaseRecords;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import io.leasehold.store.WriteOutcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The check of a file store passes only where a lease can be held. */
class FileStoreCheckTest {
    @TempDir
    Path parent;

    private final FaultyFiles files = FaultyFiles.real();
    private LeaseStore lease;
    private StateStore state;

    @BeforeEach
    void open() {
        lease = files.leaseStore(parent.resolve("lease"));
        state = files.stateStore(parent.resolve("lease/state"));
    }

    private void assertRefused(String reason) {
        assertThatThrownBy(lease::check)
                .isInstanceOf(LeaseConfigurationException.class)
                .hasMessageContaining(reason);
        assertThatThrownBy(state::check)
                .isInstanceOf(LeaseConfigurationException.class)
                .hasMessageContaining(reason);
    }

    @Test
    void newDirectoriesPassAndStayEmpty() throws Exception {
        lease.check();
        state.check();
        assertThat(new TestDirectory(parent.resolve("lease")).names()).containsExactly("state");
        assertThat(parent.resolve("lease/state")).isEmptyDirectory();
    }

    @ParameterizedTest
    @EnumSource(names = {"CREATE", "MOVE", "SYNC"})
    void aWriteThatFailsFailsTheCheck(Operation operation) {
        files.inject(operation, Fault.FAILS);
        assertThatThrownBy(lease::check).isInstanceOf(LeaseStoreException.class);
        assertThatThrownBy(state::check).isInstanceOf(StateStoreException.class);
    }

    @Test
    void aReadOnlyFileSystemFails() {
        files.makeReadOnly();
        assertRefused("Mount it writable");
    }

    @Test
    void aDirectoryWithOtherFilesAndNoMarkerFails() throws IOException {
        Files.createFile(parent.resolve("lease/notes.txt"));
        Files.createFile(parent.resolve("lease/state/notes.txt"));
        assertRefused("holds notes.txt");
    }

    @Test
    void withoutHardLinksItPassesBecauseALeaseCanBeHeld() throws Exception {
        files.inject(Operation.LINK, Fault.FAILS);
        lease.initialize();
        assertThat(lease.replace(lease.read(), LeaseRecords.claim("a", 1))).isEqualTo(WriteOutcome.CONFIRMED);
        lease.check();
        state.check();
    }
}
