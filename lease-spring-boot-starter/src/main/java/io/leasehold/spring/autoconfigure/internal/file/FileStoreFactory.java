package io.leasehold.spring.autoconfigure.internal.file;

import io.leasehold.LeaseSettings;
import io.leasehold.file.FileStores;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.autoconfigure.internal.StoreFactory;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseConfigurationException;
import io.leasehold.store.LeaseStore;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates stores in the configured directories. With {@code lease.store=none} and no directory, it creates them in
 * memory.
 */
public final class FileStoreFactory implements StoreFactory {
    private static final Logger LOG = LoggerFactory.getLogger(FileStoreFactory.class);

    private final FileSettings files;

    public FileStoreFactory(FileSettings files) {
        this.files = files;
    }

    @Override
    public String name() {
        return "file";
    }

    @Override
    public LeaseStore leaseStore(LeaseSettings settings) {
        LeasePaths paths = paths(settings);
        if (files.singleInstance() && !paths.isLeaseSet()) {
            return MemoryStores.lease();
        }
        return open(paths.leaseProperty(), () -> FileStores.lease(paths.lease(), settings.name(), options(paths)));
    }

    @Override
    public StateStore stateStore(LeaseSettings settings) {
        LeasePaths paths = paths(settings);
        if (isStateInMemory(paths) && !paths.isOfInstance()) {
            LOG.warn(
                    "Lease {}: no directory is set, so its state is kept in memory and lost with this process",
                    settings.name());
        }
        return furtherStateStore(settings);
    }

    @Override
    public StateStore furtherStateStore(LeaseSettings settings) {
        LeasePaths paths = paths(settings);
        if (isStateInMemory(paths)) {
            return MemoryStores.state();
        }
        return open(paths.stateProperty(), () -> FileStores.state(paths.state(), settings.name(), options(paths)));
    }

    private boolean isStateInMemory(LeasePaths paths) {
        return files.singleInstance() && !paths.isStateSet();
    }

    /** The member leases of partitions and of {@code lease.spread} have a numeric suffix, as do their directories. */
    private LeasePaths paths(LeaseSettings settings) {
        String name = settings.name();
        int dash = Math.max(0, name.lastIndexOf('-'));
        String base = name.substring(0, dash);
        boolean numbered =
                files.partitioned().contains(base) || (files.leases().isEmpty() && base.equals(files.defaultName()));
        return numbered ? new LeasePaths(files, base, name.substring(dash)) : new LeasePaths(files, name, "");
    }

    private FileStores.Options options(LeasePaths paths) {
        return new FileStores.Options(files.create() || paths.isOfInstance(), files.groupAccess());
    }

    private static <T> T open(String property, Supplier<T> store) {
        try {
            return store.get();
        } catch (LeaseConfigurationException e) {
            throw new LeaseConfigurationException(
                    "The directory set by " + property + " cannot be used: " + e.problem(), e.action(), e);
        }
    }
}
