package io.leasehold.file;

import io.leasehold.internal.ChangeAdvice;
import io.leasehold.internal.Mount;
import io.leasehold.store.LeaseConfigurationException;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The command {@code java -jar lease-core.jar check PATH}, which checks whether a directory can hold a lease. It tries
 * the operations of the file stores on temporary files, and then deletes these. It may use only the JDK, because the
 * jar is alone on the class path.
 */
final class CheckCommand {
    private static final FileOperations FILES = FileOperations.ofThisHost(FileStores.Options.DEFAULTS);
    private static final byte[] CONTENTS = {1};
    private static final Pattern KIND = Pattern.compile("\"kind\"\\s*:\\s*\"(lease|state)\"");

    /** One step of the check. It returns a warning or null, and throws if the step fails. */
    private interface Step {
        @Nullable
        String run() throws IOException, InterruptedException;
    }

    private final Path path;
    private final DirectoryCheck check;
    private final PrintStream out;
    private final List<Path> createdFiles = new ArrayList<>();
    private boolean failed;

    private CheckCommand(Path path, PrintStream out) {
        this.path = path;
        this.check = new DirectoryCheck(path, FILES, true);
        this.out = out;
    }

    /** Exits with 0 if the directory is suitable, with 1 if it isn't, and with 2 if the arguments are wrong. */
    public static void main(String[] arguments) throws IOException {
        if (arguments.length == 2 && arguments[0].equals("check")) {
            System.exit(check(arguments[1]) ? 0 : 1);
        } else if (arguments.length == 3 && arguments[0].equals("answer")) {
            System.exit(runAsChild(Path.of(arguments[1]), Path.of(arguments[2])) ? 0 : 1);
        }
        System.err.println("Usage: java -jar lease-core.jar check PATH");
        System.exit(2);
    }

    private static boolean check(String path) {
        try {
            return new CheckCommand(Path.of(path), System.out).isSuitable();
        } catch (InvalidPathException e) {
            System.out.println("fail  path: " + e.getMessage() + ". Give the path of a directory.");
            return false;
        }
    }

    private boolean isSuitable() {
        attempt("path", () -> {
            FILES.requireSupported(path);
            DirectoryCheck.requireAbsolute(path);
            check.requireValidPath();
            return null;
        });
        if (failed) {
            return false;
        }
        boolean isNew = !Files.exists(path);
        try {
            tryEverything();
        } finally {
            if (isNew) {
                createdFiles.add(path);
            }
            createdFiles.stream().filter(Files::exists).forEach(this::delete);
        }
        return !failed;
    }

    private void delete(Path file) {
        try {
            FILES.delete(file);
        } catch (IOException e) {
            fail("delete", unsuitable("fails with " + e));
        }
    }

    private void tryEverything() {
        Path first = newFile();
        attempt("read, write and sync", () -> {
            FILES.createDirectory(path);
            FILES.create(first, CONTENTS);
            FILES.sync(path);
            FILES.read(first, 1);
            return null;
        });
        if (failed) {
            return;
        }
        attempt("contents", this::readContents);
        Mount mount = FILES.mount(path);
        attempt("file system" + (mount == null ? "" : " " + mount.type()), () -> warning(mount));
        attempt("exclusive creation", () -> {
            require(!isCreated(first), "creates a file that already exists");
            return null;
        });
        attempt("hard links", () -> tryLinks(first));
        attempt("atomic rename", () -> {
            Path other = newFile();
            FILES.create(other, new byte[] {2});
            FILES.move(other, first);
            byte[] found = FILES.read(first, 1);
            require(found != null && found[0] == 2, "shows old contents after a rename");
            return null;
        });
        attempt("another process", () -> tryChildProcess(first));
    }

