package io.leasehold.file;

import io.leasehold.internal.Mount;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The file operations of the protocol. Each one can fail, and the process can pause for any time after it.
 *
 * <p>The protocol inspects a file only by reading it, and a directory only by listing it. A network file system may
 * answer other queries from a cache.
 */
interface FileOperations {

    /** Returns the operations for this operating system. */
    static FileOperations ofThisHost(FileStores.Options options) {
        FileOperations system = new SystemFiles(options);
        return File.separatorChar == '\\' ? new WindowsFiles(system) : system;
    }

    /** Throws a {@link io.leasehold.store.LeaseConfigurationException} if these operations are unsafe in a directory. */
    default void requireSupported(Path directory) {}

    /**
     * Lists the names in a directory. Throws {@link java.nio.file.NoSuchFileException} if the directory is missing. May
     * omit an entry that is added, replaced or removed meanwhile, so use {@link TermListing} to find terms.
     */
    List<String> list(Path directory) throws IOException;

    /** Reads at most {@code limit} bytes of a file. Returns null if the file is missing. */
    byte @Nullable [] read(Path file, int limit) throws IOException;

    /** Creates a file that must not exist, writes it and syncs it. */
    void create(Path file, byte[] contents) throws IOException;

    /** Like {@link #create}, for contents that needn't survive a power failure. */
    default void createUnsynced(Path file, byte[] contents) throws IOException {
        create(file, contents);
    }

    /** Creates a hard link to an existing file. Fails if the name is taken. */
    void link(Path name, Path existing) throws IOException;

    /** Whether a link has ever succeeded, so that a failed one can't mean that there are no hard links. */
    default boolean hasLinked() {
        return false;
    }

    /** Renames a file over another one. On NFS, the target can be missing meanwhile: see {@link StandIns}. */
    void move(Path from, Path to) throws IOException;

    /** Makes creations, links and renames in a directory durable. */
    void sync(Path directory) throws IOException;

    /** Deletes a file if it exists. */
    void delete(Path file) throws IOException;

    /** Returns the directory's inode, or 0 if the file system has no inodes. */
    long identity(Path directory) throws IOException;

    /** The path with its symbolic links resolved. The default is for a file system that has none. */
    default Path realPath(Path directory) throws IOException {
        return directory;
    }

    /** The mount that a directory is on or would be created on; null if it is unknown. */
    default @Nullable Mount mount(Path directory) {
        return null;
    }

    /** Whether the directory, or the parent of a missing one, can be read but not written. Only explains a failure. */
    default boolean isReadOnly(Path directory) {
        return false;
    }

    /** Creates a directory unless it exists. Doesn't create its parents. */
    void createDirectory(Path directory) throws IOException;

    /** The same operations, for a caller that repeats a failed read itself. See {@link ReopeningFiles}. */
    default FileOperations withoutReopening() {
        return this;
    }
}
