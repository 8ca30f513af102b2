package io.leasehold.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStore;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Which connections can include the state in their transactions. */
@Tag("servers")
class TableIdentityTest {
    private final String schema = TestDatabase.newName().substring(0, 13).replace('-', '_');

    private static StateStore states(TestDatabase database, String table) {
        return new JdbcStores(
                        database.pool(), new JdbcStores.Options("lease", table, TestDatabase.PATIENT.timeout(), false))
                .state("orders");
    }

    private static StateSession newTerm(TestDatabase database) {
        return new JdbcStores(database.pool(), TestDatabase.PATIENT)
                .state(TestDatabase.newName())
                .open(1, "a", "lease");
    }

    @Test
    void aUserWhoMayNotReadTheCatalogLeadsAndIsFenced() throws Exception {
        TestDatabase server = TestDatabase.POSTGRESQL;
        server.execute("create user " + schema, "create database " + schema);
        String url = server.url().replaceFirst("/postgres$", "/" + schema);
        try (Connection admin = DriverManager.getConnection(url, server.user(), "");
                Statement statement = admin.createStatement()) {
            statement.execute(String.join(";", server.statements("lease", "lease_state")));
            statement.execute("grant all on lease_state to " + schema + "; revoke select on pg_class from public");
        }
        try (HikariDataSource pool = server.newPool(config -> {
                    config.setJdbcUrl(url);
                    config.setUsername(schema);
                    config.setAutoCommit(false);
                });
                Connection transaction = pool.getConnection()) {
            StateSession term =
                    new JdbcStores(pool, TestDatabase.PATIENT).state("orders").open(1, "a", "lease");

            assertThat(term.leadsElsewhere(transaction)).isFalse();
            assertThat(term.join(transaction, Duration.ofHours(1), null)).isNotNull();
        }
    }

    /** On PostgreSQL, a statement of MariaDB would abort the transaction. */
    @Test
    void aTransactionOnAnotherProductGetsNoStatement() throws Exception {
        StateSession term = newTerm(TestDatabase.MARIADB);
        try (Connection transaction = TestDatabase.POSTGRESQL.begin();
                Statement statement = transaction.createStatement()) {
            term.tag(transaction);
            assertThat(term.leadsElsewhere(transaction)).isTrue();
            term.restore(transaction);

            assertThat(statement.execute("select 1")).isTrue();
        }
    }

    @ParameterizedTest
    @MethodSource("io.leasehold.jdbc.TestDatabase#inThisRun")
    void onlyTheSameDatabaseIsRecognized(TestDatabase database) throws Exception {
        StateStore states = states(database, "lease_state");
        for (TestDatabase other : TestDatabase.inThisRun()) {
            try (Connection transaction = other.begin()) {
                assertThat(states.isReachedBy(transaction)).as("%s", other).isEqualTo(other == database);
            }
        }
    }

    @ParameterizedTest
    @MethodSource("io.leasehold.jdbc.TestDatabase#inThisRun")
    void aTableOfTheSameNameInAnotherSchemaIsAnotherTable(TestDatabase database) throws Exception {
        database.execute("create schema " + schema);
        database.execute(database.statements(schema + ".lease", schema + ".lease_state"));
        try (Connection transaction = database.begin();
                Statement statement = transaction.createStatement()) {
            assertThat(states(database, schema + ".lease_state").isReachedBy(transaction))
                    .isTrue();

            statement.execute((database == TestDatabase.POSTGRESQL ? "set search_path = " : "use ") + schema);

            assertThat(states(database, "lease_state").isReachedBy(transaction)).isFalse();
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"POSTGRESQL", "MARIADB", "MYSQL_8"})
    void aUserNeedsThePermissionToUpdateTheState(TestDatabase database) throws Exception {
        database.execute("create user " + schema, "grant select on lease_state to " + schema);
        try (Connection connection = DriverManager.getConnection(database.url(), schema, "")) {
            assertThat(states(database, "lease_state").isReachedBy(connection)).isFalse();
            assertThat(newTerm(database).leadsElsewhere(connection))
                    .as("a missing privilege fails the fence, and doesn't turn it off")
                    .isFalse();
            database.execute("grant update on lease_state to " + schema);

            assertThat(states(database, "lease_state").isReachedBy(connection)).isTrue();
        }
    }
}
