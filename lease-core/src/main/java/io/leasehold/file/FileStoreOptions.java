package io.leasehold.file;

/**
 * Options of {@link FileLeaseStore} and {@link FileStateStore}.
 *
 * @param create whether to create a missing directory
 * @param groupAccess whether the files' group may read and write them
 * @deprecated Use {@link FileStores.Options}.
 */
@Deprecated
public record FileStoreOptions(boolean create, boolean groupAccess) {
    /** The default options. */
    public static final FileStoreOptions DEFAULTS = new FileStoreOptions(true, false);

    FileStores.Options toOptions() {
        return new FileStores.Options(create, groupAccess);
    }
}
