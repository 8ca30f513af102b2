package io.leasehold;

import static org.assertj.core.api.Assertions.fail;
import static org.junit.jupiter.api.Assumptions.abort;

import java.nio.file.Files;
import java.nio.file.Path;

/**
 * What a test needs of the machine that it runs on. Where that is missing the test is skipped and says why; with {@code
 * -Dleasehold.require-all=true} it fails.
 */
public final class Requirements {
    private static final String REQUIRE_ALL = "leasehold.require-all";

    private Requirements() {}

    /** The path of a program that {@code .ci/install-servers} installs. */
    public static Path serverProgram(String server, String program) {
        Path path = Path.of("..", ".servers", server, "bin", program).toAbsolutePath();
        require(Files.isExecutable(path), server + " is not installed; run .ci/install-servers");
        return path;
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
