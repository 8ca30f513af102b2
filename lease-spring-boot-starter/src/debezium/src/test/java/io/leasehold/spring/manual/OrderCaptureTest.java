package io.leasehold.spring.manual;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.jdbc.PostgresServer;
import io.leasehold.spring.manual.RecipeProcesses.Term;
import io.zonky.test.db.postgres.embedded.EmbeddedPostgres;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;
import org.apache.commons.compress.compressors.xz.XZCompressorOutputStream;
import org.apache.kafka.connect.data.Struct;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;

/** The recipe for Debezium, in real JVMs. The captured table, its copy and the lease are in one PostgreSQL database. */
class OrderCaptureTest {
    private static final String SHORT_TTL = "--lease.ttl=5s";
    private static final String LONG_TTL = "--lease.ttl=1h";
    private static final String FAST_HEARTBEAT = "--debezium.heartbeat.interval.ms=100";
    private static final String ENGINE_THREADS = "debezium|orders-engine|pool-\\d+-thread";

    private EmbeddedPostgres server;
    private Connection writer;
    private RecipeProcesses run;

    @BeforeEach
    void startServer(@TempDir Path directory) throws Exception {
        server = PostgresServer.builder()
                .setPgBinaryResolver((_, _) -> installedPostgres())
                .setServerConfig("unix_socket_directories", "")
                .setServerConfig("wal_level", "logical")
                // Only a session that asks for it waits for the replica, which never comes.
                .setServerConfig("synchronous_commit", "local")
                .setServerConfig("synchronous_standby_names", "absent")
                .setOutputRedirector(ProcessBuilder.Redirect.DISCARD)
                .start();
        writer = server.getPostgresDatabase().getConnection();
        execute(writer, "create table orders (number bigint primary key)");
        run = new RecipeProcesses(
                Program.class,
                server.getJdbcUrl("postgres", "postgres"),
                directory,
                (first, last) ->
                        execute(writer, "insert into orders select generate_series(" + first + ", " + last + ")"));
    }

    /** EmbeddedPostgres only accepts an archive, so this one has scripts that call the installed programs. */
    private static InputStream installedPostgres() throws IOException {
        String directory = requireNonNull(System.getProperty("leasehold.postgresql"), "Run .ci/test-debezium");
        var archive = new ByteArrayOutputStream();
        try (var tar = new TarArchiveOutputStream(new XZCompressorOutputStream(archive))) {
            for (String program : List.of("bin/initdb", "bin/pg_ctl", "bin/postgres")) {
                byte[] script = ("#!/bin/sh\nexec '" + directory + "/" + program + "' \"$@\"\n").getBytes(UTF_8);
                var entry = new TarArchiveEntry(program);
                entry.setSize(script.length);
                tar.putArchiveEntry(entry);
                tar.write(script);
                tar.closeArchiveEntry();
            }
        }
        return new ByteArrayInputStream(archive.toByteArray());
    }

    @AfterEach
    void stop() throws Exception {
        try (var stopped = server;
                var closed = writer) {
            run.close();
        }
    }

    @Test
    void eachRowIsStoredOnceThroughStepDownsKillsAndAFreeze() throws Exception {
        startAfterSnapshot(SHORT_TTL);
        start(SHORT_TTL);
        Term term = run.awaitWorkAfter(0);
        for (int round = 0; round < 2; round++) {
            run.stepDown(term.process());
            term = run.awaitWorkAfter(term.epoch());
            run.kill(term.process());
            start(SHORT_TTL);
            term = run.awaitWorkAfter(term.epoch());
        }

        setSenderTimeout("0");
        term = run.awaitWorkAfter(0);
        int frozenProcess = term.process();
        long frozen = term.epoch();
        run.signal("STOP", frozenProcess);
        run.await(() -> run.latestTerm().epoch() > frozen);
        // The frozen leader keeps the slot until the server's timeout. A slow machine may have ended its term before.
        run.await(() -> run.log(run.latestTerm().process()).contains("is active for PID")
                || run.count("select count(*) from numbers where epoch > " + frozen) > 0);
        setSenderTimeout("5s");
        Term successor = run.awaitWorkAfter(frozen);
        setSenderTimeout("0");
        run.signal("CONT", frozenProcess);
        run.await(() -> !run.hasThread(frozenProcess, ENGINE_THREADS)
                || run.latestTerm().epoch() > successor.epoch());

        long written = run.count("select pg_current_wal_lsn() - '0/0'");
        run.kill(successor.process());
        run.awaitWorkAfter(successor.epoch());

        assertEachRowIsStoredOnce();
        // PostgreSQL may remove the log of the stored rows.
        run.await(() -> slot("confirmed_flush_lsn") >= written);
    }

