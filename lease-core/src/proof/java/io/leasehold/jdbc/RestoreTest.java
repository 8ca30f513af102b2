package io.leasehold.jdbc;

import static io.leasehold.SteppedLeases.RENEW;
import static io.leasehold.SteppedLeases.TTL;
import static io.leasehold.jdbc.TestDatabase.MARIADB;
import static io.leasehold.jdbc.TestDatabase.POSTGRESQL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.LeaderLease;
import io.leasehold.Programs;
import io.leasehold.SteppedLeases;
import io.leasehold.internal.sql.Dialects;
import io.leasehold.state.ConditionalStateStore.Storage;
import io.leasehold.state.StateFenceException;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The databases' own tools restore a backup in stages. Two instances keep running, and act between the stages. */
@Tag("servers")
@Tag("full")
class RestoreTest {
    private static final Map<String, String> SAVED = Map.of("orders", "10");

    @RegisterExtension
    final SteppedLeases leases = new SteppedLeases();

    @TempDir
    Path directory;

    private final String table = "lease_" + UUID.randomUUID().toString().substring(0, 8);
    private final String states = table + "_state";
    private final List<LeaderLease> instances = new ArrayList<>();
    private final List<LeaseStore> opened = new ArrayList<>();

    @AfterEach
    void close() {
        opened.forEach(LeaseStore::close);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void noTermBeginsUntilPgRestoreHasAddedTheKeys(boolean anInstanceStarts) throws Exception {
        start(POSTGRESQL);
        postgres("pg_dump", "-Fc", "-t", table + "*", "-f", "dump");
        goOn();

        postgres("pg_restore", "--clean", "--section=pre-data", "dump");
        leases.pass(TTL.multipliedBy(2));
        if (anInstanceStarts) {
            try (Connection connection = POSTGRESQL.pool().getConnection()) {
                Dialects.ofServer(connection).upgradeStateTable(connection, states);
            }
            try (LeaderLease late = instance(POSTGRESQL)) {
                assertThat(late.isHeld()).isFalse();
            }
        }
        postgres("pg_restore", "--section=data", "dump");
        leases.pass(TTL.multipliedBy(2));
        boolean ledEarly = isLed();
        postgres("pg_restore", "--section=post-data", "dump");

        assertThat(ledEarly)
                .as("while the application's tables may still be empty")
                .isFalse();
        assertResumesWith(SAVED);
        assertThat(postgres("pg_dump", "-s", "-t", states)).doesNotContain("CREATE UNIQUE INDEX");
    }

    @Test
    void aPlainDumpOfPostgresKeepsItsCheckpoint() throws Exception {
        start(POSTGRESQL);
        String dump = postgres("pg_dump", "--clean", "-t", table + "*").replaceAll("(?m)^\\\\(un)?restrict .*", "");
        goOn();

        for (String stage : dump.split("(?m)^(?=DROP TABLE|CREATE TABLE|COPY|ALTER TABLE ONLY)", -1)) {
            Files.writeString(directory.resolve("stage"), stage);
            postgres("psql", "-X", "-v", "ON_ERROR_STOP=1", "-f", "stage");
            if (stage.startsWith("CREATE TABLE public." + states) || stage.startsWith("COPY")) {
                leases.pass(RENEW);
            }
        }

        assertResumesWith(SAVED);
    }

    @Test
    void aTableThatInitializeSchemaCreatesDuringARestoreStaysEmpty() throws Exception {
        start(POSTGRESQL);
        postgres("pg_dump", "-Fc", "-t", states, "-f", "dump");
        goOn();

        recreateStates(POSTGRESQL);
        instances.add(instance(POSTGRESQL));
        leases.pass(TTL.multipliedBy(2));
        postgres("pg_restore", "--section=data", "dump");

        assertResumesWith(SAVED);
    }

    @Test
    void theTableOfAnotherServerIsNoRestore() {
        assertThat(new TableFacts("2", true, "replica").since(new TableFacts("1", true, "primary")))
                .isEqualTo(Storage.REPLACED);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void noTermBeginsUntilTheEndOfARestoreOfMariaDbIsConfirmed(boolean seesEmptyTable) throws Exception {
        start(MARIADB);
        String dump = maria("mariadb-dump", "--single-transaction", "--compact", "--add-drop-table", table, states);
        goOn();
        awaitNextSecond(MARIADB);

        for (String stage : dump.split("(?=INSERT INTO `" + states + ")", -1)) {
            Files.writeString(directory.resolve("stage"), stage);
            maria("mariadb", "--abort-source-on-error", "-e", "source stage");
            if (seesEmptyTable) {
                leases.pass(RENEW);
            }
        }
        leases.pass(TTL.multipliedBy(2));
        LeaderLease late = instance(MARIADB);
        instances.add(late);
        assertThat(isLed())
                .as("while the application's tables may still be the old ones")
                .isFalse();
        assertThatThrownBy(late::check).hasMessageContaining("When the restore has finished");

        MARIADB.execute("update " + table + " set state = ''");

        assertResumesWith(SAVED);
    }

    @Test
    void aBackupWithoutTheStateIsALossThatTheOperatorCanAccept() throws Exception {
        start(POSTGRESQL);
        recreateStates(POSTGRESQL);
        leases.pass(TTL.multipliedBy(2));
        assertThat(isLed()).isFalse();

        POSTGRESQL.execute("update " + table + " set state = ''");

        assertResumesWith(Map.of());
    }

    @ParameterizedTest
    @EnumSource(names = {"POSTGRESQL", "MARIADB", "MYSQL_8"})
    void aStateIsWrittenAgainOnlyIntoTheTableThatHadIt(TestDatabase database) throws Exception {
        database.execute(database.statements(table, states));
        StateStore member = stores(database).state("orders-0");
        StateStore partition = member.partition(1).orElseThrow();
        List<StateSession> sessions = List.of(member.open(1, "a", "lease"), partition.open(1, "a", "lease"));
        awaitNextSecond(database);
        for (String emptying : List.of("delete from ", "truncate table ")) {
            database.execute(emptying + states);
            sessions.forEach(session -> session.write(SAVED));
            assertThat(partition.snapshot()).isEqualTo(SAVED);
        }

        recreateStates(database);

        for (StateSession session : sessions) {
            assertThatThrownBy(session::verify).isInstanceOf(StateFenceException.class);
            assertThatThrownBy(() -> session.write(SAVED)).isInstanceOf(StateFenceException.class);
        }
    }

    /** These servers record the creation of a table in whole seconds. */
    private static void awaitNextSecond(TestDatabase database) throws Exception {
        if (database != POSTGRESQL) {
            database.execute("do sleep(1.1)");
        }
    }

    private void recreateStates(TestDatabase database) throws Exception {
        database.execute("drop table " + states);
        database.execute(database.statements(table, states));
    }

    private void start(TestDatabase database) throws Exception {
        database.execute(database.statements(table, states));
        instances.add(instance(database));
        instances.add(instance(database));
        instances.get(0).state().commit("orders", "10");
        leases.pass(RENEW);
    }

    private void goOn() {
        instances.get(0).state().commit("orders", "70");
        leases.pass(RENEW);
    }

    private LeaderLease instance(TestDatabase database) {
        JdbcStores stores = stores(database);
        stores.state("orders").check();
        LeaseStore lease = stores.lease("orders");
        opened.add(lease);
        return leases.start(lease, stores.state("orders"));
    }

    private JdbcStores stores(TestDatabase database) {
        return new JdbcStores(
                database.pool(), new JdbcStores.Options(table, states, TestDatabase.PATIENT.timeout(), false));
    }

    private boolean isLed() {
        return instances.stream().anyMatch(LeaderLease::isHeld);
    }

    private void assertResumesWith(Map<String, String> entries) {
        leases.pass(RENEW);
        leases.passUntil(this::isLed);
        assertThat(instances.stream()
                        .filter(LeaderLease::isHeld)
                        .map(leader -> leader.state().entries()))
                .containsExactly(entries);
    }

    private String postgres(String tool, String... arguments) throws Exception {
        return run(tool + " -h localhost -U postgres -d postgres -p " + PostgresServer.port(), arguments);
    }

    private String maria(String tool, String... arguments) throws Exception {
        return run(tool + " --no-defaults -h 127.0.0.1 -u root -P " + MariaServer.port() + " leasehold", arguments);
    }

    private String run(String client, String... arguments) throws Exception {
        List<String> command = new ArrayList<>(List.of(("/usr/bin/" + client).split(" ", -1)));
        command.addAll(List.of(arguments));
        return Programs.run(directory, command);
    }
}
