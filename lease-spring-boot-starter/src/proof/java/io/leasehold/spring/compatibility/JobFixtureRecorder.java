package io.leasehold.spring.compatibility;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Release;
import io.leasehold.upgrade.FileStorage;
import io.leasehold.upgrade.Fixture;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.json.JsonMapper;

/** Records the missing fixtures of {@link JobRecordsTest} and {@link PausesTest} by running the release's jars. It is not part of the build. */
class JobFixtureRecorder {

    @Test
    void recordMissingFixture(@TempDir Path directory) throws Exception {
        Path file = Path.of("src/proof/resources" + Fixture.resource(Release.commit(), JobRecordsTest.FIXTURE));
        if (Files.exists(file)) {
            return;
        }
        assertThat(JobRecordsTest.lead(Build.release(), directory, "01 00:00", "01 02:10"))
                .as("one event and four runs")
                .hasSize(5);

        write(file, directory);
    }

    @Test
    void recordMissingPauses(@TempDir Path directory) throws Exception {
        Path file = Path.of("src/proof/resources" + Fixture.resource(Release.commit(), PausesTest.FIXTURE));
        if (Files.notExists(file)) {
            PausesTest.run(Build.release(), directory, "01 00:00", PausesTest::operate);
            write(file, directory);
        }
    }

    static Stream<String> commitsWith(String fixture) throws IOException {
        try (Stream<Path> commits = Files.list(Path.of("src/proof/resources/io/leasehold/upgrade"))) {
            return commits
                    .filter(commit -> Files.exists(commit.resolve(fixture + ".json")))
                    .map(commit -> commit.getFileName().toString())
                    .sorted()
                    .toList()
                    .stream();
        }
    }

    private static void write(Path file, Path directory) throws Exception {
        Map<String, String> contents = new FileStorage(JobRecordsTest.leases(directory)).dump();
        Files.createDirectories(requireNonNull(file.getParent()));
        Files.writeString(
                file, JsonMapper.shared().writerWithDefaultPrettyPrinter().writeValueAsString(contents) + "\n");
    }
}
