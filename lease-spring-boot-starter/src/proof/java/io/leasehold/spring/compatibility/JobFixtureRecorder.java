package io.leasehold.spring.compatibility;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Release;
import io.leasehold.upgrade.FileStorage;
import io.leasehold.upgrade.Fixture;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.json.JsonMapper;

/** Records the missing fixtures of {@link JobRecordsTest} and {@link PausesTest} by running the released jars. It is not part of the build. */
class JobFixtureRecorder {

    @ParameterizedTest
    @MethodSource("io.leasehold.spring.compatibility.JobRecordsTest#releases")
    void recordMissingFixture(Release release, @TempDir Path directory) throws Exception {
        Path file = Path.of("src/proof/resources" + Fixture.resource(release.commit(), JobRecordsTest.FIXTURE));
        if (Files.exists(file)) {
            return;
        }
        assertThat(JobRecordsTest.lead(Build.of(release), directory, "01 00:00", "01 02:10"))
                .as("one event and four runs")
                .hasSize(5);

        write(file, directory);
    }

    @ParameterizedTest
    @MethodSource("io.leasehold.spring.compatibility.PausesTest#releases")
    void recordMissingPauses(Release release, @TempDir Path directory) throws Exception {
        Path file = Path.of("src/proof/resources" + Fixture.resource(release.commit(), PausesTest.FIXTURE));
        if (Files.notExists(file)) {
            PausesTest.run(Build.of(release), directory, "01 00:00", PausesTest::operate);
            write(file, directory);
        }
    }

    private static void write(Path file, Path directory) throws Exception {
        Map<String, String> contents = new FileStorage(JobRecordsTest.leases(directory)).dump();
        Files.createDirectories(requireNonNull(file.getParent()));
        Files.writeString(
                file, JsonMapper.shared().writerWithDefaultPrettyPrinter().writeValueAsString(contents) + "\n");
    }
}
