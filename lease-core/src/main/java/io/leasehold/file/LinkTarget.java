package io.leasehold.file;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the original target of a path with symbolic links, because other instances may still use that directory.
 * Thread-safe.
 */
final class LinkTarget {
    static final String REMEDY =
            "Point the path to the original again, or stop all instances and start them on the copy.";

    private final Path path;
    private final FileOperations files;
    private volatile @Nullable Path original;

    LinkTarget(Path path, FileOperations files) {
        this.path = path;
        this.files = files;
    }

    /** Throws a {@link WrongDirectoryException} if the path leads elsewhere while the original still exists. */
    void requireUnchanged() throws IOException {
        Path before = original;
        if (path.equals(before)) {
            return;
        }
        Path current = files.realPath(path);
        if (before != null && !before.equals(current) && existsApartFrom(before, current)) {
            throw new WrongDirectoryException(
                    path + " now points to " + current + ", a copy of " + before
                            + ", which other instances may still use",
                    REMEDY,
                    null);
        }
        original = current;
    }

    private boolean existsApartFrom(Path before, Path current) throws IOException {
        try {
            return !files.realPath(before).equals(current);
        } catch (NoSuchFileException e) {
            return false;
        }
    }
}
