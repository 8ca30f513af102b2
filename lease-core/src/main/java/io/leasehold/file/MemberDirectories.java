package io.leasehold.file;

import io.leasehold.internal.MemberNames;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * The directories beside that of the first member lease.
 *
 * @param first the first member's directory, whose name ends in {@code -0}
 * @param inside the path from there to the store's own directory; usually empty or {@code state}
 */
record MemberDirectories(Path first, Path inside, FileOperations files) {

    /** Empty if neither the path nor one of its ancestors has the name of a first member. */
    static Optional<MemberDirectories> around(Path path, FileOperations files) {
        for (Path ancestor = path; ancestor != null; ancestor = ancestor.getParent()) {
            if (MemberNames.isFirst(String.valueOf(ancestor.getFileName()))) {
                return Optional.of(new MemberDirectories(ancestor, ancestor.relativize(path), files));
            }
        }
        return Optional.empty();
    }

    private String name() {
        return String.valueOf(first.getFileName());
    }

    /**
     * The parent of the partitions' directories. The starter gives no lease a directory with a {@code #} in its name.
     */
    Path partitions() {
        return first.resolveSibling(name().substring(0, name().length() - "-0".length()) + "#partitions");
    }

    /**
     * Ignores directories without a term, because each running instance creates a spare one. Empty if listing is
     * denied.
     */
    OptionalInt highestClaimed() throws IOException {
        List<String> names;
        try {
            names = files.list(first.resolveSibling(".").normalize());
        } catch (AccessDeniedException e) {
            return OptionalInt.empty();
        }
        int highest = 0;
        for (String name : names) {
            int number = MemberNames.number(name(), name).orElse(0);
            if (number > highest && hasTerm(first.resolveSibling(name).resolve(inside))) {
                highest = number;
            }
        }
        return OptionalInt.of(highest);
    }

    private static boolean hasTerm(List<String> names) {
        return names.stream().anyMatch(name -> TermNames.isTerm(name) || StandIns.isAnchor(name));
    }

    /** A plain listing is cheaper, and can prove a term, but not its absence. */
    private boolean hasTerm(Path lease) throws IOException {
        try {
            return hasTerm(files.list(lease)) || hasTerm(new TermListing(lease, files).names());
        } catch (NoSuchFileException | NotDirectoryException e) {
            return false;
        }
    }
}
