package io.leasehold.file;

import io.leasehold.internal.CheckWarnings;
import io.leasehold.internal.Mount;
import io.leasehold.internal.json.Json.UnreadableException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs a lease file that can't be trusted, without repeating the message at each poll. Thread-safe. */
final class InvalidTermLog {
    private static final Logger LOG = LoggerFactory.getLogger(FileLeaseStore.class);
    private static final String EFFECT =
            "Its epoch still counts, and the lease can be taken over once the file has been"
                    + " unchanged for the longest known ttl";

    private final EpochDirectory directory;
    private volatile String reportedContents = "";
    private volatile boolean reportedInode;

    InvalidTermLog(EpochDirectory directory) {
        this.directory = directory;
    }

    void damaged(long epoch, String contents, UnreadableException cause) {
        if (!reportedContents.equals(contents)) {
            reportedContents = contents;
            LOG.warn("{} is invalid ({}). {}", directory.file(epoch), cause.getMessage(), EFFECT);
        }
    }

    void missing(long epoch) {
        LOG.warn(
                "{} is missing: it was deleted, or its claim was interrupted. If the state's file of that epoch was also"
                        + " deleted, and no replacement of it is left, the work resumes from older checkpoints",
                directory.file(epoch));
    }

    /** Logs only once, because every renewal looks like a copy if the hosts see different inode numbers. */
    void ofOtherInode(long epoch, UnreadableException cause) {
        if (reportedInode) {
            return;
        }
        reportedInode = true;
        Mount mount = directory.mount();
        if (mount != null && mount.isFuse()) {
            LOG.info(
                    "The writer of {} saw another inode number for the directory, as is common with FUSE. {}",
                    directory.file(epoch),
                    EFFECT);
        } else {
            CheckWarnings.log(
                    LOG,
                    "{} is invalid ({}). {}. Stop every instance that still uses the original, or two instances will"
                            + " lead. If there is no copy, the hosts see different inode numbers, as with SMB's noserverino",
                    directory.file(epoch),
                    cause.getMessage(),
                    EFFECT);
        }
    }
}
