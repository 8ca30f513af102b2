package io.leasehold.file;

import io.leasehold.internal.Mount;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens a path again if its handle may have been stale. On NFS, a read fails with ESTALE when another host replaces the
 * file between the open and the read. The JDK has no exception type for ESTALE, and its text depends on the locale, so
 * every error without a specific exception type is retried. Never waits, and never repeats a write. Thread-safe.
 *
 * <p>Denied access isn't retried. The leader's read before a write is tried only once, because the verify read repeats
 * it.
 */
final class ReopeningFiles implements FileOperations {
    private static final Logger LOG = LoggerFactory.getLogger(ReopeningFiles.class);

    /** A leader that commits continuously can replace the file during the second read, too. */
    private static final int ATTEMPTS = 4;

    private interface Read<T> {
        T run() throws IOException;
    }

    private final FileOperations files;

    ReopeningFiles(FileOperations files) {
        this.files = files;
    }

    private static <T> T reopening(Path path, Read<T> read) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try {
                return read.run();
            } catch (IOException e) {
                boolean mayBeStale = e.getClass() == IOException.class || e.getClass() == FileSystemException.class;
                if (!mayBeStale || attempt == ATTEMPTS) {
                    throw e;
                }
                LOG.debug("{} could not be read; opening it again", path, e);
            }
        }
    }

    @Override
    public FileOperations withoutReopening() {
        return files;
    }

    @Override
    public void requireSupported(Path directory) {
        files.requireSupported(directory);
    }

    @Override
    public List<String> list(Path directory) throws IOException {
        return reopening(directory, () -> files.list(directory));
    }

    @Override
    public byte @Nullable [] read(Path file, int limit) throws IOException {
        return reopening(file, () -> Optional.ofNullable(files.read(file, limit)))
                .orElse(null);
    }

    @Override
    public Path realPath(Path directory) throws IOException {
        return reopening(directory, () -> files.realPath(directory));
    }

    @Override
    public long identity(Path directory) throws IOException {
        return reopening(directory, () -> files.identity(directory));
    }

    @Override
    public @Nullable Mount mount(Path directory) {
        return files.mount(directory);
    }

    @Override
    public boolean isReadOnly(Path directory) {
        return files.isReadOnly(directory);
    }

    @Override
    public void create(Path file, byte[] contents) throws IOException {
        files.create(file, contents);
    }

    @Override
    public void createUnsynced(Path file, byte[] contents) throws IOException {
        files.createUnsynced(file, contents);
    }

    @Override
    public void link(Path name, Path existing) throws IOException {
        files.link(name, existing);
    }

    @Override
    public boolean hasLinked() {
        return files.hasLinked();
    }

    @Override
    public void move(Path from, Path to) throws IOException {
        files.move(from, to);
    }

    @Override
    public void sync(Path directory) throws IOException {
        files.sync(directory);
    }

    @Override
    public void delete(Path file) throws IOException {
        files.delete(file);
    }

    @Override
    public void createDirectory(Path directory) throws IOException {
        files.createDirectory(directory);
    }
}
