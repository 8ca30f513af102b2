package io.leasehold.internal.crash;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import io.leasehold.store.LeaseRecord;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Clock;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The <em>leader marker</em>: an empty file in {@code /dev/shm}, named after the leader's last confirmed renewal. It is
 * unrelated to the file store's directory marker, {@code marker.json}. Thread-safe.
 *
 * <p>An instance that starts after a crash takes it as proof that the leader ran on this kernel, and not on a clone of
 * this machine. A leader marker in a memory snapshot stops matching once the leader has renewed twice elsewhere.
 *
 * <p>A missing leader marker only delays a takeover by a ttl, so failures are logged at debug level at most.
 *
 * <p>The marker is missing if the leader died before creating it or ran as another user, or if {@code /dev/shm}
 * isn't a writable {@code tmpfs}. A reboot removes it, and so does systemd's {@code RemoveIPC}, which
 * {@code DynamicUser} implies.
 */
final class LeaderMarker {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderMarker.class);
    private static final Set<PosixFilePermission> PRIVATE = PosixFilePermissions.fromString("rwx------");
    private static final Duration KEPT = Duration.ofHours(1);

    private final LinuxCrashDetector host;
    private final Path memory;
    private final Clock clock;
    private volatile @Nullable LeaseRecord renewal;
    private @Nullable Path file;

    /**
     * @param memory the parent of the markers' directory. It is used only if it is on a memory file system
     */
    LeaderMarker(LinuxCrashDetector host, Path memory, Clock clock) {
        this.host = host;
        this.memory = memory;
        this.clock = clock;
    }

    /** Renames the marker for a confirmed renewal, on a worker. Never blocks or throws. */
    void renewed(LeaseRecord confirmed, Executor workers) {
        try {
            if (!LinuxCrashDetector.nameIn(confirmed.process()).isEmpty()) {
                renewal = confirmed;
                workers.execute(this::update);
            }
        } catch (Throwable e) {
            // The next renewal tries again. Logging could fail too, for lack of memory.
        }
    }

    /** Deletes the marker. No file is open afterwards, and a pending update doesn't create one. */
    void remove() {
        renewal = null;
        update();
    }

    private synchronized void update() {
        LeaseRecord record = renewal;
        Path old = file;
        file = null;
        try {
            // A restored process still claims with its old name, which looks like that of an ended process.
            if (record != null && host.isThisProcess(LinuxCrashDetector.nameIn(record.process()))) {
                file = old == null ? create(record) : move(old, record);
            } else if (old != null) {
                Files.deleteIfExists(old);
            }
        } catch (Throwable e) {
            LOG.debug("Can't update the marker in {}; a restart after a crash may wait for the ttl", memory, e);
        }
    }

    private Path create(LeaseRecord record) throws IOException {
        if (!LinuxCrashDetector.nameIn(record.process()).equals(host.process())) {
            throw new IOException("This process has moved since it joined the election");
        }
        Path directory = directory(true);
        removeLeftovers(directory);
        return Files.createFile(directory.resolve(name(record, record.sequence())));
    }

    private static Path move(Path old, LeaseRecord record) throws IOException {
        return Files.move(old, old.resolveSibling(name(record, record.sequence())), StandardCopyOption.ATOMIC_MOVE);
    }

    /** Whether the record's writer ran on this kernel, and has ended. It may have died just after one more renewal. */
    boolean provesEndOf(LeaseRecord record) {
        try {
            String process = LinuxCrashDetector.nameIn(record.process());
            if (!host.hasThisBootId(process)) {
                return false;
            }
            Path directory = directory(false);
            boolean ranHere = Files.isRegularFile(directory.resolve(name(record, record.sequence())), NOFOLLOW_LINKS)
                    || Files.isRegularFile(directory.resolve(name(record, record.sequence() - 1)), NOFOLLOW_LINKS);
            return ranHere && host.hasEndedHere(process);
        } catch (Throwable e) {
            LOG.debug("No marker in {} shows whether the leader ran on this host", memory, e);
            return false;
        }
    }

    /**
     * Returns a hash, so that no text from the store becomes a path. It includes the epoch and the history, because
     * clones can generate equal random ids.
     */
    private static String name(LeaseRecord record, long sequence) {
        String renewal = String.join(
                "\n",
                record.holder(),
                record.claim(),
                record.epoch() + "/" + sequence,
                record.process(),
                record.terms());
        return UUID.nameUUIDFromBytes(renewal.getBytes(StandardCharsets.UTF_8)).toString();
    }

    /**
     * Returns this user's directory of markers. It must be private, because any user could have created it first. It
     * must be in memory, because a clone could share a disk.
     */
    private Path directory(boolean create) throws IOException {
        int user = host.user();
        Path directory = memory.resolve("leasehold-" + Integer.toUnsignedString(user));
        if (create && Files.notExists(directory, NOFOLLOW_LINKS) && isInMemory(memory)) {
            Files.createDirectories(directory, PosixFilePermissions.asFileAttribute(PRIVATE));
        }
        Map<String, Object> found = Files.readAttributes(directory, "unix:isDirectory,uid,permissions", NOFOLLOW_LINKS);
        if (!found.equals(Map.of("isDirectory", true, "uid", user, "permissions", PRIVATE)) || !isInMemory(directory)) {
            throw new IOException(directory + " isn't a private directory on a memory file system");
        }
        return directory;
    }

    private boolean isInMemory(Path path) throws IOException {
        return host.isTmpfs((Long) Files.getAttribute(path, "unix:dev"));
    }

    /** Deletes the markers of crashed leaders. A file named after the hour limits this to one listing an hour. */
    private void removeLeftovers(Path directory) throws IOException {
        if (!directory
                .resolve("cleaned-" + clock.millis() / KEPT.toMillis())
                .toFile()
                .createNewFile()) {
            return;
        }
        FileTime limit = FileTime.from(clock.instant().minus(KEPT));
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
            for (Path other : files) {
                try {
                    if (limit.compareTo((FileTime) Files.getAttribute(other, "unix:ctime", NOFOLLOW_LINKS)) > 0) {
                        Files.delete(other);
                    }
                } catch (NoSuchFileException e) {
                    // Its leader has just moved it.
                }
            }
        }
    }
}
