package io.leasehold.file;

import io.leasehold.internal.ChangeAdvice;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A mount from {@code /proc/self/mountinfo}. It is checked because some file systems pass every test on one host, but
 * let two hosts lead at once, or lose commits.
 *
 * @param root the directory of the file system that is mounted
 * @param point the mount point
 * @param type the file system's type, such as {@code nfs4}, followed by the mount's source
 * @param options the file system's options, separated by commas
 */
record Mount(String root, Path point, String type, String options) {
    /**
     * A reason why a mount is unsafe for a lease.
     *
     * @param isCertain whether the mount is known to allow two leaders. Any other flaw only causes a warning
     * @param what the rest of a sentence whose subject is the directory
     * @param action the remedy
     */
    record Flaw(boolean isCertain, String what, String action) {}

    /** Stands for the system drive of Windows, which has no table of mounts. */
    static final Mount WINDOWS = new Mount("", Path.of(""), "Windows", "");

    static final Path TABLE = Path.of("/proc/self/mountinfo");
    private static final Pattern LINE =
            Pattern.compile("\\S+ \\S+ \\S+ (?<root>\\S+) (?<point>\\S+) .* - (?<type>\\S+ \\S*) (?<options>\\S+)");
    private static final Pattern ESCAPED = Pattern.compile("\\\\([0-7]{3})");
    private static final Pattern WITHOUT_ATOMIC_WRITES = Pattern.compile(
            "fuse(\\.| .*)\\b(s3fs|mountpoint-s3|gcsfuse|goofys|blobfuse2?|rclone|ossfs|cosfs|obsfs|sshfs)\\b.*");
    private static final Pattern OF_CONTAINER = Pattern.compile("(overlay|fuse\\.fuse-overlayfs).*");
    private static final Pattern IN_MEMORY = Pattern.compile("(tmpfs|ramfs) .*");

    /** Leaves out {@code fuseblk}, which is a local disk. */
    private static final Pattern FUSE = Pattern.compile("fuse[. ].*");

    /** Returns the mount that a directory is on or would be created on, or null if it is unknown, as on macOS. */
    static @Nullable Mount of(Path directory) {
        try {
            return ofRealPath(SystemFiles.orParent(directory).toRealPath());
        } catch (IOException e) {
            return null;
        }
    }

    /** Doesn't touch the mount itself, so an outage doesn't change the answer. */
    static @Nullable Mount ofRealPath(Path directory) {
        try {
            return of(directory, Files.readAllLines(TABLE, fileNameCharset()));
        } catch (IOException | InvalidPathException e) {
            return null;
        }
    }

    /** Returns the charset that the JDK uses for file names. */
    private static Charset fileNameCharset() {
        return Charset.forName(System.getProperty("sun.jnu.encoding", "UTF-8"));
    }

    /** Finds the innermost mount that contains the directory. A later mount hides an earlier one at the same point. */
    static @Nullable Mount of(Path directory, List<String> lines) {
        Mount found = null;
        for (String line : lines) {
            Matcher matcher = LINE.matcher(line);
            if (matcher.matches()) {
                Path point = Path.of(unescaped(matcher.group("point")));
                if (directory.startsWith(point) && (found == null || point.startsWith(found.point))) {
                    found = new Mount(matcher.group("root"), point, matcher.group("type"), matcher.group("options"));
                }
            }
        }
        return found;
    }

    private static String unescaped(String text) {
        return ESCAPED.matcher(text)
                .replaceAll(code -> Matcher.quoteReplacement(Character.toString(Integer.parseInt(code.group(1), 8))));
    }

    /** Whether the hosts may see different inode numbers, because a FUSE driver usually makes up its own. */
    boolean isFuse() {
        return FUSE.matcher(type).matches();
    }

    /** Whether this is NFS 4.1 or later. See {@link DirectReads}. */
    boolean canDeclineDelegations() {
        return hasNfsOption("vers=4\\.[1-9][0-9]*");
    }

    private boolean hasNfsOption(String pattern) {
        return type.startsWith("nfs") && Stream.of(options.split(",")).anyMatch(option -> option.matches(pattern));
    }

    /** Whether a takeover is known to lose acknowledged commits on this file system. */
    private boolean losesCheckpoints() {
        return isSmb() || type.startsWith("fuse.glusterfs ");
    }

    private boolean isSmb() {
        return type.startsWith("cifs ") || type.startsWith("smb3 ");
    }

    /** Returns why this mount is unsafe for a lease, or null if no problem is known. */
    @Nullable
    Flaw flaw() {
        if (type.equals(WINDOWS.type)) {
            return new Flaw(
                    false,
                    "is on Windows, where the file store is only for development on one host",
                    "In production, use Linux or another store. See lease-core/docs/files.md.");
        }
        if (WITHOUT_ATOMIC_WRITES.matcher(type).matches()) {
            return new Flaw(
                    true,
                    "is on a file system without atomic writes (" + type + "), so two instances can lead at once",
                    "Use a local disk, NFS or another store." + ChangeAdvice.BEFORE_A_MOVE);
        }
        if (hasNfsOption("nocto")) {
            return new Flaw(
                    true,
                    "is mounted with nocto, so one host may not see what another one has written, and both can lead",
                    "Mount " + point + " without this option.");
        }
        if (hasNfsOption("softerr|softreval")) {
            return new Flaw(
                    false,
                    "is mounted with softerr or softreval, so a standby that loses its link reads from its cache, and"
                            + " can end the leader's term when it returns",
                    "Mount " + point + " with hard, and without these options.");
        }
        if (canDeclineDelegations() && !DirectReads.areSupported()) {
            return new Flaw(
                    false,
                    "is on NFS 4, and this JRE can't read without the cache (O_DIRECT), so a host that loses its link can"
                            + " stop the leader",
                    "Use a JRE with the module jdk.unsupported and the default file system provider.");
        }
        if (losesCheckpoints()) {
            String share = isSmb() ? "an SMB share" : "a GlusterFS volume";
            return new Flaw(
                    false,
                    "is on " + share + " (" + type + "), where a takeover can lose checkpoints",
                    "Use NFS or another store." + ChangeAdvice.BEFORE_A_MOVE);
        }
        if (OF_CONTAINER.matcher(type).matches() || root.contains("kubernetes.io~empty-dir")) {
            return new Flaw(
                    false,
                    "is part of this container or pod, so instances elsewhere can't see the lease, and lead as well",
                    "Mount a volume that all instances share, unless they all run in here."
                            + ChangeAdvice.BEFORE_A_MOVE);
        }
        if (IN_MEMORY.matcher(type).matches()) {
            return new Flaw(
                    false,
                    "is in the memory of this host or container (" + type
                            + "), so instances elsewhere can't see the lease, and lead as well",
                    "Mount a volume that all instances share, unless they all run here.");
        }
        if (isFuse()) {
            return new Flaw(
                    false,
                    "is on an unknown FUSE file system (" + type
                            + "). If it is a mounted bucket or caches files, two instances can lead at once",
                    "In that case, use a local disk, NFS or another store." + ChangeAdvice.BEFORE_A_MOVE);
        }
        return null;
    }
}
