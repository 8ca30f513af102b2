package io.leasehold.upgrade;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Release;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A process of the last release and a current one share a lease. The ttl is an hour unless the lease has to expire. */
class RollingUpgradeTest {
    private static final String HOUR = "PT1H";
    private static final String SHORT = "PT2S";
    private static final Map<String, ReleaseProcess> PROCESSES = new HashMap<>();

    private final Path directory;
    private final Path journal;
    private final List<ReleaseProcess> connected = new ArrayList<>();
    private final Map<String, String> committed = new HashMap<>();
    private @Nullable Storage storage;

    RollingUpgradeTest(@TempDir Path directory) {
        this.directory = directory;
        this.journal = directory.resolve("journal");
    }

    static Stream<String> stores() {
        return Storages.ALL.stream();
    }

    static Stream<String> servers() {
        return stores().filter(store -> !store.equals("file"));
    }

    /** The databases share their code for partitions, so PostgreSQL stands for all. */
    static Stream<String> partitionStores() {
        return Stream.of("file", "postgresql", "redis", "kubernetes", "mongodb", "s3");
    }

    @AfterEach
    void stopLeases() {
        connected.forEach(process -> process.ask("stop"));
        if (storage != null) {
            storage.close();
        }
    }

    @AfterAll
    static void stopProcesses() {
        PROCESSES.values().forEach(ReleaseProcess::close);
        PROCESSES.clear();
    }

    @ParameterizedTest
    @MethodSource("stores")
    void theLeaseIsHandedOverBothWays(String store) throws Exception {
        ReleaseProcess old = install(store);
        ReleaseProcess current = connectCurrent();
        old.ask("start", HOUR);
        old.awaitLeadership();

        handOver(old, current);
        handOver(current, old);
        handOver(old, current);

        assertThat(Files.readAllLines(journal))
                .containsExactly(
                        old.name() + " begins 1",
                        old.name() + " ends 1",
                        "current begins 2",
                        "current ends 2",
                        old.name() + " begins 3",
                        old.name() + " ends 3",
                        "current begins 4");
    }

    /** If the two claimed different names for one epoch, exclusive creation would no longer choose one leader. */
    @Test
    void bothKeepTheFileNamesOfFormat1() throws Exception {
        ReleaseProcess old = install("file");
        ReleaseProcess current = connectCurrent();
        Storage files = requireNonNull(storage);
        files.load(Fixture.read(Fixture.FORMAT_1, "file"));
        committed.putAll(Fixture.ENTRIES);
        restart(old);

        handOver(old, current);
        handOver(current, old);
        handOver(old, current);
        current.ask("stop");

        assertThat(files.dump().keySet())
                .contains("orders/6.json", "orders/state/6.json")
                .noneMatch(name -> name.contains("term-"));
    }

    @Test
    void typedCheckpointsAreReadBothWays() throws Exception {
        ReleaseProcess old = install("file");
        ReleaseProcess current = connectCurrent();
        restart(old);
        old.ask("commit-values");

        current.ask("start", HOUR);
        old.ask("stop");
        current.awaitLeadership();
        assertThat(current.ask("changed-values")).isEqualTo(List.of());
        current.ask("commit-values");
        current.ask("commit-row");

        old.ask("start", HOUR);
        current.ask("stop");
        old.awaitLeadership();
        assertThat(old.ask("changed-values")).isEqualTo(List.of());
        assertThat(old.ask("row")).isEqualTo("2026-01-02T03:04:05.123Z 2026-01-02 in/a in/b");
    }

    @Test
    void aFrozenLeaderOfTheReleaseIsFencedOnFiles() throws Exception {
        freezeAndReplace("file");
    }

    @ParameterizedTest
    @MethodSource("servers")
    @Tag("full")
    void aFrozenLeaderOfTheReleaseIsFenced(String store) throws Exception {
        freezeAndReplace(store);
    }

    private void freezeAndReplace(String store) throws Exception {
        ReleaseProcess old = install(store);
        ReleaseProcess current = connectCurrent();
        old.ask("start", SHORT);
        long epoch = commitInAnyTerm(old);

        old.signal("STOP");
        try {
            current.ask("start", HOUR);
            assertThat(current.awaitLeadership()).isGreaterThan(epoch);
            commit(current);
        } finally {
            old.signal("CONT");
        }

        assertThatThrownBy(() -> old.ask("late-write")).hasMessageContaining("StateFenceException");
        old.awaitStandby();
        old.ask("stop");
        restart(current);
    }

