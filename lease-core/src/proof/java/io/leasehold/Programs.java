package io.leasehold;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Runs the command-line tools of the servers. */
public final class Programs {
    private Programs() {}

    /** Runs a program that has to succeed, and returns its output. */
    public static String run(Path directory, List<String> command) throws Exception {
        return run(directory, command, Duration.ofMinutes(2));
    }

    public static String run(Path directory, List<String> command, Duration timeout) throws Exception {
        Requirements.require(Files.isExecutable(Path.of(command.get(0))), command.get(0) + " is not installed");
        Path output = directory.resolve("output");
        Process process = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(process.waitFor(timeout.toSeconds(), TimeUnit.SECONDS))
                    .as("%s ends", command)
                    .isTrue();
            String text = Files.readString(output);
            assertThat(process.exitValue()).as("%s: %s", command, text).isZero();
            return text;
        } finally {
            process.destroyForcibly();
        }
    }
}