    @Test
    void aStepDownWhileTheEngineStartsLeavesNoTaskOnTheStandby() throws Exception {
        try (Connection open = transaction()) {
            // The creation of the slot waits for this transaction.
            execute(open, "select txid_current()");
            start(LONG_TTL);
            run.await(() -> run.count("select count(*) from pg_replication_slots") > 0);
            start(LONG_TTL);
            run.stepDown(0);
            run.await(() -> run.epochs(1).contains(2L));
            assertThat(run.hasThread(0, ENGINE_THREADS)).isTrue();
            run.send(1);
        }
        run.awaitLog(0, "All tasks have started");
        assertThat(run.log(0)).as("Debezium knows the internal setting").contains("Waiting max. for 3600000 ms");
        run.await(() -> !run.hasThread(0, ENGINE_THREADS));
        run.await(() -> !run.stored().isEmpty());
        run.awaitWorkAfter(1);

        assertEachRowIsStoredOnce();
    }

    @Test
    void anInterruptedSnapshotStartsAgainAndLosesNoRow() throws Exception {
        killDuringSnapshot();
        List<Long> firstAttempt = run.stored();
        long epoch = run.latestTerm().epoch();
        execute(writer, "delete from orders where number = 1");
        run.send(10);

        try (Connection open = transaction()) {
            execute(open, "insert into orders values (1000000)");
            start(SHORT_TTL, "--batch=10");
            // Rows keep coming while the second snapshot begins.
            run.await(() -> {
                run.send(1);
                return run.count("select count(*) from numbers where epoch > " + epoch) > 0;
            });
            open.commit();
        }
        run.send(1);

        run.assertNothingIsLost();
        List<Long> stored = run.stored();
        assertThat(stored).as("A transaction that was open during the snapshot").contains(1_000_000L);
        assertThat(firstAttempt).contains(1L, 2L);
        assertThat(stored.subList(firstAttempt.size(), stored.size()))
                .as("The rows of the first attempt are repeated, and the delete between the attempts isn't reported")
                .containsAll(firstAttempt.stream().filter(number -> number != 1).toList())
                .doesNotContain(1L, -1L);
    }

    /** A limit that the manual states: with an existing slot, Debezium's snapshot and its offset aren't one point in time. */
    @Test
    void aRepeatedSnapshotMissesACommitThatWaitsForASynchronousReplica() throws Exception {
        killDuringSnapshot();
        String waiting = " from pg_stat_activity where wait_event = 'SyncRep'";
        try (Connection replicated = server.getPostgresDatabase().getConnection()) {
            execute(replicated, "set synchronous_commit = on");
            var commit = new FutureTask<>(() -> execute(replicated, "insert into orders values (1000000)"));
            new Thread(commit).start();
            run.await(() -> run.count("select count(*)" + waiting) > 0);
            start(SHORT_TTL);
            run.await(() -> run.stored().contains(200L));
            run.send(1);
            run.await(() -> run.stored().contains(201L));
            execute(writer, "select pg_cancel_backend(pid)" + waiting);
            commit.get();
        }
        run.send(1);

        run.assertNothingIsLost();
        assertThat(run.count("select max(number) from orders")).isEqualTo(1_000_000);
        assertThat(run.stored()).doesNotContain(1_000_000L);
    }

    /**
     * Each failure makes the engine resume, and its batches have one change. The slot isn't told of the progress, as if each
     * leader had been killed directly after its commit. A position within a transaction would repeat the 5, and lose the 8.
     */
    @Test
    void failuresWithinOverlappingTransactionsAndWithinAChangeOfAKeyLoseAndRepeatNothing() throws Exception {
        startAfterSnapshot(LONG_TTL, "--batch=1", "--flush=manual", "--fail-once-at=3,4,6,8,9");
        run.send(2);
        try (Connection overlapping = transaction()) {
            execute(overlapping, "insert into orders values (5)");
            execute(writer, "insert into orders values (4)");
            execute(overlapping, "insert into orders values (6), (7)");
            overlapping.commit();
        }
        execute(writer, "update orders set number = 8 where number = 1");
        execute(writer, "insert into orders values (9)");

        run.await(() -> run.stored().contains(9L));
        assertThat(run.stored()).containsExactly(1L, 2L, 3L, 4L, 5L, 6L, 7L, -1L, 8L, 9L);
        assertThat(run.log(0)).contains("Failing at 6", "Failing at 8");
    }

    @Test
    void theSlotOfAQuietTableReleasesTheLogOfOtherTablesBeforeAndAfterAStepDown() throws Exception {
        startAfterSnapshot(LONG_TTL, FAST_HEARTBEAT);
        start(LONG_TTL, FAST_HEARTBEAT);
        run.awaitLog(1, "Started ");
        awaitReleaseOfOtherLog();

        run.stepDown(0);
        run.await(() -> run.epochs(1).contains(2L));
        awaitReleaseOfOtherLog();
        run.send(10);

        assertEachRowIsStoredOnce();
        assertThat(run.log(1)).doesNotContain("stream orderCapture failed");
    }

