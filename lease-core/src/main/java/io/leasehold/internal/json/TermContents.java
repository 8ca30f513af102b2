package io.leasehold.internal.json;

import io.leasehold.internal.json.Json.UnreadableException;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseSnapshot;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The file store's form of {@link LeaseSnapshot#contents()}. The snapshot of a copied directory has no record, so that its term
 * never counts as released or expired. Its contents still have that record, even behind an application's wrapper of the store.
 */
public final class TermContents {
    private TermContents() {}

    /** Encodes the bytes without loss and appends the inode, so that equal texts mean that nothing has changed. */
    public static String of(byte[] file, long inode) {
        return new String(file, StandardCharsets.ISO_8859_1) + " " + inode;
    }

    /**
     * The record of a lease, even in a copy. It may be a reason to refuse or to warn, but never to claim earlier.
     *
     * @return null if the record is missing or damaged
     */
    public static @Nullable LeaseRecord recordEvenIfCopied(LeaseSnapshot lease) {
        if (lease.record() != null) {
            return lease.record();
        }
        String file = lease.contents().substring(0, Math.max(0, lease.contents().lastIndexOf(' ')));
        try {
            return file.isEmpty() ? null : Json.readLease(file.getBytes(StandardCharsets.ISO_8859_1), lease.epoch());
        } catch (UnreadableException e) {
            return null;
        }
    }
}