    @ParameterizedTest
    @MethodSource("partitionStores")
    void partitionsMoveBothWaysWithTheirRecords(String store) throws Exception {
        ReleaseProcess old = install(store);
        ReleaseProcess current = connectCurrent();
        old.ask("share");
        old.awaitPartitions(Fixture.PARTITIONS);

        current.ask("share");
        movePartitions(old, current);
        old.ask("share");
        movePartitions(current, old);
        old.ask("stop");

        for (int number = 0; number < Fixture.PARTITIONS; number++) {
            assertThat(new PartitionJournal(journal).epochs(number)).hasSizeGreaterThanOrEqualTo(3);
        }
    }

    @Test
    void mongoTransactionsAreFencedBothWays() throws Exception {
        ReleaseProcess old = install("mongodb");
        ReleaseProcess current = connectCurrent();

        succeedAfterCommit(old, current, 1);
        succeedAfterCommit(current, old, 3);
        succeedBeforeCommit(old, current, 5);
        succeedBeforeCommit(current, old, 7);

        assertThat(current.ask("open-state", "9")).isEqualTo(Map.of("last", "3"));
    }

    /** The successor deletes the fence documents here, instead of sealing them. */
    @Test
    @Tag("full")
    void mongoTransactionsAreFencedAmongLeakedDocuments() throws Exception {
        ReleaseProcess old = install("mongodb");
        ReleaseProcess current = connectCurrent();
        MongoStorage mongo = (MongoStorage) requireNonNull(storage);

        old.ask("open-state", "1");
        mongo.leakFences(1);
        succeedAfterCommit(old, current, 1);
        old.ask("open-state", "3");
        mongo.leakFences(3);
        succeedBeforeCommit(old, current, 3);

        assertThat(mongo.dump()).hasSizeLessThan(100);
        assertThat(old.ask("open-state", "5")).isEqualTo(Map.of("last", "1"));
    }

    /** The successor has to find the checkpoint in the fence document. */
    private static void succeedAfterCommit(ReleaseProcess leader, ReleaseProcess successor, int epoch) {
        leader.ask("open-state", Integer.toString(epoch));
        leader.ask("begin-transaction");
        leader.ask("commit-transaction", "{\"last\":\"" + epoch + "\"}");

        assertThat(successor.ask("open-state", Integer.toString(epoch + 1)))
                .isEqualTo(Map.of("last", Integer.toString(epoch)));
    }

    private static void succeedBeforeCommit(ReleaseProcess leader, ReleaseProcess successor, int epoch) {
        leader.ask("open-state", Integer.toString(epoch));
        leader.ask("begin-transaction");
        successor.ask("open-state", Integer.toString(epoch + 1));

        assertThatThrownBy(() -> leader.ask("commit-transaction", "{\"last\":\"late\"}"))
                .hasMessageContaining("StateFenceException");
    }

    private static void movePartitions(ReleaseProcess from, ReleaseProcess to) {
        to.awaitPartitions(Fixture.PARTITIONS / 2);
        from.ask("stop");
        to.awaitPartitions(Fixture.PARTITIONS);
    }

    private void handOver(ReleaseProcess from, ReleaseProcess to) {
        to.ask("start", HOUR);
        to.awaitStandby();
        commit(from);
        from.ask("stop");
        to.awaitLeadership();
        assertThat(to.ask("entries")).isEqualTo(committed);
        commit(to);
    }

    /** Checks the state that the new term has read from the store, and returns the epoch. */
    private long restart(ReleaseProcess process) {
        process.ask("stop");
        process.ask("start", HOUR);
        long epoch = process.awaitLeadership();
        assertThat(process.ask("entries")).isEqualTo(committed);
        return epoch;
    }

    private void commit(ReleaseProcess leader) {
        String key = "größe-" + committed.size();
        leader.ask("commit", key, leader.name());
        committed.put(key, leader.name());
    }

    /** On a busy machine, a term with a short ttl can end before the commit. */
    private long commitInAnyTerm(ReleaseProcess leader) {
        leader.waiting().untilAsserted(() -> commit(leader));
        return leader.awaitLeadership();
    }

    private ReleaseProcess install(String store) throws Exception {
        storage = Storages.create(store, directory);
        if (storage instanceof DatabaseStorage database) {
            database.execute(
                    requireNonNull(Fixture.read(Release.commit(), store).get("schema")));
        }
        return connect(Release.commit(), ReleaseProcess::release);
    }

    private ReleaseProcess connectCurrent() throws Exception {
        return connect("current", ReleaseProcess::current);
    }

    private ReleaseProcess connect(String name, Callable<ReleaseProcess> starter) throws Exception {
        ReleaseProcess process = PROCESSES.get(name);
        if (process == null) {
            process = starter.call();
            PROCESSES.put(name, process);
        }
        process.connect(requireNonNull(storage), journal);
        connected.add(process);
        return process;
    }
}
