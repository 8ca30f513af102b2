package io.leasehold.upgrade;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Release;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A process of an earlier release and a current one share a lease. The ttl is an hour unless the lease has to expire. */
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

    static Stream<Arguments> releasesAndStores() {
        return Release.FORMAT_1
                .andLaterInThisRun()
                .flatMap(release -> Storages.of(release).stream().map(store -> Arguments.of(release, store)));
    }

    static Stream<String> serversOfTheLatestRelease() {
        return Storages.of(Release.latest()).stream().filter(store -> !store.equals("file"));
    }

    static Stream<Arguments> olderReleasesAndStores() {
        return releasesAndStores().filter(pair -> !Release.latest().equals(pair.get()[0]));
    }

    /** Format 1 has its own tests for Redis and Kubernetes. */
    static Stream<Arguments> immediateHandOvers() {
        return releasesAndStores()
                .filter(pair -> !Release.FORMAT_1.equals(pair.get()[0])
                        || !List.of("redis", "kubernetes").contains(String.valueOf(pair.get()[1])));
    }

    static Stream<Release> releasesWithRecords() {
        return Release.RECORDS.andLaterInThisRun();
    }

    static Stream<Release> releasesWithTypedCheckpoints() {
        return Release.TYPED_CHECKPOINTS.andLaterInThisRun();
    }

    /** The databases share their code for partitions, so PostgreSQL stands for all. */
    static Stream<String> partitionStores() {
        return Stream.of("file", "postgresql", "redis", "kubernetes", "mongodb", "s3");
    }

    static Stream<Arguments> olderReleasesAndPartitionStores() {
        return releasesWithRecords()
                .filter(release -> release != Release.latest())
                .flatMap(release -> partitionStores().map(store -> Arguments.of(release, store)));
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
    @MethodSource("immediateHandOvers")
    void theLeaseIsHandedOverBothWays(Release release, String store) throws Exception {
        ReleaseProcess old = install(release, store);
        ReleaseProcess current = connect(null);
        old.ask("start", HOUR);
        old.awaitLeadership();
        migrate(release);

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

    @ParameterizedTest
    @MethodSource("releasesWithTypedCheckpoints")
    void typedCheckpointsAreReadBothWays(Release release) throws Exception {
        ReleaseProcess old = install(release, "file");
        ReleaseProcess current = connect(null);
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
    void aFrozenLeaderOfTheLatestReleaseIsFencedOnFiles() throws Exception {
        freezeAndReplace(Release.latest(), "file");
    }

    @ParameterizedTest
    @MethodSource("serversOfTheLatestRelease")
    @Tag("full")
    void aFrozenLeaderOfTheLatestReleaseIsFenced(String store) throws Exception {
        freezeAndReplace(Release.latest(), store);
    }

    @ParameterizedTest
    @MethodSource("olderReleasesAndStores")
    @Tag("full")
    void aFrozenOldLeaderIsFenced(Release release, String store) throws Exception {
        freezeAndReplace(release, store);
    }

    private void freezeAndReplace(Release release, String store) throws Exception {
        ReleaseProcess old = install(release, store);
        ReleaseProcess current = connect(null);
        migrate(release);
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

        boolean lockedOut = release == Release.FORMAT_1 && store.equals("redis");
        assertThatThrownBy(() -> old.ask("late-write"))
                .hasMessageContaining(lockedOut ? "cannot be understood" : "StateFenceException");
        old.awaitStandby();
        old.ask("stop");
        restart(current);
    }

    @Test
    @Tag("full")
    void format1IsLockedOutOfRedisAfterTheFirstHandOver() throws Exception {
        ReleaseProcess old = install(Release.FORMAT_1, "redis");
        ReleaseProcess current = connect(null);
        old.ask("start", HOUR);
        old.awaitLeadership();
        handOver(old, current);

        old.ask("start", HOUR);
        old.awaitStandby();
        current.ask("stop");
        old.awaitStandby();

        assertThat(restart(current)).isEqualTo(3);
    }

    @Test
    @Tag("full")
    void anOldStandbyThatKeepsRunningIsLockedOutOfRedis() throws Exception {
        ReleaseProcess old = install(Release.FORMAT_1, "redis");
        ReleaseProcess current = connect(null);
        old.ask("start", SHORT);
        commitInAnyTerm(old);
        old.signal("STOP");
        long epoch;
        try {
            epoch = restart(current);
        } finally {
            old.signal("CONT");
        }

        current.ask("stop");
        awaitShortTtl(old);

        assertThat(restart(current)).isEqualTo(epoch + 1);
    }

    @Test
    @Tag("full")
    void format1HandsOverAtOnceInKubernetes() throws Exception {
        ReleaseProcess old = install(Release.FORMAT_1, "kubernetes");
        old.ask("start", HOUR);
        old.awaitLeadership();

        handOver(old, connect(null));

        assertThat(Files.readAllLines(journal))
                .containsExactly(old.name() + " begins 1", old.name() + " ends 1", "current begins 2");
    }

    /** That release doesn't recognize a Lease without a holder as released. */
    @Test
    @Tag("full")
    void format1TakesOverAfterTheTtlInKubernetes() throws Exception {
        ReleaseProcess old = install(Release.FORMAT_1, "kubernetes");
        ReleaseProcess current = connect(null);
        current.ask("start", SHORT);
        long epoch = commitInAnyTerm(current);

        current.ask("stop");
        old.ask("start", SHORT);

        assertThat(commitInAnyTerm(old)).isGreaterThan(epoch);
        old.ask("stop");
        restart(current);
    }

    /** A claim in format 1 leaves the previous leader in the column that crash detection reads. */
    @Test
    @Tag("full")
    void anOldLeaderIsNotMistakenForTheProcessOfItsPredecessor() throws Exception {
        ReleaseProcess old = install(Release.FORMAT_1, "h2");
        ReleaseProcess current = connect(null);
        migrate(Release.FORMAT_1);
        restart(current);
        DatabaseStorage database = (DatabaseStorage) requireNonNull(storage);
        try (StoreClient client = new StoreClient(database.address())) {
            LeaseStore lease = client.open("orders").lease();
            current.ask("stop");
            // Not every host can name its processes.
            database.execute("update lease set process = 'predecessor'");
            assertThat(requireNonNull(lease.read().record()).process()).isEqualTo("predecessor");

            restart(old);

            assertThat(requireNonNull(lease.read().record()).process()).isEmpty();
        }
    }

    @Test
    @Tag("full")
    void aMixedDirectoryContinuesInFormat2AndLocksFormat1Out() throws Exception {
        ReleaseProcess first = install(Release.FORMAT_1, "file");
        ReleaseProcess second = connect(Release.FORMAT_2);
        ReleaseProcess current = connect(null);
        first.ask("start", SHORT);
        first.awaitLeadership();
        first.ask("stop");
        restart(second);
        try (StoreClient client = new StoreClient(requireNonNull(storage).address())) {
            // On a busy machine, the short term ends without a release, and has to expire.
            LeaseStore lease = client.open("orders").lease();
            second.waiting()
                    .ignoreException(LeaseStoreException.class)
                    .until(() -> lease.read().epoch() == 1);
        }
        handOver(second, current);

        first.ask("start", SHORT);
        awaitShortTtl(first);

        handOver(current, second);
        assertThat(second.number("epoch")).isEqualTo(3);
    }

    @Test
    @Tag("full")
    void aLiveOldLeaderKeepsAMixedDirectory() throws Exception {
        ReleaseProcess first = install(Release.FORMAT_1, "file");
        ReleaseProcess second = connect(Release.FORMAT_2);
        ReleaseProcess current = connect(null);
        restart(first);
        restart(second);
        second.ask("stop");

        current.ask("start", HOUR);

        current.awaitStandby();
        commit(first);
    }

    @ParameterizedTest
    @ValueSource(strings = {"file", "postgresql", "redis"})
    @Tag("full")
    void partitionsMoveBothWaysWhileRecordsArePostponed(String store) throws Exception {
        movePartitionsBothWays(install(Release.FORMAT_2, store), "share-without-records");
    }

    @ParameterizedTest
    @MethodSource("partitionStores")
    void partitionsMoveBothWaysWithTheirRecords(String store) throws Exception {
        movePartitionsBothWays(install(Release.latest(), store), "share");
    }

    @ParameterizedTest
    @MethodSource("olderReleasesAndPartitionStores")
    @Tag("full")
    void partitionsOfOlderReleasesMoveBothWaysWithTheirRecords(Release release, String store) throws Exception {
        movePartitionsBothWays(install(release, store), "share");
    }

    @ParameterizedTest
    @MethodSource("releasesWithRecords")
    void mongoTransactionsAreFencedBothWays(Release release) throws Exception {
        ReleaseProcess old = install(release, "mongodb");
        ReleaseProcess current = connect(null);

        succeedAfterCommit(old, current, 1);
        succeedAfterCommit(current, old, 3);
        succeedBeforeCommit(old, current, 5);
        succeedBeforeCommit(current, old, 7);

        assertThat(current.ask("open-state", "9")).isEqualTo(Map.of("last", "3"));
    }

    /** The successor deletes the fence documents here, instead of sealing them. */
    @ParameterizedTest
    @MethodSource("releasesWithRecords")
    @Tag("full")
    void mongoTransactionsAreFencedAmongLeakedDocuments(Release release) throws Exception {
        ReleaseProcess old = install(release, "mongodb");
        ReleaseProcess current = connect(null);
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

    private void movePartitionsBothWays(ReleaseProcess old, String command) throws Exception {
        ReleaseProcess current = connect(null);
        old.ask("share");
        old.awaitPartitions(Fixture.PARTITIONS);

        current.ask(command);
        movePartitions(old, current);
        old.ask("share");
        movePartitions(current, old);
        old.ask("stop");

        for (int number = 0; number < Fixture.PARTITIONS; number++) {
            assertThat(new PartitionJournal(journal).epochs(number)).hasSizeGreaterThanOrEqualTo(3);
        }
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

    /** A standby polls ten times a second, so thirty polls outlast the short ttl. */
    private static void awaitShortTtl(ReleaseProcess standby) {
        for (int i = 0; i < 10; i++) {
            standby.awaitStandby();
        }
    }

    private ReleaseProcess install(Release release, String store) throws Exception {
        storage = Storages.create(store, directory);
        if (storage instanceof DatabaseStorage database) {
            database.execute(
                    requireNonNull(Fixture.read(release.commit(), store).get("schema")));
        }
        return connect(release);
    }

    private void migrate(Release release) throws Exception {
        if (release == Release.FORMAT_1) {
            requireNonNull(storage).migrate();
        }
    }

    /** Null stands for the current build. */
    private ReleaseProcess connect(@Nullable Release release) throws Exception {
        ReleaseProcess process = PROCESSES.get(String.valueOf(release));
        if (process == null) {
            process = release == null ? ReleaseProcess.current() : ReleaseProcess.of(release);
            PROCESSES.put(String.valueOf(release), process);
        }
        process.connect(requireNonNull(storage), journal);
        connected.add(process);
        return process;
    }
}
