package io.leasehold.upgrade;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Release;
import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.json.JsonMapper;

/**
 * Records the missing fixtures by running the jar of the last release. It is not part of the build. For a new release, set
 * its commit in {@link Release} and {@code .ci/build-releases}, add it to {@link Fixture#RELEASES}, run that script, and
 * then:
 *
 * <pre>mvn test -pl lease-core -Pproof -Dtest=FixtureRecorder</pre>
 */
class FixtureRecorder {

    @Test
    void recordMissingFixtures(@TempDir Path directory) throws Exception {
        try (ReleaseProcess first = ReleaseProcess.release();
                ReleaseProcess second = ReleaseProcess.release()) {
            for (String store : Storages.ALL) {
                Path file = Path.of("src/test/resources" + Fixture.resource(Release.commit(), store));
                if (Files.exists(file)) {
                    continue;
                }
                try (Storage storage = Storages.create(store, directory)) {
                    Map<String, String> contents = new TreeMap<>();
                    if (storage instanceof DatabaseStorage database) {
                        String schema = schema(store);
                        database.execute(schema);
                        contents.put("schema", schema);
                    }
                    first.connect(storage, directory.resolve("journal"));
                    second.connect(storage, directory.resolve("journal"));
                    lead(first, second);
                    share(first, second);
                    if (storage instanceof MongoStorage) {
                        leaveCheckpointInFence(first);
                    }
                    contents.putAll(storage.dump());
                    write(file, contents);
                }
            }
        }
    }

    @Test
    void recordMissingTypedCheckpoints(@TempDir Path directory) throws Exception {
        Path file = Path.of("src/test/resources" + Fixture.resource(Release.commit(), TypedValues.FIXTURE));
        if (Files.exists(file)) {
            return;
        }
        try (Storage storage = Storages.create("file", directory);
                ReleaseProcess process = ReleaseProcess.release()) {
            process.connect(storage, directory.resolve("journal"));
            process.ask("start", "PT1H");
            process.awaitLeadership();
            process.ask("commit-values");
            assertThat(process.ask("changed-values")).isEqualTo(List.of());
            write(file, new TreeMap<>((Map<?, ?>) process.ask("entries")));
        }
    }

    private static void write(Path file, Map<?, ?> contents) throws IOException {
        Files.createDirectories(requireNonNull(file.getParent()));
        Files.writeString(
                file, JsonMapper.shared().writerWithDefaultPrettyPrinter().writeValueAsString(contents) + "\n");
    }

    private static void lead(ReleaseProcess first, ReleaseProcess second) {
        first.ask("start", "PT1H");
        first.awaitLeadership();
        first.ask("commit", "last", "16");
        first.ask("stop");
        second.ask("start", "PT1H");
        assertThat(second.awaitLeadership()).isEqualTo(Fixture.EPOCH);
        Fixture.ENTRIES.forEach((key, value) -> second.ask("commit", key, value));
        second.ask("stop");
    }

    private static void share(ReleaseProcess first, ReleaseProcess second) {
        first.ask("share");
        first.awaitPartitions(Fixture.PARTITIONS);
        second.ask("share");
        second.awaitPartitions(Fixture.PARTITIONS / 2);
        first.ask("stop");
        second.awaitPartitions(Fixture.PARTITIONS);
        second.ask("stop");
    }

    private static void leaveCheckpointInFence(ReleaseProcess process) {
        process.ask("open-state", "1");
        process.ask("begin-transaction");
        process.ask("commit-transaction", JsonMapper.shared().writeValueAsString(Fixture.ENTRIES));
        process.ask("stop");
    }

    private static String schema(String platform) throws IOException {
        try (var jar = FileSystems.newFileSystem(Release.coreJar())) {
            return Files.readString(jar.getPath("io/leasehold/jdbc/schema-" + platform + ".sql"))
                    .replaceAll(" *--.*\n", "");
        }
    }
}
