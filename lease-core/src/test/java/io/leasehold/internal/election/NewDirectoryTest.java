package io.leasehold.internal.election;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.file.FileStores;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NewDirectoryTest {
    @TempDir
    Path directory;

    private LeaseStore lease() {
        return FileStores.lease(directory, "orders", FileStores.Options.DEFAULTS);
    }

    private StateStore state() {
        return FileStores.state(directory.resolve("state"), "orders", FileStores.Options.DEFAULTS);
    }

    @Test
    void aNewLeaseAndTheDirectoryOfItsStateBelowItCanBeOpenedInAnyOrder() throws LeaseStoreException {
        LeaseStore store = lease();
        StateStore states = state();
        store.initialize();
        String id = store.read().leaseId();
        assertThat(id).isNotNull();
        assertThat(states.head().epoch()).isZero();
    }

    @Test
    void aStateThatHoldsSomethingIsNoNewLease() throws LeaseStoreException {
        state().open(1, "a", "lease-1");
        LeaseStore store = lease();
        assertThatThrownBy(store::initialize)
                .isInstanceOf(LeaseStoreException.class)
                .hasMessageContaining("has no marker, but holds state");
        assertThat(store.read().leaseId()).isNull();
    }

    @Test
    void aFileOrAFullDirectoryIsNoNewLease() throws IOException, LeaseStoreException {
        LeaseStore store = lease();
        Files.createFile(directory.resolve("notes.txt"));
        assertThatThrownBy(store::initialize).hasMessageContaining("has no marker, but holds notes.txt");
        Files.delete(directory.resolve("notes.txt"));
        Files.createDirectories(directory.resolve("other/below"));
        assertThatThrownBy(store::initialize).hasMessageContaining("has no marker, but holds other");
        assertThat(store.read().leaseId()).isNull();
    }
}
