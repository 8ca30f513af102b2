package io.leasehold.file;

import io.leasehold.file.EpochDirectory.Kind;
import io.leasehold.internal.CheckWarnings;
import io.leasehold.internal.Mount;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates stores for leases and their states in directories that all instances share. See
 * {@code lease-core/docs/files.md} for the requirements. On Windows, these stores are only for development on one host.
 *
 * <p>A state holds almost 256 MiB.
 *
 * <p>A copy of a directory is recognized by its inode number. A running instance ends its term if its path starts to
 * lead to a copy of the lease. It refuses that copy while the original exists or, if the copy has replaced the
 * original, until a restarted instance has taken the lease there. A copy that replaces the state counts as a restored
 * backup. An instance that starts on a copy waits for a ttl and then leads, even if another one still leads in the
 * original.
 *
 * <p>A copy isn't recognized if it has the same real path and inode number, as a mounted volume snapshot does. At the
 * same real path, it isn't recognized either if its newest term file is missing, damaged or in format 1. If the
 * instances use different copies of the state, a takeover can lose the commits of a leader that hasn't renewed yet.
 * With FUSE, hosts may see different inode numbers, so a standby waits for the ttl even after a release.
 *
 * <p>On Windows, copies aren't recognized, and a power failure can lose the last commits. A file can't be replaced
 * while another process, such as a virus scanner or a suspended standby, has it open. A write is retried for about a
 * second and a read for up to five, and then the commit or the renewal fails.
 */
public final class FileStores {
    /**
     * Options for creating directories and files.
     *
     * @param create whether to create the directory if it is missing. Its parents are never created
     * @param groupAccess whether the files' group may read and write them; otherwise only their owner can. It has
     *     no effect on Windows, where files inherit the permissions of their directory
     * @param anyMount whether to accept a mount that is known to allow two leaders or to lose commits. Set it only to
     *     read or move the data from there, while no other instance runs
     */
    public record Options(boolean create, boolean groupAccess, boolean anyMount) {

        /** Creates a missing directory, and gives access only to the owner. */
        public static final Options DEFAULTS = new Options(true, false);

        /**
         * Creates options that refuse an unsafe mount.
         *
         * @param create whether to create the directory if it is missing
         * @param groupAccess whether the files' group may read and write them
         */
        public Options(boolean create, boolean groupAccess) {
            this(create, groupAccess, false);
        }
    }

    private static final Logger LOG = LoggerFactory.getLogger(FileStores.class);

    /** Leases, states and members are opened one by one, but their mount needs only one warning. */
    private static final Set<Mount> REPORTED = ConcurrentHashMap.newKeySet();

    private FileStores() {}

    /**
     * Opens the lease in a directory, and checks that the directory can hold it. It refuses a mount that is known
     * to allow two leaders.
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
     * Opens the state of a lease in a directory of its own, and checks that the directory can hold it. It refuses a
     * mount that is known to allow two leaders or to lose commits.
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
        DirectoryCheck check = new DirectoryCheck(absolute, files, options.create());
        check.requireValidPath();
        MountCheck mount = new MountCheck(absolute, files.mount(absolute));
        if (!options.anyMount()) {
            mount.requireSafe(kind);
        }
        check.check(directory);
        String warning = mount.warning(options.anyMount());
        if (warning != null && REPORTED.add(Objects.requireNonNull(mount.mount()))) {
            CheckWarnings.log(LOG, "{}", warning);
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
