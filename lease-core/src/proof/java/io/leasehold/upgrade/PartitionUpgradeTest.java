package io.leasehold.upgrade;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.Release;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/** The switch to partition records, with a process of the last release that has none. New instances run in this process. */
@Tag("full")
class PartitionUpgradeTest {
    static final List<String> WITH_RECORDS = List.of("file", "postgresql", "redis");
    private static final int COUNT = Fixture.PARTITIONS;

    private static ReleaseProcess old;

    private final Path directory;
    private final PartitionJournal journal;
    private final List<PartitionWork> started = new ArrayList<>();
    private final List<AutoCloseable> resources = new ArrayList<>();
    private String address = "";

    PartitionUpgradeTest(@TempDir Path directory) {
        this.directory = directory;
        this.journal = new PartitionJournal(directory.resolve("journal"));
    }

    @BeforeAll
    static void startProcess() throws Exception {
        old = ReleaseProcess.of(Release.FORMAT_2);
    }

    @AfterAll
    static void stopProcess() {
        if (old != null) {
            old.close();
        }
    }

    @AfterEach
    void closeAll() throws Exception {
        started.forEach(PartitionWork::close);
        for (AutoCloseable resource : resources) {
            resource.close();
        }
    }

    @ParameterizedTest
    @FieldSource("WITH_RECORDS")
    void checkpointsMoveToRecordsOnlyWhenTheLastOldInstanceHasStopped(String store) throws Exception {
        startOld(store, COUNT);
        List<StateStore> records = records(COUNT);
        PartitionWork first = startNew(COUNT);
        awaitShares(COUNT / 2, first);
        first.close();
        old.awaitPartitions(COUNT);
        PartitionWork second = startNew(COUNT);
        awaitShares(COUNT / 2, second);
        assertThat(records).allMatch(record -> record.head().epoch() == 0);

        old.ask("stop");

        awaitRecords(records);
        assertNothingWasLost(second, COUNT);
        for (int number = 0; number < COUNT; number++) {
            long epoch = lastEpoch(number);
            assertThat(records.get(number).head().epoch()).isEqualTo(epoch);
            assertThat(records.get(number).snapshot())
                    .containsEntry("partition." + number + ".epoch", Long.toString(epoch))
                    .containsEntry("partition." + number + ".größe", "注文 " + number);
        }
    }

    @ParameterizedTest
    @FieldSource("WITH_RECORDS")
    void anOldInstanceThatJoinsAfterTheSwitchBeginsNothing(String store) throws Exception {
        PartitionWork first = upgrade(store);
        PartitionWork second = startNew(COUNT);
        awaitShares(COUNT / 2, first, second);

        old.ask("share");
        awaitRefusal();
        // The old instance now competes for a member lease that has partitions.
        first.close();
        stopOldThatBeganNothing();

        awaitShares(COUNT, second);
        assertNothingWasLost(second, COUNT);
    }

    @ParameterizedTest
    @FieldSource("WITH_RECORDS")
    void anOldInstanceThatRunsAloneAfterTheSwitchBeginsNothing(String store) throws Exception {
        upgrade(store).close();

        old.ask("share");
        awaitRefusal();
        awaitRenewalsOfOld();
        stopOldThatBeganNothing();

        PartitionWork next = startNew(COUNT);
        awaitShares(COUNT, next);
        assertNothingWasLost(next, COUNT);
    }

    @ParameterizedTest
    @FieldSource("WITH_RECORDS")
    void instancesWithMorePartitionsWaitUntilTheOldOneIsGone(String store) throws Exception {
        startOld(store, 8);
        PartitionWork first = startNew(16);
        PartitionWork second = startNew(16);

        await().untilAsserted(() -> assertThat(List.of(first.failure(), second.failure()))
                .allMatch(failure -> failure.contains("configured with 8 partitions, and this one with 16")));
        assertThat(first.begins() + second.begins()).isZero();
        assertThat(old.number("partitions")).isEqualTo(8);
        old.ask("stop");

        awaitShares(8, first, second);
        await().until(() -> first.failure().isEmpty() && second.failure().isEmpty());
        awaitRecords(records(16));
        assertNothingWasLost(first, 16);
    }

