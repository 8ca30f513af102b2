package io.leasehold.jdbc;

import static io.leasehold.jdbc.TestDatabase.POSTGRESQL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.state.StateSession;
import io.leasehold.state.StateStore;
import io.leasehold.state.StateStoreException;
import io.zonky.test.db.postgres.embedded.EmbeddedPostgres;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.ds.PGSimpleDataSource;

/** A restore drops the state table and creates it again. At no point does a transaction pass for a tenant's. */
@Tag("servers")
class ReplacedTableTest {
    private static final String DATABASES = "io.leasehold.jdbc.TestDatabase#inThisRun";

    private final String name = TestDatabase.newName().substring(0, 13).replace('-', '_');

    private static StateStore states(DataSource source, String table) {
        return new JdbcStores(source, new JdbcStores.Options("lease", table, TestDatabase.PATIENT.timeout(), false))
                .state("orders");
    }

    private void create(TestDatabase database) throws SQLException {
        database.execute(database.statements(name + "_lease", name));
    }

    private StateSession termWithoutTable(TestDatabase database) throws SQLException {
        create(database);
        StateSession term = states(database.pool(), name).open(1, "a", "lease");
        database.execute("drop table " + name);
        return term;
    }

    private static void execute(Connection connection, String... statements) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(String.join(";", statements));
        }
    }

    private static PGSimpleDataSource postgres(String url) {
        PGSimpleDataSource source = new PGSimpleDataSource();
        source.setUrl(url);
        source.setUser("postgres");
        return source;
    }

    private static Connection afterFirstQuery(Connection connection, Executable action) {
        return intercept(Connection.class, connection, new AtomicBoolean(), action);
    }

    private static <T> T intercept(Class<T> type, T target, AtomicBoolean done, Executable action) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    try {
                        Object result = method.invoke(target, arguments);
                        if (method.getName().equals("executeQuery") && !done.getAndSet(true)) {
                            action.execute();
                        }
                        return result instanceof PreparedStatement statement
                                ? intercept(PreparedStatement.class, statement, done, action)
                                : result;
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                }));
    }

    private static void assertUnknown(StateSession term, Connection transaction) {
        assertThatThrownBy(() -> term.isReachedBy(transaction))
                .isInstanceOf(StateStoreException.class)
                .hasMessageContaining("as in a restore");
    }

    @ParameterizedTest
    @MethodSource(DATABASES)
    void aTableThatAppearsDuringTheCheckIsNoProof(TestDatabase database) throws Exception {
        StateSession term = termWithoutTable(database);
        try (Connection transaction = database.begin()) {
            assertThat(term.leadsElsewhere(afterFirstQuery(transaction, () -> create(database))))
                    .isFalse();
        }
    }

    @ParameterizedTest
    @MethodSource(DATABASES)
    void aTableThatAnotherTransactionFindsFirstIsNoProof(TestDatabase database) throws Exception {
        StateSession term = termWithoutTable(database);
        try (Connection transaction = database.begin();
                Connection concurrent = database.begin()) {
            Connection overtaken = afterFirstQuery(transaction, () -> {
                create(database);
                assertThat(term.leadsElsewhere(concurrent)).isFalse();
            });

            assertThat(term.leadsElsewhere(overtaken)).isFalse();
        }
    }

    @ParameterizedTest
    @CsvSource({"'', true", "'', false", "public., true", "public., false"})
    void aSnapshotThatHidesTheNewTableIsNoProof(String schema, boolean showsOldTable) throws Exception {
        create(POSTGRESQL);
        StateSession term = states(POSTGRESQL.pool(), schema + name).open(1, "a", "lease");
        try (Connection transaction = POSTGRESQL.begin();
                Connection concurrent = POSTGRESQL.begin()) {
            transaction.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
            if (showsOldTable) {
                execute(transaction, "select 1");
            }
            POSTGRESQL.execute("drop table " + name);
            execute(transaction, "select 1");
            create(POSTGRESQL);
            assertThat(term.leadsElsewhere(concurrent)).isFalse();

            assertThat(term.leadsElsewhere(transaction)).isFalse();
            assertUnknown(term, transaction);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"%s", "public, \"%s\"", "public,%S"})
    void aSchemaThatAppearsDuringTheCheckIsNoProof(String searchPath) throws Throwable {
        Executable restore = () -> {
            POSTGRESQL.execute("create schema " + name);
            POSTGRESQL.execute(POSTGRESQL.statements("lease", name + "." + name));
        };
        restore.execute();
        PGSimpleDataSource source = postgres(POSTGRESQL.url());
        source.setCurrentSchema(searchPath.formatted(name));
        StateSession term = states(source, name).open(1, "a", "lease");
        POSTGRESQL.execute("drop schema " + name + " cascade");
        try (Connection connection = source.getConnection()) {
            assertThat(term.leadsElsewhere(afterFirstQuery(connection, restore)))
                    .isFalse();
        }
    }

    @Test
    void aQuotedNameWithCommasIsOneSchema() throws Exception {
        create(POSTGRESQL);
        StateSession term = states(POSTGRESQL.pool(), name).open(1, "a", "lease");
        try (Connection tenant = postgres(POSTGRESQL.url()).getConnection()) {
            execute(tenant, "set search_path to 't1, public, ext'");

            assertThat(term.leadsElsewhere(tenant)).isTrue();
            assertThat(term.isReachedBy(tenant)).isFalse();
        }
    }

    @Test
    void aTenantThatMayNotUseTheSchemaDoesNotLookInIt() throws Exception {
        POSTGRESQL.execute("create schema " + name, "create role " + name);
        POSTGRESQL.execute(POSTGRESQL.statements("lease", name + "." + name));
        PGSimpleDataSource source = postgres(POSTGRESQL.url());
        source.setCurrentSchema(name);
        StateSession term = states(source, name).open(1, "a", "lease");
        try (Connection tenant = source.getConnection()) {
            execute(tenant, "set role " + name);

            assertThat(term.leadsElsewhere(tenant)).isTrue();
            assertThat(term.isReachedBy(tenant)).isFalse();
        }
    }

    /** An answer would be kept for the transaction, and with JTA for the life of the process. */
    @ParameterizedTest
    @MethodSource(DATABASES)
    void anotherPoolGetsNoAnswerWhileTheTableIsMissing(TestDatabase database) throws Exception {
        StateSession term = termWithoutTable(database);
        try (Connection transaction = database.begin()) {
            assertUnknown(term, transaction);
            assertThatThrownBy(() -> states(database.pool(), name).isReachedBy(transaction))
                    .as("before the first term")
                    .hasMessageContaining("as in a restore");
        }
    }

    @ParameterizedTest
    @MethodSource(DATABASES)
    void anotherPoolReachesATableThatAppearsDuringTheCheck(TestDatabase database) throws Exception {
        StateSession term = termWithoutTable(database);
        try (Connection connection = database.pool().getConnection()) {
            assertThat(term.isReachedBy(afterFirstQuery(connection, () -> create(database))))
                    .isTrue();
        }
    }

    @Test
    void aRestartOfTheServerNeitherFailsATenantNorHidesARestore(@TempDir Path directory) throws Exception {
        PGSimpleDataSource source;
        StateSession withTenant;
        StateSession restored;
        try (EmbeddedPostgres server = start(directory);
                Connection connection = server.getPostgresDatabase().getConnection()) {
            execute(connection, POSTGRESQL.statements("lease", "lease_state"));
            execute(connection, POSTGRESQL.statements("lease", name));
            source = postgres(PostgresServer.url(server.getPort()));
            withTenant = states(source, "lease_state").open(1, "a", "lease");
            restored = states(source, name).open(1, "a", "lease");
        }
        try (EmbeddedPostgres server = start(directory);
                Connection connection = server.getPostgresDatabase().getConnection();
                Connection unrelated = POSTGRESQL.begin()) {
            source.setPortNumbers(new int[] {server.getPort()});
            execute(connection, "drop table " + name);
            assertUnknown(restored, connection);
            assertThat(restored.isReachedBy(unrelated))
                    .as("the same schema on another server")
                    .isFalse();

            execute(connection, "create schema tenant", "set search_path = tenant");
            assertThat(withTenant.isReachedBy(connection)).isFalse();
            assertThat(withTenant.leadsElsewhere(connection)).isTrue();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aShardWithTheSameNamesWorksWhileTheLeasesServerIsDown(boolean usedBefore, @TempDir Path directory)
            throws Exception {
        try (Connection shard = POSTGRESQL.begin()) {
            StateSession term;
            try (EmbeddedPostgres server = start(directory);
                    Connection connection = server.getPostgresDatabase().getConnection()) {
                assertThat(connection.getCatalog()).isEqualTo(shard.getCatalog());
                execute(connection, POSTGRESQL.statements("lease", name));
                term = states(postgres(PostgresServer.url(server.getPort())), name)
                        .open(1, "a", "lease");
                if (usedBefore) {
                    assertThat(term.isReachedBy(shard)).isFalse();
                }
            }
            assertThat(term.isReachedBy(shard)).isFalse();
        }
    }

    private static EmbeddedPostgres start(Path directory) throws IOException {
        return PostgresServer.builder()
                .setDataDirectory(directory.resolve("data"))
                .setCleanDataDirectory(false)
                .start();
    }
}
