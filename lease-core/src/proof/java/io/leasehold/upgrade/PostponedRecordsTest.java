package io.leasehold.upgrade;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Release;
import io.leasehold.state.StateStore;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A rolling update from the release with {@code lease.partition-records=false}, and its rollback. */
class PostponedRecordsTest {
    private static final int COUNT = Fixture.PARTITIONS;

    @ParameterizedTest
    @ValueSource(strings = {"file", "postgresql"})
    void theCheckpointsMoveToRecordsAfterTheUpdateAndSurviveARollback(String store, @TempDir Path directory)
            throws Exception {
        PartitionJournal journal = new PartitionJournal(directory.resolve("journal"));
        try (Storage storage = Storages.create(store, directory);
                ReleaseProcess old = ReleaseProcess.release();
                ReleaseProcess current = ReleaseProcess.current();
                StoreClient client = new StoreClient(storage.address())) {
            if (storage instanceof DatabaseStorage database) {
                database.execute(
                        requireNonNull(Fixture.read(Release.commit(), store).get("schema")));
            }
            old.connect(storage, journal.file());
            current.connect(storage, journal.file());
            old.ask("share-without-records");
            old.awaitPartitions(COUNT);
            List<StateStore> records = records(client);

            current.ask("share");
            current.awaitPartitions(COUNT / 2);
            assertThat(records).allMatch(record -> record.snapshot().isEmpty());

            old.ask("stop");
            current.waiting()
                    .until(() -> records.stream()
                            .noneMatch(record -> record.snapshot().isEmpty()));

            old.ask("share-without-records");
            old.awaitPartitions(COUNT / 2);
            current.ask("stop");
            old.awaitPartitions(COUNT);
            old.ask("stop");

            for (int number = 0; number < COUNT; number++) {
                List<Long> epochs = journal.epochs(number);
                assertThat(records.get(number).snapshot())
                        .containsEntry("partition." + number + ".epoch", Long.toString(epochs.get(epochs.size() - 1)))
                        .containsEntry("partition." + number + ".größe", "注文 " + number);
            }
        }
    }

    private static List<StateStore> records(StoreClient client) {
        StateStore first = client.open("shards-0").state();
        return IntStream.range(0, COUNT)
                .mapToObj(number -> first.partition(number).orElseThrow())
                .toList();
    }
}
