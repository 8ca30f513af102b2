package io.leasehold.file;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Iterator;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates and replaces the files of one directory atomically. If the file system has hard links, a reader never sees a
 * partial file. Each write first goes to a temporary file, whose name contains the epoch. Thread-safe.
 */
final class WholeFiles {
    private static final Logger LOG = LoggerFactory.getLogger(WholeFiles.class);
    private static final Pattern TEMPORARY = Pattern.compile("\\.([0-9]{1,18})\\.[0-9a-f-]+\\.tmp");

    private final Path directory;
    private final FileOperations files;
    private final Set<Path> pendingRenames = ConcurrentHashMap.newKeySet();

    WholeFiles(Path directory, FileOperations files) {
        this.directory = directory;
        this.files = files;
    }

    /** Whether the name belongs to a temporary file of the given epoch or a lower one. */
    static boolean isTemporaryUpTo(long epoch, String name) {
        Matcher matcher = TEMPORARY.matcher(name);
        return matcher.matches() && Long.parseLong(matcher.group(1)) <= epoch;
    }

    /**
     * Replaces a file that has no other writer. A rename that was reported as failed may still complete, and overwrite
     * a later write. To prevent that, this method first deletes the sources of such renames.
     */
    void replace(long epoch, Path name, byte[] contents) throws IOException {
        for (Iterator<Path> earlier = pendingRenames.iterator(); earlier.hasNext(); earlier.remove()) {
            files.delete(earlier.next());
        }
        Path temporary = temporary(epoch);
        try {
            files.create(temporary, contents);
            files.move(temporary, name);
        } catch (IOException | RuntimeException e) {
            if (!discard(temporary)) {
                pendingRenames.add(temporary);
            }
            throw e;
        }
    }

    /** Replaces a file for which neither a late rename nor a power failure matters. */
    void replaceUnsynced(long epoch, Path name, byte[] contents) throws IOException {
        Path temporary = temporary(epoch);
        try {
            files.createUnsynced(temporary, contents);
            files.move(temporary, name);
        } catch (IOException e) {
            discard(temporary);
            throw e;
        }
    }

    /**
     * Creates a file by linking a complete temporary file. Returns false if another writer has created the file.
     *
     * <p>A link that was reported as failed may have succeeded, so the file is read back and compared. Without hard
     * links, the file is created exclusively. That counts only if it reports no error.
     */
    boolean create(long epoch, Path name, byte[] contents) throws IOException {
        Path temporary = temporary(epoch);
        try {
            files.create(temporary, contents);
            try {
                files.link(name, temporary);
                return true;
            } catch (IOException | UnsupportedOperationException e) {
                byte[] found = files.read(name, contents.length + 1);
                if (found != null) {
                    return Arrays.equals(found, contents);
                }
                if (canLink(temporary)) {
                    throw new IOException(name + " could not be linked, and doesn't exist", e);
                }
                LOG.debug("{} could not be linked; creating it exclusively", name, e);
            }
            // On a nearly full disk, the file needs this space. It would otherwise stay empty, and block all later
            // terms.
            discard(temporary);
            files.create(name, contents);
            return true;
        } catch (FileAlreadyExistsException e) {
            return false;
        } finally {
            discard(temporary);
        }
    }

    /** Checks for hard links. An exclusive create is only the fallback, because a crash can leave a partial file. */
    private boolean canLink(Path temporary) {
        Path probe = temporary(0);
        try {
            files.link(probe, temporary);
            return true;
        } catch (IOException | UnsupportedOperationException e) {
            LOG.debug("Hard links aren't supported in {}", directory, e);
            return false;
        } finally {
            discard(probe);
        }
    }

    private Path temporary(long epoch) {
        return directory.resolve("." + epoch + "." + UUID.randomUUID() + ".tmp");
    }

    /** Tries to delete a file that is no longer needed. A later clean-up deletes it if this fails. */
    boolean discard(Path file) {
        try {
            files.delete(file);
            return true;
        } catch (IOException e) {
            LOG.debug("{} could not be deleted", file, e);
            return false;
        }
    }
}
