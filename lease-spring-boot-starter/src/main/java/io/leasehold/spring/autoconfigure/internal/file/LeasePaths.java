package io.leasehold.spring.autoconfigure.internal.file;

import io.leasehold.internal.ChangeAdvice;
import io.leasehold.store.LeaseConfigurationException;
import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Resolves the directories of one lease and of its state. */
final class LeasePaths {
    /** The lease names that are safe as directory names. */
    private static final Pattern PLAIN = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]*");

    /**
     * The prefix of the directories that {@code lease.spread} creates inside a single lease's directory. They are
     * hidden, because a lease's directory may contain only hidden files before its first use.
     */
    private static final String INSTANCE = ".instance";

    private final FileSettings files;
    private final String name;
    private final FileSettings.Directories own;
    private final String suffix;

    /** @param suffix the suffix of a member lease, such as {@code -0}; empty for other leases */
    LeasePaths(FileSettings files, String name, String suffix) {
        this.files = files;
        this.name = name;
        this.own = files.leases().getOrDefault(name, FileSettings.Directories.UNSET);
        this.suffix = suffix;
    }

    /** The paths of the first member, if this is a member lease. */
    LeasePaths first() {
        return suffix.isEmpty() ? this : new LeasePaths(files, name, "-0");
    }

    /** Whether this is one of the leases that {@code lease.spread} uses to track the instances. */
    boolean isOfInstance() {
        return !suffix.isEmpty() && !files.leases().containsKey(name);
    }

    /** False if the lease is kept on a server, even if a directory is set. */
    boolean isLeaseSet() {
        return files.leaseInFiles() && (own.lease() != null || files.shared().lease() != null);
    }

    boolean isStateSet() {
        return isLeaseSet() || own.state() != null || files.shared().state() != null;
    }

    /** The property that the lease's directory comes from. */
    String leaseProperty() {
        return own.lease() != null ? ownProperty("file.path") : "lease.file.path";
    }

    /** The property that the state's directory comes from. */
    String stateProperty() {
        if (own.state() != null) {
            return ownProperty("state.path");
        }
        return files.shared().state() != null ? "lease.state.path" : leaseProperty();
    }

    Path lease() {
        if (own.lease() != null) {
            return ownDirectory(leaseProperty(), own.lease());
        }
        String shared = files.shared().lease();
        if (shared == null) {
            throw new LeaseConfigurationException(
                    "lease.file.path is not set, but the file store needs a directory for the lease.",
                    "Set lease.file.path"
                            + (files.leases().containsKey(name) ? " or " + ownProperty("file.path") : "")
                            + " to a directory on a file system that all instances share."
                            + ChangeAdvice.KEEP_IF_IN_USE);
        }
        return inherited(leaseProperty(), shared);
    }

    /** The state's directory, which must differ from the lease's. */
    Path state() {

        String shared = files.shared().state();
        Path state;
        if (own.state() != null) {
            state = ownDirectory(stateProperty(), own.state());
        } else if (shared != null) {
            state = inherited(stateProperty(), shared);
        } else if (isLeaseSet()) {
            return lease().resolve("state");
        } else {
            throw new LeaseConfigurationException(
                    "lease.state.path is not set, but the file store needs a directory for the state.",
                    "Set lease.state.path to a directory on a file system that all instances share."
                            + ChangeAdvice.KEEP_IF_IN_USE);
        }
        if (isLeaseSet() && real(state).equals(real(lease()))) {
            throw new LeaseConfigurationException(
                    stateProperty() + " and " + leaseProperty() + " are the same directory, " + real(state) + ".",
                    "Set " + stateProperty() + " to a directory of its own, or leave it out."
                            + ChangeAdvice.KEEP_IF_IN_USE);
        }
        return state;
    }

    /** Refuses a new directory for a lease that already has one nearby. */
    void requireLeaseInPlace() {
        requireInPlace("lease", lease(), "file.path", files.shared().lease());
    }

    /** Does the same for the state, unless that follows the lease's directory. */
    void requireStateInPlace() {
        if (!stateProperty().equals(leaseProperty())) {
            requireInPlace("state", state(), "state.path", files.shared().state());
        }
    }

    /** The member leases of {@code lease.spread} may move, because they are only a hint. */
    private void requireInPlace(String kind, Path directory, String setting, @Nullable String shared) {
        boolean single = files.leases().isEmpty() && suffix.isEmpty();
        if (single || files.leases().containsKey(name)) {
            String property = single ? "lease." + setting : ownProperty(setting);
            Stream<Path> inherited = Stream.ofNullable(shared)
                    .map(value -> parse("lease." + setting, value))
                    .flatMap(path -> PLAIN.matcher(name).matches()
                            ? Stream.of(path, path.resolve(name + suffix))
                            : Stream.of(path));
            new DirectoryMarker(kind, name + suffix)
                    .requireNotElsewhere(
                            directory,
                            inherited,
                            found -> property + "=" + found.toString().replaceFirst(suffix + "$", ""));
        }
    }

    /** The directories that the configured paths would give a lease or its state, with any {@code lease.leases}. */
    static Stream<Path> candidates(FileSettings files, String name) {
        String suffix = name.substring(Math.max(0, name.lastIndexOf('-')));
        return Stream.concat(Stream.of(files.shared()), files.leases().values().stream())
                .flatMap(each -> Stream.concat(Stream.ofNullable(each.lease()), Stream.ofNullable(each.state())))
                .map(Path::of)
                .flatMap(path -> Stream.of(path, path.resolve(name), path.resolveSibling(path.getFileName() + suffix)))
                .flatMap(path -> Stream.of(path, path.resolve("state")));
    }

    /** Resolves links in the part of the path that exists. */
    static Path real(Path path) {
        Path absolute = path.toAbsolutePath().normalize();
        for (Path ancestor = absolute; ancestor != null; ancestor = ancestor.getParent()) {
            Path real = realOrNull(ancestor);
            if (real != null) {
                return real.resolve(ancestor.relativize(absolute)).normalize();
            }
        }
        return absolute;
    }

    /** Null if the path doesn't exist yet or can't be read. The store reports that itself. */
    private static @Nullable Path realOrNull(Path path) {
        try {
            return path.toRealPath();
        } catch (IOException e) {
            return null;
        }
    }

    /** With several leases, each gets a subdirectory of the shared directory. */
    private Path inherited(String property, String shared) {
        Path path = parse(property, shared);
        if (files.leases().isEmpty()) {
            return suffix.isEmpty() ? path : path.resolve(INSTANCE + suffix);
        }
        if (!PLAIN.matcher(name).matches()) {
            String remedy = !files.leases().containsKey(name)
                    ? "Set lease.name, and use"
                    : "Set " + ownProperty(property.substring("lease.".length()))
                            + " to the lease's directory. Or, for a new lease, use";
            throw new LeaseConfigurationException(
                    "The lease name '" + name + "' can't be used as a directory name below " + property + ".",
                    remedy + " only letters, digits, '.', '_' and '-' in the name.");
        }
        return path.resolve(name + suffix);
    }

    private Path ownDirectory(String property, String value) {
        Path path = parse(property, value);
        return suffix.isEmpty() ? path : path.resolveSibling(path.getFileName() + suffix);
    }

    private String ownProperty(String setting) {
        return "lease.leases." + name + "." + setting;
    }

    private static Path parse(String property, String path) {
        try {
            return Path.of(path);
        } catch (InvalidPathException e) {
            throw new LeaseConfigurationException(
                    property + " is not a path: " + e.getReason() + ".", "Set it to the path of a directory.");
        }
    }
}
