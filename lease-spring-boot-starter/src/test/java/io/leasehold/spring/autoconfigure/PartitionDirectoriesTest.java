package io.leasehold.spring.autoconfigure;

import static io.leasehold.spring.autoconfigure.FileService.checkpoints;
import static io.leasehold.spring.autoconfigure.FileService.hold;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.file.FileStores;
import io.leasehold.partition.Partitions;
import io.leasehold.state.StateStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;

/** Partitions in files, with {@code lease.file.create=false}. */
@NullMarked
@Tag("slow")
@ExtendWith(OutputCaptureExtension.class)
class PartitionDirectoriesTest {
    private final FileService service;

    PartitionDirectoriesTest(@TempDir Path root) {
        service = new FileService(root);
    }

    private ApplicationContextRunner instance(boolean create, int partitions) {
        return service.with("file.path=~", "file.create=" + create, "leases.feeds.partitions=" + partitions);
    }

    private static void commit(ApplicationContext context) {
        hold(context, 4).forEach("work", partition -> partition.state().commit("last", "41"));
    }

    @Test
    void aRollingUpdateToThePropertyKeepsTheRecords() {
        instance(true, 4).run(old -> {
            commit(old);
            instance(false, 4).run(next -> {
                assertThat(checkpoints(hold(next, 2))).containsOnly("41");
                old.close();
                assertThat(checkpoints(hold(next, 4))).containsOnly("41");
            });
        });
    }

    @Test
    void aNewPartitionGetsARecordBesideTheOthers() {
        instance(true, 4).run(PartitionDirectoriesTest::commit);

        instance(false, 5)
                .withPropertyValues("lease.leases.feeds.independent-partitions=true")
                .run(context ->
                        assertThat(checkpoints(hold(context, 5))).containsExactly("41", "41", "41", "41", "none"));

        assertThat(service.path("feeds#partitions/4/marker.json")).exists();
    }

    @Test
    void aServiceThatHasAlwaysHadThePropertyKeepsItsLayout(CapturedOutput log) throws IOException {
        service.create("feeds-0/state", "feeds-1/state", "feeds-2/state", "feeds#partitions");
        instance(false, 4).run(PartitionDirectoriesTest::commit);

        instance(false, 4)
                .run(context -> assertThat(checkpoints(hold(context, 4))).containsOnly("41"));

        assertThat(service.path("feeds#partitions")).isEmptyDirectory();
        assertThat(log).doesNotContain("can't have records");
    }

    @Test
    void theCommonDirectoryIsNeverCreated() throws IOException {
        instance(true, 4).run(PartitionDirectoriesTest::commit);
        Files.move(service.path("feeds#partitions"), service.path("away"));

        instance(false, 5).run(context -> {
            Partitions partitions = context.getBean(Partitions.class);
            await().untilAsserted(
                            () -> assertThat(partitions.problems().toString()).contains("lease.file.create=false"));
            assertThat(partitions.held()).isEmpty();
            assertThat(service.path("feeds#partitions")).doesNotExist();

            Files.move(service.path("away"), service.path("feeds#partitions"));
            service.advanceUntil(() -> checkpoints(partitions).equals(List.of("41", "41", "41", "41", "none")));
        });
    }

    private StateStore state(String directory, String lease) {
        return FileStores.state(service.path(directory), lease, FileStores.Options.DEFAULTS);
    }

    private long epochOfRecord() {
        return state("feeds#partitions/0", "feeds-partition#0").head().epoch();
    }

    /** A loss is detected once the assignment names the epoch that has opened the record. */
    private void commitAndAwaitTheAssignment(ApplicationContext context) {
        commit(context);
        await().untilAsserted(() -> assertThat(
                        state("feeds-0/state", "feeds-0").snapshot().get("turn.0"))
                .endsWith("record " + epochOfRecord()));
    }

    /** Leaves the anchor, as an operator does who deletes the file that a message names. */
    private Path moveNewestTermAway() throws IOException {
        Path term = service.path("feeds#partitions/0/term-" + epochOfRecord() + ".json");
        Files.move(term, service.path("away"));
        return term;
    }

    @Test
    void aRecordWithOnlyItsAnchorWaitsForItsBackup() throws IOException {
        instance(true, 4).run(this::commitAndAwaitTheAssignment);
        Path term = moveNewestTermAway();

        instance(true, 4).run(context -> {
            Partitions partitions = hold(context, 3);
            await().untilAsserted(
                            () -> assertThat(partitions.problems().toString()).contains("is missing"));

            Files.move(service.path("away"), term);
            service.advanceUntil(() -> checkpoints(partitions).equals(List.of("41", "41", "41", "41")));
        });
    }

    @Test
    void aRecordThatHasLostItsNewestFileIsReportedAsRolledBack(CapturedOutput log) throws IOException {
        instance(true, 4).run(this::commitAndAwaitTheAssignment);
        instance(true, 4).run(this::commitAndAwaitTheAssignment);
        assertThat(moveNewestTermAway()).doesNotExist();

        instance(true, 4).run(context -> hold(context, 4));

        assertThat(log).containsOnlyOnce("its record was rolled back");
    }
}