    /** The row's place in the log is before the position at which the next leader resumes. Its commit is after it. */
    @Test
    void aTransactionThatIsOpenDuringHeartbeatsAndAStepDownIsStoredOnce() throws Exception {
        startAfterSnapshot(LONG_TTL, FAST_HEARTBEAT);
        start(LONG_TTL, FAST_HEARTBEAT);
        run.send(1);
        try (Connection open = transaction()) {
            execute(open, "insert into orders values (1000000)");
            long written = endOfLog();
            run.await(() -> slot("confirmed_flush_lsn") > written);
            run.awaitLog(1, "Started ");
            run.stepDown(0);
            run.await(() -> run.epochs(1).contains(2L));
            open.commit();
        }
        run.send(1);

        run.assertNothingIsLost();
        assertThat(run.stored()).containsExactly(1L, 2L, 1_000_000L, 3L);
    }

    @Test
    void aPositionThatWasStoredWithoutTheHeartbeatQueryIsResumedAndAdvances() throws Exception {
        startAfterSnapshot(LONG_TTL, "--debezium.heartbeat.action.query=", "--debezium.message.prefix.exclude.list=");
        run.send(10);
        run.assertNothingIsLost();
        start(LONG_TTL, FAST_HEARTBEAT);
        run.awaitLog(1, "Started ");

        run.stepDown(0);
        run.await(() -> run.epochs(1).contains(2L));
        run.send(10);
        run.assertNothingIsLost();
        awaitReleaseOfOtherLog();
        run.send(10);

        assertEachRowIsStoredOnce();
    }

    @Test
    void theManualPrintsTheRecipeWithAllImports() throws IOException {
        String source = Files.readString(Path.of("src/test/java/io/leasehold/spring/manual/OrderCapture.java"));

        assertThat(Files.readString(Path.of("../../docs/streams.md")))
                .contains(source.substring(source.indexOf("import ")));
    }

    /** Writes to a table that isn't captured. The checkpoints give the slot points at which it can restart. */
    private void awaitReleaseOfOtherLog() throws SQLException {
        execute(writer, "create table if not exists other (text text)");
        execute(writer, "insert into other select repeat('x', 1000) from generate_series(1, 1000)");
        long written = endOfLog();
        run.await(() -> {
            execute(writer, "checkpoint");
            return slot("restart_lsn") >= written;
        });
    }

    private long endOfLog() {
        return run.count("select pg_current_wal_insert_lsn() - '0/0'");
    }

    private long slot(String column) {
        return run.count("select " + column + " - '0/0' from pg_replication_slots");
    }

    private void killDuringSnapshot() throws Exception {
        run.send(200);
        start(SHORT_TTL, "--batch=10", "--hang-at=105");
        run.awaitLog(0, "Hanging at 105");
        run.kill(0);
    }

    /** The snapshot has a single row, which commits together with the snapshot's end. */
    private void startAfterSnapshot(String... properties) throws Exception {
        run.send(1);
        start(properties);
        run.await(() -> !run.stored().isEmpty());
    }

    private void start(String... properties) throws IOException {
        run.start(Stream.concat(Stream.of("--port=" + server.getPort()), Stream.of(properties))
                .toArray(String[]::new));
    }

    private void assertEachRowIsStoredOnce() throws IOException {
        run.assertNothingIsLost();
        assertThat(run.stored()).containsExactlyElementsOf(run.sent());
        run.assertOnlyLeadersHaveStored();
    }

    private void setSenderTimeout(String timeout) throws SQLException {
        execute(writer, "alter system set wal_sender_timeout = '" + timeout + "'");
        execute(writer, "select pg_reload_conf()");
    }

    private Connection transaction() throws SQLException {
        Connection connection = server.getPostgresDatabase().getConnection();
        connection.setAutoCommit(false);
        return connection;
    }

    private static boolean execute(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            return statement.execute(sql);
        }
    }

    static class Program {
        public static void main(String[] arguments) throws IOException {
            RecipeProgram.run(arguments, Program.class, OrderCapture.class);
        }

        @Bean
        Properties orderDatabase(
                @Value("${port}") String port,
                @Value("${batch:7}") String batch,
                @Value("${flush:connector}") String flush,
                Environment environment) {
            var database = new Properties();
            database.put("database.hostname", "127.0.0.1");
            database.put("database.port", port);
            database.put("database.user", "postgres");
            database.put("database.dbname", "postgres");
            database.put("table.include.list", "public.orders");
            // Small batches end within the source's transactions.
            database.put("max.batch.size", batch);
            database.put("lsn.flush.mode", flush);
            database.put("slot.retry.delay.ms", "1000");
            database.put("slot.max.retries", "60");
            Binder.get(environment)
                    .bind("debezium", Bindable.mapOf(String.class, String.class))
                    .ifBound(database::putAll);
            return database;
        }

        /** Stores a deleted number with a minus sign. */
        @Bean
        RowChanges rows(RecipeProgram program) {
            return change -> {
                long number = ((Struct) change.key()).getInt64("number");
                program.store(((Struct) change.value()).getString("op").equals("d") ? -number : number);
            };
        }
    }
}
