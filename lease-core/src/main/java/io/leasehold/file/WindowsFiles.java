package io.leasehold.file;

import io.leasehold.internal.Mount;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The operations on Windows, for development on one host. Java has no inode numbers there and can't sync a directory,
 * so a copy isn't recognized, and a power failure can lose the last writes. New files inherit the permissions of their
 * directory. It uses only the JDK, because {@link CheckCommand} runs without libraries. Thread-safe.
 */
final class WindowsFiles implements FileOperations {
    /** With their pauses, these attempts take at least a second. */
    static final int ATTEMPTS = 201;

    private static final long PAUSE_MS = 5;

    /** Waits between two attempts. */
    interface Pause {
        void run() throws InterruptedException;
    }

    private interface Write {
        void run() throws IOException;
    }

    private final FileOperations portable;
    private final Pause pause;

    WindowsFiles(FileOperations portable) {
        this(portable, () -> Thread.sleep(PAUSE_MS));
    }

    /** Uses only those operations of {@code portable} that need no POSIX. */
    WindowsFiles(FileOperations portable, Pause pause) {
        this.portable = portable;
        this.pause = pause;
    }

    @Override
    public void requireSupported(Path directory) {
        SystemDrive.ofThisHost().requireContains(directory);
    }

    /** The JDK doesn't promise a {@link NotDirectoryException} for a file, and throws none under Wine. */
    @Override
    public List<String> list(Path directory) throws IOException {
        try {
            return portable.list(directory);
        } catch (FileSystemException e) {
            throw Files.isRegularFile(directory) ? new NotDirectoryException(directory.toString()) : e;
        }
    }

    /**
     * While NTFS replaces a file, it can deny the read or report the file as missing. A file therefore counts as missing
     * only if a listing and a second read agree.
     */
    @Override
    public byte @Nullable [] read(Path file, int limit) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try {
                byte[] contents = portable.read(file, limit);
                if (contents != null) {
                    return contents;
                }
                if (!isListed(file)) {
                    return portable.read(file, limit);
                }
                throw new AccessDeniedException(file.toString(), null, "is listed, but can't be opened");
            } catch (FileSystemException e) {
                if (Files.isDirectory(file)) {
                    throw e;
                }
                pauseOrThrow(attempt, e);
            }
        }
    }

    private boolean isListed(Path file) throws IOException {
        try {
            return list(Objects.requireNonNull(file.getParent())).contains(String.valueOf(file.getFileName()));
        } catch (NoSuchFileException e) {
            return false;
        }
    }

    @Override
    public void create(Path file, byte[] contents) throws IOException {
        createUnsynced(file, contents);
        syncFile(file);
    }

    @Override
    public void createUnsynced(Path file, byte[] contents) throws IOException {
        Files.write(file, contents, StandardOpenOption.CREATE_NEW);
    }

    @Override
    public void link(Path name, Path existing) throws IOException {
        retryWhileInUse(() -> portable.link(name, existing));
        syncFile(name);
    }

    @Override
    public boolean hasLinked() {
        return portable.hasLinked();
    }

    /** Never deletes the target first, because that would hide a term. */
    @Override
    public void move(Path from, Path to) throws IOException {
        retryWhileInUse(() -> portable.move(from, to));
        syncFile(to);
    }

    /** Only checks that the directory exists. Instead of it, each file is synced under its new name. */
    @Override
    public void sync(Path directory) throws IOException {
        requireExists(directory);
    }

    private void syncFile(Path file) throws IOException {
        retryWhileInUse(() -> {
            try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
                channel.force(true);
            }
        });
    }

    /** Retries only for the probes of a check, which have epoch 0. A clean-up of many terms would delay a renewal. */
    @Override
    public void delete(Path file) throws IOException {
        if (String.valueOf(file.getFileName()).startsWith(".0.")) {
            retryWhileInUse(() -> portable.delete(file));
        } else {
            portable.delete(file);
        }
    }

    @Override
    public long identity(Path directory) throws IOException {
        requireExists(directory);
        return 0;
    }

    private static void requireExists(Path directory) throws IOException {
        Files.readAttributes(directory, BasicFileAttributes.class);
    }

    @Override
    public Path realPath(Path directory) throws IOException {
        return portable.realPath(directory);
    }

    @Override
    public Mount mount(Path directory) {
        return Mount.WINDOWS;
    }

    @Override
    public void createDirectory(Path directory) throws IOException {
        try {
            Files.createDirectory(directory);
        } catch (FileAlreadyExistsException e) {
            // Any process may create it.
        }
    }

    private void retryWhileInUse(Write write) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try {
                write.run();
                return;
            } catch (FileSystemException e) {
                pauseOrThrow(attempt, e);
            }
        }
    }

    /**
     * Windows can refuse a call while a standby or a virus scanner has the file open. It reports denied access, or a
     * sharing violation, for which the JDK has no exception type.
     */
    private void pauseOrThrow(int attempt, FileSystemException failure) throws IOException {
        boolean mayBeInUse =
                failure instanceof AccessDeniedException || failure.getClass() == FileSystemException.class;
        if (!mayBeInUse || attempt == ATTEMPTS) {
            throw failure;
        }
        try {
            pause.run();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            IOException interrupted = new InterruptedIOException("Interrupted while waiting for a file in use");
            interrupted.addSuppressed(failure);
            throw interrupted;
        }
    }
}
