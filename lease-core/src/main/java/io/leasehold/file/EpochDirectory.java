package io.leasehold.file;

import io.leasehold.internal.MemberNames;
import io.leasehold.internal.json.Json;
import io.leasehold.internal.json.Json.Marker;
import io.leasehold.internal.json.Json.UnreadableException;
import io.leasehold.store.LeaseSnapshot;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A directory with one file per epoch, and a marker that tells what it is for. No file ever has two writers: an epoch's file
 * is created exclusively, and rewritten only by whoever created it. Every method goes to the file system; all that is
 * remembered is where the marker was seen.
 */
final class EpochDirectory {
    /** What a directory is for. */
    enum Kind {
        LEASE("lease"),
        STATE("state");

        private final String text;

        Kind(String text) {
            this.text = text;
        }
    }

    /** The name of the marker file. */
    static final String MARKER = "marker.json";

    private static final Logger LOG = LoggerFactory.getLogger(EpochDirectory.class);
    static final int MARKER_LIMIT = 64 * 1024;

    /** A marker that was read, and the directory that it was in. */
    private record Seen(long identity, String id) {}

    private final Path path;
    private final Kind kind;
    private final String leaseName;
    private final FileOperations files;
    private final WholeFiles whole;
    private final TermNames termNames;
    private final LinkTarget target;
    private final boolean ofPartition;
    private volatile @Nullable Seen seen;
    private volatile String reported = "";

    EpochDirectory(Path path, Kind kind, String leaseName, FileOperations files) {
        this(path, kind, leaseName, files, false);
    }

    private EpochDirectory(Path path, Kind kind, String leaseName, FileOperations files, boolean ofPartition) {
        this.ofPartition = ofPartition;
        this.path = path;
        this.kind = kind;
        this.leaseName = leaseName;
        this.files = files;
        this.whole = new WholeFiles(path, files);
        this.termNames = new TermNames(path);
        this.target = new LinkTarget(path, files);
    }

    Path path() {
        return path;
    }

    Path file(long epoch) {
        return termNames.file(epoch);
    }

    MixedDirectory mixed() {
        return new MixedDirectory(path, files, termNames);
    }

    Optional<MemberDirectories> members() {
        return MemberDirectories.around(path, files);
    }

    /** The directory of a partition's state. Does no I/O. */
    Optional<EpochDirectory> partition(int number) {
        String name = MemberNames.partition(leaseName, number);
        return members()
                .map(members -> new EpochDirectory(
                        members.partitions().resolve(Integer.toString(number)), Kind.STATE, name, files, true));
    }

    boolean isOfPartition() {
        return ofPartition;
    }

    /** See {@link DirectoryCheck#requireUsable}. */
    void requireUsable(boolean create) throws IOException {
        if (ofPartition) {
            new DirectoryCheck(parent(), files, create).requireCreated();
        }
        new DirectoryCheck(path, files, create).requireUsable(this, Mount.of(path));
    }

    /** Whether a name in the directory is an epoch's file. */
    static boolean isEpochFile(String name) {
        return TermNames.isTerm(name);
    }

    /** The epochs that have a file. Throws {@link NoSuchFileException} where there is no directory. */
    NavigableSet<Long> epochs() throws IOException {
        return withoutStrangers(termNames.select(files.list(path)));
    }

    /** Like {@link #epochs()}, but reports the first failure. */
    NavigableSet<Long> epochsOnce() throws IOException {
        return withoutStrangers(termNames.select(files.withoutReopening().list(path)));
    }

    private NavigableSet<Long> withoutStrangers(NavigableSet<Long> epochs) {
        long lower = 0;
        for (long epoch : epochs) {
            if (epoch - lower > LeaseSnapshot.LARGEST_GAP) {
                String name = file(epoch).toString();
                if (!reported.equals(name)) {
                    reported = name;
                    LOG.warn("{} is ignored: no term can have that number yet. Delete the file.", name);
                }
                return epochs.headSet(epoch, false);
            }
            lower = epoch;
        }
        return epochs;
    }

    /** What tells this directory from others, a copy of it among them. */
    long identity() throws IOException {
        return files.identity(path);
    }

    /** The highest of a set of epochs; 0 for none. */
    static long highest(NavigableSet<Long> epochs) {
        return epochs.isEmpty() ? 0 : epochs.last();
    }

    /** The contents of an epoch's file, at most so many bytes; null where there is none. */
    byte @Nullable [] read(long epoch, int limit) throws IOException {
        return files.read(file(epoch), limit);
    }

    /** Like {@link #read}, but reports the first failure. */
    byte @Nullable [] readOnce(long epoch, int limit) throws IOException {
        return files.withoutReopening().read(file(epoch), limit);
    }

