package io.leasehold.file;

import io.leasehold.file.EpochDirectory.Kind;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Leases and their states in directories that all instances share. See {@code docs/files.md} for the requirements. */
public final class FileStores {
    /**
     * How directories and files are made.
     *
     * @param create whether the last component of the path is created where it is missing; parents never are
     * @param groupAccess whether the files' group may read and write them; otherwise only their owner can
     */
    public record Options(boolean create, boolean groupAccess) {

        /** Creates the directory where it is missing; owner only. */
        public static final Options DEFAULTS = new Options(true, false);
    }

    private static final Logger LOG = LoggerFactory.getLogger(FileStores.class);

    private FileStores() {}

    /**
     * Opens the lease in a directory, and checks that the directory can hold it.
     *
     * @param path the directory, as an absolute path; its last component is created where it is missing and the options allow it
     * @param leaseName the lease's name, which the directory's marker has to show
     * @param options how directories and files are made
     * @return the store
     * @throws io.leasehold.store.LeaseConfigurationException when the directory cannot hold the lease until a person changes
     *     something
     */
    public static LeaseStore lease(Path path, String leaseName, Options options) {
        return new FileLeaseStore(directory(path, Kind.LEASE, leaseName, options), options.create());
    }

    /**
     * Opens the state of a lease in a directory of its own, and checks that the directory can hold it.
     *
     * @param path the directory, as an absolute path; its last component is created where it is missing and the options allow it
     * @param leaseName the lease's name, which the directory's marker has to show
     * @param options how directories and files are made
     * @return the store
     * @throws io.leasehold.store.LeaseConfigurationException when the directory cannot hold the state until a person changes
     *     something
     */
    public static StateStore state(Path path, String leaseName, Options options) {
        return new FileStateStore(directory(path, Kind.STATE, leaseName, options), options.create());
    }

    private static EpochDirectory directory(Path path, Kind kind, String leaseName, Options options) {
        return directory(path, kind, leaseName, options, new SystemFiles(options));
    }

    static EpochDirectory directory(Path path, Kind kind, String leaseName, Options options, FileOperations system) {
        Path absolute = DirectoryCheck.requireAbsolute(path);
        FileOperations files = new ReopeningFiles(system);
        EpochDirectory directory = new EpochDirectory(absolute, kind, leaseName, files);
        new DirectoryCheck(absolute, files, options.create()).check(directory);
        Mount mount = Mount.of(absolute);
        Mount.Flaw flaw = mount == null ? null : mount.flaw();
        if (flaw != null) {
            LOG.warn("{} {}. {}", absolute, flaw.what(), flaw.action());
        }
        if (options.groupAccess() && SystemFiles.hasLostSetgid(absolute)) {
            LOG.warn(
                    "{} lacks the setgid bit of its parent, so other users may be locked out despite group-access."
                            + " Give it and its contents the parent's group (chgrp -R), and run chmod g+s on its directories.",
                    absolute);
        }
        return directory;
    }
}
