package io.leasehold.file;

import io.leasehold.internal.CheckWarnings;
import io.leasehold.internal.json.Json;
import io.leasehold.internal.json.Json.UnreadableException;
import io.leasehold.store.LeaseRecord;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.NavigableSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The rules for a directory with terms in both formats, which are two independent histories. Format 2 continues if
 * format 1 ended first. Otherwise an operator has to choose. The methods do no I/O unless the last listing had both
 * formats. Thread-safe.
 */
final class MixedDirectory {
    /** A file with this epoch records that format 2 has continued, so that lost files don't revive format 1. */
    static final long SEAL = Long.MAX_VALUE;

    private static final Logger LOG = LoggerFactory.getLogger(MixedDirectory.class);
    private static final String SEAL_TEXT = "{\"note\":\"Only the files term-<epoch>.json are in use\"}";
    private static final String PAGE = "See \"Data of the previews\" in lease-core/docs/recovery.md.";

    private interface Parser<T> {
        T parse(byte[] contents, long epoch) throws UnreadableException;
    }

    private final Path path;
    private final FileOperations files;
    private final TermNames names;
    private final TermListing listing;

    MixedDirectory(Path path, FileOperations files, TermNames names, TermListing listing) {
        this.path = path;
        this.files = files;
        this.names = names;
        this.listing = listing;
    }

    static void warn(Path path, long oldEpoch) {
        CheckWarnings.log(
                LOG,
                "{}. Only the files term-<epoch>.json are used: they lack the checkpoints of format 1, and may repeat its"
                        + " epochs. Keep them to continue from the current checkpoints. Stop all instances before you move"
                        + " the history that you don't need out of the directory. {}",
                describe(path, oldEpoch),
                PAGE);
    }

    static WrongDirectoryException conflict(Path path, long oldEpoch) {
        return new WrongDirectoryException(
                describe(path, oldEpoch) + ". Format 1 was used last, so this instance doesn't lead",
                "Stop all instances, and move either the files <epoch>.json or the files term-<epoch>.json out of the"
                        + " directories of the lease and its state. " + PAGE,
                null);
    }

    private static String describe(Path path, long oldEpoch) {
        return path + " has two histories: format 1 up to " + oldEpoch + ".json, and format 2 in term-<epoch>.json";
    }

    /** Records the choice of format 2. Only the creation of a term calls this, so a read never chooses. */
    void seal() throws IOException {
        if (names.areMixed()) {
            new WholeFiles(path, files).create(0, oldFile(SEAL), SEAL_TEXT.getBytes(StandardCharsets.UTF_8));
        }
    }

    /** Refuses a lease whose newest file was written before format 1 had ended. */
    void requireNoRival(byte[] newest, int limit) throws IOException {
        LeaseRecord old = newestAbove(0, limit, Json::readLease);
        try {
            if (old != null && outlasts(old, Json.readLease(newest))) {
                throw conflict(path, old.epoch());
            }
        } catch (UnreadableException e) {
            LOG.debug("The newest term in {} is unreadable, so format 2 continues", path);
        }
    }

    private static boolean outlasts(LeaseRecord old, LeaseRecord current) {
        Instant ended = old.released() ? writtenAt(old) : old.expiresAt();
        return !ended.isBefore(writtenAt(current));
    }

    /**
     * Refuses a state whose lease continues format 1. The epochs of the two formats are comparable only if they come
     * from the same lease on a server. The id of such a lease is an address.
     */
    void requireNoNewerState(@Nullable String leaseId, long epoch, int limit) throws IOException {
        if (leaseId == null) {
            return;
        }
        boolean onServer = leaseId.contains(":");
        Json.Segment old = newestAbove(onServer ? epoch : 0, limit, Json::readSegment);
        if (old != null && (onServer || isUnsealedBelowFormat1())) {
            throw conflict(path, old.epoch());
        }
    }

    /** Whether an operator has chosen format 1 only in the lease's directory, which is the parent by default. */
    private boolean isUnsealedBelowFormat1() throws IOException {
        Path parent = path.getParent();
        if (parent == null
                || files.read(oldFile(SEAL), 1) != null
                || files.read(parent.resolve(EpochDirectory.MARKER), 1) == null) {
            return false;
        }
        return TermNames.hasOnlyFormat1(new TermListing(parent, files).names());
    }

    private <T> @Nullable T newestAbove(long floor, int limit, Parser<T> parser) throws IOException {
        if (!names.areMixed()) {
            return null;
        }
        NavigableSet<Long> epochs = TermNames.epochs(TermNames.FORMAT_1, listing.names());
        for (long epoch : epochs.subSet(floor, false, SEAL, false).descendingSet()) {
            byte[] contents = files.read(oldFile(epoch), limit);
            try {
                if (contents != null) {
                    return parser.parse(contents, epoch);
                }
            } catch (UnreadableException e) {
                LOG.debug("{} is not a term in format 1: {}", oldFile(epoch), e.getMessage());
            }
        }
        return null;
    }

    private Path oldFile(long epoch) {
        return path.resolve(epoch + ".json");
    }

    /** Clamps timestamps before 1970, which could overflow. */
    private static Instant writtenAt(LeaseRecord record) {
        return record.expiresAt().isAfter(Instant.EPOCH) ? record.expiresAt().minus(record.ttl()) : Instant.EPOCH;
    }
}
