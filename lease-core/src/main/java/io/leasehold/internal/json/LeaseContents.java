package io.leasehold.internal.json;

import io.leasehold.internal.json.Json.UnreadableException;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseSnapshot;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Classifies a snapshot, which can lack its record for several reasons. The reason is encoded in {@link
 * LeaseSnapshot#contents()}, so that it passes through an application's wrapper of the store. Immutable.
 *
 * @param recordEvenIfCopied the record of an original or a copy, or the one below an anchor, and otherwise null. It
 *     may be a reason to wait, to refuse or to warn, but never to claim earlier
 */
public record LeaseContents(Kind kind, @Nullable LeaseRecord recordEvenIfCopied) {
    private static final String UNCLAIMED_START = "unclaimed(";
    private static final String UNCLAIMED_END = ")";
    private static final Pattern BELOW_ANCHOR = Pattern.compile("anchored\\(([0-9]{1,18}):(.*)\\)", Pattern.DOTALL);

    /** What the store has found. */
    public enum Kind {
        /** There is no term. */
        MISSING,
        /**
         * The lease exists, but shows no term, like a Kubernetes Lease from a manifest. It isn't free, because it may
         * have been cleared under a leader.
         */
        UNCLAIMED,
        /** The snapshot has its record. */
        ORIGINAL,
        /**
         * The record names another directory. Either that was copied and may have newer terms, or the writer sees other
         * inode numbers and may still lead.
         */
        COPIED,
        /** The highest term of a file lease has only its anchor. The contents are those of the next term below it. */
        ANCHORED,
        /** There is a term, but its record can't be parsed. */
        DAMAGED
    }

    public static LeaseContents of(LeaseSnapshot lease) {
        if (lease.epoch() == 0) {
            return new LeaseContents(Kind.MISSING, null);
        }
        Matcher below = BELOW_ANCHOR.matcher(lease.contents());
        if (below.matches()) {
            long epoch = Long.parseLong(below.group(1));
            LeaseRecord lower = parseFile(below.group(2), epoch);
            return new LeaseContents(lower == null && epoch > 0 ? Kind.DAMAGED : Kind.ANCHORED, lower);
        }
        if (lease.record() != null) {
            return new LeaseContents(Kind.ORIGINAL, lease.record());
        }
        if (lease.contents().startsWith(UNCLAIMED_START) && lease.contents().endsWith(UNCLAIMED_END)) {
            return new LeaseContents(Kind.UNCLAIMED, null);
        }
        LeaseRecord copied = parseFile(lease.contents(), lease.epoch());
        return new LeaseContents(copied == null ? Kind.DAMAGED : Kind.COPIED, copied);
    }

    /** Whether the lease is missing or released. A copy never counts as released. */
    public boolean isFree() {
        return kind == Kind.MISSING
                || (kind == Kind.ORIGINAL && recordEvenIfCopied != null && recordEvenIfCopied.released());
    }

    public boolean isDamaged() {
        return kind == Kind.DAMAGED;
    }

    /** Encodes the bytes without loss and appends the inode, so that equal texts mean that nothing has changed. */
    public static String encodeFile(byte[] file, long inode) {
        return new String(file, StandardCharsets.ISO_8859_1) + " " + inode;
    }

    /** Encodes the term below an anchor as {@link Kind#ANCHORED}. */
    public static String encodeAnchored(long epoch, byte[] file, long inode) {
        return "anchored(" + epoch + ":" + encodeFile(file, inode) + ")";
    }

    /** Whether the highest term has only its anchor, even if the term below it is damaged. */
    public static boolean hasOnlyAnchor(LeaseSnapshot lease) {
        return BELOW_ANCHOR.matcher(lease.contents()).matches();
    }

    /** Whether the contents of a file lease were read in the directory with this inode. */
    public static boolean isOfDirectory(String contents, long inode) {
        return contents.endsWith(" " + inode) || contents.endsWith(" " + inode + ")");
    }

    /** Marks the contents as {@link Kind#UNCLAIMED}. No file has this form, because its text ends with the inode. */
    public static String encodeUnclaimed(String contents) {
        return UNCLAIMED_START + contents + UNCLAIMED_END;
    }

    private static @Nullable LeaseRecord parseFile(String contents, long epoch) {
        String file = contents.substring(0, Math.max(0, contents.lastIndexOf(' ')));
        try {
            return file.isEmpty() ? null : Json.readLease(file.getBytes(StandardCharsets.ISO_8859_1), epoch);
        } catch (UnreadableException e) {
            return null;
        }
    }
}