    @Test
    void oldAndNewInstancesKeepAlternatingInKubernetes() throws Exception {
        startOld("kubernetes", COUNT);
        PartitionWork first = startNew(COUNT);
        awaitShares(COUNT / 2, first);
        old.ask("stop");
        awaitShares(COUNT, first);

        old.ask("share");
        old.awaitPartitions(COUNT / 2);
        first.close();
        old.awaitPartitions(COUNT);
        old.ask("stop");

        PartitionWork second = startNew(COUNT);
        awaitShares(COUNT, second);
        assertNothingWasLost(second, COUNT);
    }

    private void startOld(String store, int count) throws Exception {
        Storage storage = Storages.create(store, directory);
        resources.add(storage);
        if (storage instanceof DatabaseStorage database) {
            database.execute(requireNonNull(
                    Fixture.read(Release.FORMAT_2.commit(), store).get("schema")));
        }
        address = storage.address();
        old.connect(storage, journal.file());
        resources.add(0, () -> old.ask("stop"));
        old.ask("share", Integer.toString(count));
        old.awaitPartitions(count);
    }

    private PartitionWork startNew(int count) {
        PartitionWork work = new PartitionWork(client(), "new", count, journal.file());
        started.add(work);
        work.start(false);
        return work;
    }

    /** Leaves outdated checkpoints in the old instance's member lease, and returns the new instance. */
    private PartitionWork upgrade(String store) throws Exception {
        startOld(store, COUNT);
        PartitionWork work = startNew(COUNT);
        awaitShares(COUNT / 2, work);
        old.ask("stop");
        awaitRecords(records(COUNT));
        awaitShares(COUNT, work);
        return work;
    }

    private StoreClient client() {
        StoreClient client = new StoreClient(address);
        resources.add(0, client);
        return client;
    }

    private List<StateStore> records(int count) {
        StateStore first = client().open("shards-0").state();
        return IntStream.range(0, count)
                .mapToObj(number -> first.partition(number).orElseThrow())
                .toList();
    }

    private static void awaitRecords(List<StateStore> records) {
        await().until(() ->
                records.stream().noneMatch(record -> record.snapshot().isEmpty()));
    }

    private static void awaitShares(int share, PartitionWork... instances) {
        await().until(() -> Stream.of(instances).allMatch(instance -> instance.count() == share));
    }

    private static void awaitRefusal() {
        old.waiting().until(() -> !old.ask("partition-failure").equals(""));
    }

    /** By then, the old instance has had several chances to take the partitions of a member lease. */
    private void awaitRenewalsOfOld() {
        StoreClient client = client();
        List<LeaseStore> leases =
                List.of(client.open("shards-0").lease(), client.open("shards-1").lease());
        await().until(() -> {
            for (LeaseStore lease : leases) {
                LeaseRecord record = lease.read().record();
                if (record != null
                        && record.holder().startsWith(old.name())
                        && !record.released()
                        && record.sequence() >= 3) {
                    return true;
                }
            }
            return false;
        });
    }

    private static void stopOldThatBeganNothing() {
        old.ask("stop");
        assertThat(old.number("partition-begins")).isZero();
    }

    /** Stops all new instances. The reader must be running. */
    private void assertNothingWasLost(PartitionWork reader, int count) throws IOException {
        await().until(() -> started.stream().mapToInt(PartitionWork::count).sum() == count);
        for (int number = 0; number < count; number++) {
            assertThat(reader.checkpoints(number)).containsEntry("größe", "注文 " + number);
        }
        started.forEach(PartitionWork::close);
        for (int number = 0; number < count; number++) {
            assertThat(journal.epochs(number)).isNotEmpty();
        }
    }

    private long lastEpoch(int partition) throws IOException {
        List<Long> epochs = journal.epochs(partition);
        return epochs.get(epochs.size() - 1);
    }
}