    /** Checks only that the directory marker names a kind, because the command has no JSON parser and no lease name. */
    private @Nullable String readContents() throws IOException {
        List<String> names = FILES.list(path);
        Path markerFile = path.resolve(EpochDirectory.MARKER);
        byte[] marker = FILES.read(markerFile, EpochDirectory.MARKER_LIMIT);
        if (marker == null) {
            check.requireEmpty(names, "the marker from a backup");
        } else if (!KIND.matcher(new String(marker, StandardCharsets.UTF_8)).find()) {
            throw new WrongDirectoryException(
                    markerFile + " is damaged",
                    "Restore it. Only a new lease may use an empty directory instead.",
                    null);
        }
        Optional<String> newest = names.stream()
                .filter(TermNames::isTerm)
                .max(Comparator.comparingInt(String::length).thenComparing(Comparator.naturalOrder()));
        if (newest.isPresent()) {
            FILES.read(path.resolve(newest.get()), 1);
        }
        return null;
    }

    private @Nullable String warning(@Nullable Mount mount) {
        MountCheck check = new MountCheck(path, mount);
        check.requireSafe(EpochDirectory.Kind.STATE);
        return check.warning(false);
    }

    private @Nullable String tryLinks(Path existing) throws IOException {
        Path name = newFile();
        try {
            FILES.link(name, existing);
        } catch (IOException | UnsupportedOperationException e) {
            return "Not supported, unless this error is temporary: " + e
                    + ". A crash during a claim can leave an unreadable file, and other instances then wait"
                    + " for the ttl. To avoid that, use a file system with hard links.";
        }
        try {
            FILES.link(name, existing);
        } catch (FileAlreadyExistsException e) {
            return null;
        }
        throw unsuitable("creates a link under a name that already exists");
    }

    private @Nullable String tryChildProcess(Path first) throws IOException, InterruptedException {
        Path answer = newFile();
        Process other = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        CheckCommand.class.getName(),
                        "answer",
                        first.toString(),
                        answer.toString())
                .inheritIO()
                .start();
        require(other.waitFor() == 0, "hides this process's writes from another process");
        require(isListed(answer) && !isCreated(answer), "hides another process's writes from this process");
        return null;
    }

    /** Runs in the child process, which has to find the first file and create the second. */
    private static boolean runAsChild(Path first, Path answer) throws IOException {
        return isListed(first) && !isCreated(first) && isCreated(answer);
    }

    private static boolean isListed(Path file) throws IOException {
        return FILES.list(Objects.requireNonNull(file.getParent())).contains(String.valueOf(file.getFileName()));
    }

    private static boolean isCreated(Path file) throws IOException {
        try {
            FILES.create(file, CONTENTS);
            return true;
        } catch (FileAlreadyExistsException e) {
            return false;
        }
    }

    /** Returns the name of a temporary file. If the command leaves the file behind, the lease's cleanup deletes it. */
    private Path newFile() {
        Path file = path.resolve(".0." + UUID.randomUUID() + ".tmp");
        createdFiles.add(file);
        return file;
    }

    private void attempt(String what, Step step) {
        try {
            String warning = step.run();
            print(warning == null ? "pass" : "warn", what, warning);
        } catch (LeaseConfigurationException e) {
            fail(what, e);
        } catch (IOException e) {
            LeaseConfigurationException known = check.refusal(e);
            fail(what, known != null ? known : unsuitable("fails with " + e));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            fail(what, unsuitable("wasn't fully checked, because the check was interrupted"));
        }
    }

    private void fail(String what, LeaseConfigurationException reason) {
        failed = true;
        print("fail", what, reason.getMessage());
    }

    private void print(String result, String what, @Nullable String remark) {
        out.println(result + "  " + what + (remark == null ? "" : ": " + remark));
    }

    private static void require(boolean holds, String otherwise) {
        if (!holds) {
            throw unsuitable(otherwise);
        }
    }

    private static LeaseConfigurationException unsuitable(String what) {
        return new LeaseConfigurationException(
                "The file system " + what + ".",
                "Use a local disk or NFS, or keep the lease in another store." + ChangeAdvice.BEFORE_A_MOVE);
    }
}
