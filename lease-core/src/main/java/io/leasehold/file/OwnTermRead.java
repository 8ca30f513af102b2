package io.leasehold.file;

import io.leasehold.internal.json.Json;
import io.leasehold.internal.json.Json.UnreadableException;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.PreparedWrite.Finding;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * The result of a leader's listing and of the read of its own file. Either step can reveal another holder, even if the
 * other step fails.
 */
record OwnTermRead(Finding finding, @Nullable IOException failure) {

    static OwnTermRead of(EpochDirectory directory, LeaseRecord own, int limit) {
        IOException listingFailure = null;
        try {
            if (EpochDirectory.highest(directory.epochsOnce(own.epoch())) > own.epoch()) {
                return new OwnTermRead(Finding.OTHER, null);
            }
        } catch (IOException e) {
            listingFailure = e;
        }
        try {
            Finding finding = readFile(directory, own, limit);
            return listingFailure == null || finding == Finding.OTHER
                    ? new OwnTermRead(finding, null)
                    : unreadable(listingFailure);
        } catch (IOException e) {
            return unreadable(e);
        }
    }

    static OwnTermRead unreadable(IOException failure) {
        return new OwnTermRead(Finding.UNREADABLE, failure);
    }

    /** If files were lost, another process can have claimed the same epoch. */
    private static Finding readFile(EpochDirectory directory, LeaseRecord own, int limit) throws IOException {
        byte[] contents = directory.readOnce(own.epoch(), limit);
        if (contents == null) {
            return Finding.NONE;
        }
        try {
            Json.requireWhole(contents, limit);
            return Json.readLease(contents, own.epoch()).sameClaim(own) ? Finding.OWN : Finding.OTHER;
        } catch (UnreadableException e) {
            throw new IOException(directory.file(own.epoch()) + " is damaged: " + e.getMessage(), e);
        }
    }
}
