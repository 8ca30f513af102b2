package io.leasehold.file;

import io.leasehold.store.GarbledLeaseContract;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreContract;
import io.leasehold.store.LeaseStoreRaceContract;
import io.leasehold.store.MemberLeasesContract;
import io.leasehold.store.WriteOutcome;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.io.TempDir;

class FileLeaseStoreTest {
    @TempDir
    Path directory;

    private LeaseStore open() {
        return FileStores.lease(directory, "orders", FileStores.Options.DEFAULTS);
    }

    @Nested
    class Contract extends LeaseStoreContract {
        @Override
        protected long highestEpoch() {
            return 1_000_000_000;
        }

        @Override
        protected LeaseStore newHandle() {
            return open();
        }
    }

    @Nested
    class Races extends LeaseStoreRaceContract {
        @Override
        protected LeaseStore newHandle() {
            return open();
        }
    }

    @Nested
    class Garbled extends GarbledLeaseContract {
        @Override
        protected LeaseStore newHandle() {
            return open();
        }

        @Override
        protected WriteOutcome outcomeOfARepair() {
            return WriteOutcome.UNVERIFIED;
        }

        @Override
        protected void garble(long epoch, String contents) throws Exception {
            Files.writeString(directory.resolve("term-" + epoch + ".json"), contents);
        }
    }

    @Nested
    class Members extends MemberLeasesContract {
        @Override
        protected LeaseStore member(String suffix) {
            return FileStores.lease(
                    directory.resolve("orders-" + suffix), "orders-" + suffix, FileStores.Options.DEFAULTS);
        }

        @Override
        protected void delete(String suffix) throws Exception {
            new TestDirectory(directory.resolve("orders-" + suffix)).deleteAll();
        }
    }
}