    /** Creates an epoch's file. False where another process has created it; an exception where that is not known. */
    boolean create(long epoch, byte[] contents) throws IOException {
        mixed().seal();
        boolean created = whole.create(epoch, file(epoch), contents);
        if (created) {
            files.sync(path);
        }
        return created;
    }

    /** Replaces the contents of an epoch's own file, entirely or not at all. A power failure can bring the old ones back. */
    void replace(long epoch, byte[] contents) throws IOException {
        whole.replace(epoch, file(epoch), contents);
    }

    /** Replaces the contents of an epoch's own file for good. */
    void replaceForGood(long epoch, byte[] contents) throws IOException {
        replace(epoch, contents);
        files.sync(path);
    }

    /** Deletes the file of an epoch. */
    void delete(long epoch) throws IOException {
        files.delete(file(epoch));
    }

    /** Deletes what crashed processes left behind of their writes to epochs up to this one. */
    void deleteTemporariesUpTo(long epoch) throws IOException {
        for (String name : files.list(path)) {
            if (WholeFiles.isTemporaryUpTo(epoch, name)) {
                files.delete(path.resolve(name));
            }
        }
    }

    /**
     * The id in the marker; null where there is no marker, or no directory.
     *
     * @throws MarkerException when the marker is another kind's or lease's, cannot be understood, or is in a copy that a link now leads to
     */
    @Nullable
    String markerId() throws IOException {
        byte[] contents = files.read(path.resolve(MARKER), MARKER_LIMIT);
        if (contents == null) {
            return restoredMarkerId();
        }
        String id = id(contents);
        Seen before = seen;
        if (before == null || before.id.equals(id)) {
            target.requireUnchanged();
        }
        if (before == null) {
            seen = new Seen(files.identity(path), id);
        }
        return id;
    }

    /** A marker that was deleted is written again, but only into the very directory in which this process has read it. */
    private @Nullable String restoredMarkerId() throws IOException {
        Seen before = seen;
        try {
            if (before == null || before.identity == 0 || before.identity != files.identity(path)) {
                return null;
            }
        } catch (NoSuchFileException e) {
            return null;
        }
        if (whole.create(0, path.resolve(MARKER), Json.write(new Marker(kind.text, leaseName, before.id)))) {
            LOG.warn("{} was deleted, and is written again", path.resolve(MARKER));
            files.sync(path);
        }
        return before.id;
    }

    private String id(byte[] contents) throws MarkerException {
        Marker marker;
        try {
            Json.requireWhole(contents, MARKER_LIMIT);
            marker = Json.readMarker(contents);
        } catch (UnreadableException e) {
            throw new MarkerException(
                    "The marker " + path.resolve(MARKER) + " cannot be understood: " + e.getMessage(),
                    "If this is the right directory, write " + example("an id") + " into it.",
                    e);
        }
        if (!marker.kind().equals(kind.text) || !marker.lease().equals(leaseName)) {
            throw new MarkerException(
                    path + " holds the " + marker.kind() + " '" + marker.lease() + "', not the " + kind.text + " '"
                            + leaseName + "'",
                    "Give each lease, and its state, a directory of its own.",
                    null);
        }
        return marker.id();
    }

    /** Creates the marker where there is none and nothing else either; another process may be faster. */
    void createMarker(String id, boolean createDirectory) throws IOException {
        if (ofPartition) {
            files.createDirectory(parent());
            syncParent(parent());
        }
        if (createDirectory) {
            files.createDirectory(path);
            syncParent(path);
        }
        List<String> names = files.list(path);
        if (names.contains(MARKER)) {
            return;
        }
        new DirectoryCheck(path, files, createDirectory).requireEmpty(names, example(id));
        whole.create(0, path.resolve(MARKER), Json.write(new Marker(kind.text, leaseName, id)));
        files.sync(path);
    }

    private Path parent() {
        return Objects.requireNonNull(path.getParent());
    }

    /** A new directory, with all that it will hold, is durable only once its parent is. */
    private void syncParent(Path directory) throws IOException {
        Path parent = directory.getParent();
        if (parent == null) {
            return;
        }
        try {
            files.sync(parent);
        } catch (AccessDeniedException e) {
            LOG.warn(
                    "{} may not be read, so it is not known whether {} would outlive a power failure now",
                    parent,
                    directory,
                    e);
        }
    }

    /** What the marker with an id looks like. */
    String example(String id) {
        return "{\"kind\":\"" + kind.text + "\",\"lease\":\"" + leaseName + "\",\"id\":\"" + id + "\"}";
    }
}
