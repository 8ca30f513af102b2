package io.leasehold.spring.pubsub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.Requirements;
import io.leasehold.faults.FaultProxy;
import io.leasehold.faults.Signals;
import io.leasehold.spring.support.JavaProcess;
import io.leasehold.spring.support.PubSubEmulator;
import io.leasehold.spring.transaction.Database;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/**
 * Two processes store a backlog from Google's emulator, which dead-letters a message after five attempts. One order in a hundred is
 * bad. Each fault begins while the first process is inserting a batch.
 */
@NullMarked
@Tag("full")
@Timeout(value = 6, unit = TimeUnit.MINUTES)
@EnabledIf(value = "io.leasehold.Requirements#hasPubSubEmulator", disabledReason = Requirements.NO_EMULATOR)
@ParameterizedClass(name = "splitOn: {0}")
@ValueSource(booleans = {false, true})
class BatchFaultsTest {
    private static final int BACKLOG = 1000;
    private static final int BLOCKED_ORDER = 250;

    /** Without a key, so that it shows duplicates. The blocked order waits for the test's lock. */
    private static final String TABLE = """
            create table orders (
                number bigint, text text not null, instance text default current_setting('shop.instance'),
                batch bigint default txid_current(), check (number <> %d or pg_advisory_xact_lock_shared(1) is not null))
            """.formatted(BLOCKED_ORDER);

    private final String database = Database.POSTGRESQL.create();
    private final SingleConnectionDataSource connection = new SingleConnectionDataSource(database, true);
    private final JdbcTemplate jdbc = new JdbcTemplate(connection);
    private final int databasePort =
            URI.create(database.substring("jdbc:".length())).getPort();
    private final FaultProxy firstsNetwork = new FaultProxy(databasePort);
    private final PubSubEmulator emulator = new PubSubEmulator();
    private final List<Process> processes = new ArrayList<>();
    private final boolean splits;
    private final Path directory;

    BatchFaultsTest(boolean splits, @TempDir Path directory) throws Exception {
        this.splits = splits;
        this.directory = directory;
        jdbc.execute(TABLE);
        jdbc.execute("select pg_advisory_lock(1)");
        emulator.createWithDeadLetters("orders", 5);
    }

    @AfterEach
    void close() throws IOException {
        processes.forEach(process -> process.destroyForcibly().onExit().join());
        emulator.close();
        firstsNetwork.close();
        connection.destroy();
        System.out.println(log("first") + log("second"));
    }

    @Test
    void badMessagesCostTheOthersNothing() throws IOException {
        startBoth("jdbc");
        unblock();

        assertBacklogIsStored("first");
        assertThat(stored()).doesNotHaveDuplicates();
        assertThat(log("first")).contains(splits ? "in smaller batches" : "each one alone");
        assertThat(log("second")).doesNotContain("leads with epoch 2");
    }

    @Test
    void aHandOverFinishesTheRunningBatch() throws IOException {
        startBoth("jdbc").destroy();
        awaitLog("first", "the stop is waiting for");
        unblock();

        assertBacklogIsStored("first");
        awaitLog("second", "leads with epoch 2");
    }

    @Test
    void theBatchOfAKilledLeaderComesAgain() throws IOException {
        startBoth("jdbc").destroyForcibly().onExit().join();
        unblock();

        assertBacklogIsStored("second");
    }

    @Test
    void aFrozenLeaderCannotCommitItsBatch() throws IOException {
        Process first = startBoth("jdbc");
        Signals.send("STOP", first.pid());
        unblock();
        awaitLog("second", "leads with epoch 2");
        Signals.send("CONT", first.pid());

        assertBacklogIsStored("second");
    }

    /** With a file lease, only the back-off can move the lease. */
    @ParameterizedTest
    @ValueSource(strings = {"jdbc", "file"})
    void aLeaderWithoutItsDatabaseLeavesTheBacklogToTheStandby(String store) throws IOException {
        startBoth(store);
        firstsNetwork.down();
        unblock();

        assertBacklogIsStored("second");
    }

    private void assertBacklogIsStored(String storesBlockedOrder) {
        List<Integer> good = numbers().filter(number -> !isBad(number)).toList();
        List<String> bad = numbers()
                .filter(BatchFaultsTest::isBad)
                .map(number -> OrderShop.message(number, true))
                .toList();
        Set<String> dead = new HashSet<>();
        awaitThat(() -> {
            dead.addAll(emulator.pull("orders-dead"));
            assertThat(dead).isSubsetOf(bad);
            return dead.containsAll(bad) && Set.copyOf(stored()).containsAll(good);
        });

        assertThat(jdbc.queryForList(
                        "select instance from orders where number = ? order by batch", String.class, BLOCKED_ORDER))
                .startsWith(storesBlockedOrder);
        assertThat(jdbc.queryForList("select instance from orders order by batch", String.class))
                .isSorted();
        assertThat(jdbc.queryForList("select batch from orders group by batch having count(*) > 1"))
                .isNotEmpty();
        System.out.println("Duplicates: " + (stored().size() - good.size()));
    }

    private static Stream<Integer> numbers() {
        return IntStream.range(0, BACKLOG).boxed();
    }

    /** None is in the batch of the blocked order, which could otherwise never commit. */
    private static boolean isBad(int number) {
        return number >= BACKLOG / 2 && number % 50 == 0;
    }

    private List<Integer> stored() {
        return jdbc.query("select number from orders", (row, index) -> row.getInt(1));
    }

    /** Returns the leader, once it waits for the lock. */
    private Process startBoth(String store) throws IOException {
        Process first = start("first", store, database.replace(":" + databasePort, ":" + firstsNetwork.port()));
        awaitLog("first", "leads with epoch 1");
        start("second", store, database);
        awaitLog("second", "on standby");
        publish(numbers().limit(BACKLOG / 2));
        awaitThat(() -> !jdbc.queryForList(
                        "select pid from pg_stat_activity where pg_backend_pid() = any(pg_blocking_pids(pid))")
                .isEmpty());
        publish(numbers().skip(BACKLOG / 2));
        return first;
    }

    private void publish(Stream<Integer> numbers) {
        emulator.publish(
                "orders",
                numbers.map(number -> OrderShop.message(number, isBad(number))).toList());
    }

    private void unblock() {
        jdbc.execute("select pg_advisory_unlock(1)");
    }

    private Process start(String name, String store, String url) throws IOException {
        Process process = JavaProcess.start(
                OrderShop.class,
                directory.resolve(name),
                "127.0.0.1:" + emulator.port(),
                url,
                Boolean.toString(splits),
                "--lease.store=" + store,
                "--lease.file.path=" + directory.resolve("lease"),
                "--lease.ttl=12s",
                "--lease.renew-interval=1s",
                "--lease.drain-timeout=3s",
                "--spring.datasource.hikari.connection-timeout=1000",
                "--spring.datasource.hikari.connection-init-sql=set shop.instance = '" + name + "'",
                "--spring.cloud.gcp.pubsub.subscriber.max-duration-per-ack-extension=10");
        processes.add(process);
        return process;
    }

    private String log(String name) throws IOException {
        Path file = directory.resolve(name);
        return Files.exists(file) ? Files.readString(file, StandardCharsets.ISO_8859_1) : "";
    }

    private void awaitLog(String name, String text) {
        awaitThat(() -> log(name).contains(text));
    }

    private static void awaitThat(Callable<Boolean> condition) {
        await().atMost(Duration.ofMinutes(3))
                .pollInterval(Duration.ofMillis(200))
                .until(condition);
    }
}
