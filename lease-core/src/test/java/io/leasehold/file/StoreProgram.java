package io.leasehold.file;

import static io.leasehold.store.LeaseRecords.claim;
import static io.leasehold.store.LeaseRecords.renewed;

import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStore;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;

/** Uses a lease and its state once, and prints the result. Tests run it as another user or with another umask. */
final class StoreProgram {
    private StoreProgram() {}

    /** The arguments are the lease's directory, which contains that of the state, and the option for group access. */
    public static void main(String[] arguments) throws Exception {
        Path path = Path.of(arguments[0]);
        FileStores.Options options = new FileStores.Options(true, Boolean.parseBoolean(arguments[1]));
        LeaseStore leases = FileStores.lease(path, "orders", options);
        StateStore states = FileStores.state(path.resolve("state"), "orders", options);
        LeaseSnapshot found = leases.read();
        if (found.leaseId() == null) {
            leases.initialize();
            found = leases.read();
        }
        LeaseRecord record = claim("program", found.epoch() + 1);
        System.out.println("claim " + leases.replace(found, record));
        System.out.println("renew " + leases.replace(leases.read(), renewed(record)));
        states.open(record.epoch(), "program", Objects.requireNonNull(found.leaseId()))
                .write(Map.of("epoch", String.valueOf(record.epoch())));
        System.out.println("state " + states.snapshot());
    }
}
