package io.leasehold.file;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The check before the first start, as a process with nothing but the library on its class path. */
class CheckCommandTest {
    @TempDir
    Path temporary;

    private record Result(int status, List<String> lines) {}

    private static Result run(String... arguments) throws Exception {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                Path.of(CheckCommand.class
                                .getProtectionDomain()
                                .getCodeSource()
                                .getLocation()
                                .toURI())
                        .toString(),
                CheckCommand.class.getName()));
        command.addAll(List.of(arguments));
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return new Result(process.waitFor(), output.lines().toList());
    }

    private static void requirePass(Path path) throws Exception {
        Result result = run("check", path.toString());
        assertThat(result.lines()).hasSizeGreaterThan(6).noneMatch(line -> line.startsWith("fail"));
        assertThat(result.lines())
                .filteredOn(line -> line.contains("only for development"))
                .hasSize(OS.WINDOWS.isCurrentOs() ? 1 : 0);
        assertThat(result.status()).isZero();
    }

    @Test
    void aLocalDirectoryIsFitAndLeftAsItWas() throws Exception {
        requirePass(temporary.resolve("new"));
        assertThat(temporary).isEmptyDirectory();
        Path used = Files.createDirectory(temporary.resolve("used"));
        FileStores.lease(used, "orders", FileStores.Options.DEFAULTS).initialize();
        requirePass(used);
        try (var files = Files.list(used)) {
            assertThat(files).containsExactly(used.resolve("marker.json"));
        }
    }

    @Test
    void aPathThatTheStoreRefusesFailsWithItsMessage() throws Exception {
        requireFail(
                temporary.resolve("none").resolve("lease"),
                "Only for a new lease, create " + temporary.resolve("none"));
        requireFail(Path.of("lease"), OS.WINDOWS.isCurrentOs() ? "For development, use" : "Use the absolute path");
        requireFail(Path.of("/proc/lease"), "");
        assertThat(run("check", "no:such:drive").lines())
                .singleElement()
                .asString()
                .startsWith("fail  path");
    }

    private static void requireFail(Path path, String remedy) throws Exception {
        Result result = run("check", path.toString());
        assertThat(result.lines())
                .hasSizeLessThan(3)
                .last()
                .asString()
                .startsWith("fail")
                .contains(remedy);
        assertThat(result.status()).isEqualTo(1);
    }

    @Test
    void otherArgumentsAreAnsweredWithTheRightOnes() throws Exception {
        assertThat(run()).isEqualTo(new Result(2, List.of("Usage: java -jar lease-core.jar check PATH")));
    }

    @ParameterizedTest
    @ValueSource(strings = {"notes.txt", "marker.json"})
    @Tag("slow")
    void contentsThatTheStoreRefusesFail(String name) throws Exception {
        Files.writeString(temporary.resolve(name), "{}");
        Result result = run("check", temporary.toString());
        assertThat(result.lines()).anyMatch(line -> line.startsWith("fail  contents") && line.contains(name));
        assertThat(result.status()).isEqualTo(1);
    }
}
