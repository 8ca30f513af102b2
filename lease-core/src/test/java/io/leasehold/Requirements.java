package io.leasehold;

import static org.assertj.core.api.Assertions.fail;
import static org.junit.jupiter.api.Assumptions.abort;

import java.io.File;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * What a test needs of the machine that it runs on. Where that is missing the test is skipped and says why; with {@code
 * -Dleasehold.require-all=true} it fails.
 */
public final class Requirements {
    public static final String NO_EMULATOR =
            "Google's Pub/Sub emulator is not installed (package google-cloud-cli-pubsub-emulator)";

    private static final String REQUIRE_ALL = "leasehold.require-all";

    private Requirements() {}

    /** False in the gate, which installs only one version of each server. */
    public static boolean allVersions() {
        return !Boolean.getBoolean("leasehold.one-version");
    }

    /** The path of a program that {@code .ci/install-servers} installs. */
    public static Path serverProgram(String server, String program) {
        Path path = Path.of("..", ".servers", server, "bin", program).toAbsolutePath();
        require(Files.isExecutable(path), server + " is not installed; run .ci/install-servers");
        return path;
    }

    /**
     * The jar of Google's Pub/Sub emulator, from beside a {@code gcloud} on the path. Without it, the test is skipped even with
     * {@code leasehold.require-all}, because {@code .ci/run} can't install it. That script lists the skipped tests.
     */
    public static Path pubSubEmulator() throws IOException {
        return findPubSubEmulator().orElseGet(() -> abort(NO_EMULATOR));
    }

    /** For {@code @EnabledIf}. Surefire reports no skipped test for a class that aborts in {@code @BeforeAll}. */
    public static boolean hasPubSubEmulator() throws IOException {
        return findPubSubEmulator().isPresent();
    }

    private static Optional<Path> findPubSubEmulator() throws IOException {
        for (String directory : System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1)) {
            Path gcloud = Path.of(directory, "gcloud");
            if (!Files.exists(gcloud)) {
                continue;
            }
            Path lib = gcloud.toRealPath().resolveSibling("../platform/pubsub-emulator/lib");
            if (Files.isDirectory(lib)) {
                try (DirectoryStream<Path> jars = Files.newDirectoryStream(lib, "*.jar")) {
                    for (Path jar : jars) {
                        return Optional.of(jar.normalize());
                    }
                }
            }
        }
        return Optional.empty();
    }

    /** Goes on where the requirement is met. */
    public static void require(boolean met, String reason) {
        if (met) {
            return;
        }
        if (Boolean.getBoolean(REQUIRE_ALL)) {
            fail(reason + "; " + REQUIRE_ALL + " is set, so this is no reason to skip");
        }
        abort(reason);
    }
}
