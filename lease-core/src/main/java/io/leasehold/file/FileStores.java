package io.leasehold.file;

import io.leasehold.file.EpochDirectory.Kind;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates stores for leases and their states in directories that all instances share. See
 * {@code lease-core/docs/files.md} for the requirements. On Windows, these stores are only for development on one host.
 */
public final class FileStores {
    /**
     * Options for creating directories and files.
     *
     * @param create whether to create the directory if it is missing. Its parents are never created
     * @param groupAccess whether the files' group may read and write them; otherwise only their owner can. It has
     *     no effect on Windows, where files inherit the permissions of their directory
     */
    public record Options(boolean create, boolean groupAccess) {

        /** Creates a missing directory, and gives access only to the owner. */
        public static final Options DEFAULTS = new Options(true, false);
    }

    private static final Logger LOG = LoggerFactory.getLogger(FileStores.class);

    private FileStores() {}

    /**
     * Opens the lease in a directory, and checks that the directory can hold it. If the mount is known to allow two
     * leaders, this method refuses a new lease, and logs an error for an existing one.
     *
     * @param path the absolute path of the directory, which is created if the options allow that
     * @param leaseName the lease's name, which must match the name in the directory's {@code marker.json}
     * @param options the options for creating directories and files
     * @return the store
     * @throws io.leasehold.store.LeaseConfigurationException if the directory is misconfigured or unsuitable
     */
    public static LeaseStore lease(Path path, String leaseName, Options options) {
        return new FileLeaseStore(directory(path, Kind.LEASE, leaseName, options), options.create());
    }

    /**
     * Opens the state of a lease in a directory of its own, and checks that the directory can hold it.
     *
     * @param path the absolute path of the directory, which is created if the options allow that
     * @param leaseName the lease's name, which must match the name in the directory's {@code marker.json}
     * @param options the options for creating directories and files
     * @return the store
     * @throws io.leasehold.store.LeaseConfigurationException if the directory is misconfigured or unsuitable
     */
    public static StateStore state(Path path, String leaseName, Options options) {
        return new FileStateStore(directory(path, Kind.STATE, leaseName, options), options.create());
    }

    private static EpochDirectory directory(Path path, Kind kind, String leaseName, Options options) {
        return directory(path, kind, leaseName, options, FileOperations.ofThisHost(options));
    }

    static EpochDirectory directory(Path path, Kind kind, String leaseName, Options options, FileOperations system) {
        FileOperations files = new ReopeningFiles(system);
        files.requireSupported(path);
        Path absolute = DirectoryCheck.requireAbsolute(path);
        EpochDirectory directory = new EpochDirectory(absolute, kind, leaseName, files);
        new DirectoryCheck(absolute, files, options.create()).check(directory);
        new MountCheck(absolute, files).report();
        if (options.groupAccess() && SystemFiles.hasLostSetgid(absolute)) {
            LOG.warn(
                    "{} lacks the setgid bit of its parent, so other users may be locked out despite group-access."
                            + " Give it and its contents the parent's group (chgrp -R), and run chmod g+s on its directories.",
                    absolute);
        }
        return directory;
    }
}
