package io.leasehold.file;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.state.StateStore;
import io.leasehold.state.StateStoreContract;
import io.leasehold.state.StateStoreRaceContract;
import java.nio.file.Path;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FileStateStoreTest {
    @TempDir
    Path parent;

    private StateStore open() {
        return FileStores.state(parent.resolve("state"), "orders", FileStores.Options.DEFAULTS);
    }

    @Test
    void aSessionStatesItsSizeLimit() {
        assertThat(open().open(1, "a", "id").sizeLimit()).isEqualTo((256 << 20) - 2048);
    }

    @Nested
    class Contract extends StateStoreContract {
        @Override
        protected long highestEpoch() {
            return 1_000_000_000;
        }

        @Override
        protected StateStore newHandle() {
            return open();
        }
    }

    @Nested
    class Races extends StateStoreRaceContract {
        @Override
        protected StateStore newHandle() {
            return open();
        }
    }
}
