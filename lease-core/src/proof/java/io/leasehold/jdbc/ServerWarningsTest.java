package io.leasehold.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.leasehold.Requirements;
import io.leasehold.faults.Ports;
import io.leasehold.file.LogCapture;
import io.leasehold.internal.sql.Dialect;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStore;
import io.leasehold.state.StateStoreException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the startup check says about the database. */
@Tag("servers")
class ServerWarningsTest {
    private static final Path PGBOUNCER = Path.of("/usr/sbin/pgbouncer");
    private static final TestDatabase POSTGRES = TestDatabase.POSTGRESQL;

    @TempDir
    Path directory;

    private static HikariDataSource pool(String url) {
        return POSTGRES.newPool(config -> {
            config.setJdbcUrl(url);
            config.setInitializationFailTimeout(60_000);
        });
    }

    private static String warnings(String url) {
        try (HikariDataSource pool = pool(url);
                LogCapture log = new LogCapture(Dialect.class)) {
            Throwable missingTable = catchThrowable(new JdbcStores(pool, TestDatabase.PATIENT).state("orders")::check);
            return log.warnings() + " " + missingTable;
        }
    }

    @Test
    void anUntestedDatabaseIsNamedBeforeItsTablesAreChecked() {
        assertThat(warnings("jdbc:sqlite:" + directory.resolve("db"))).contains("not tested with the database SQLite");
    }

    @Test
    void aServerThatOnlySpeaksTheProtocolOfPostgresIsUntested() throws Exception {
        POSTGRES.execute(
                "create schema imitation",
                "create function imitation.version() returns text language sql as $$ select 'CockroachDB v25' $$");

        assertThat(warnings(POSTGRES.url() + "?currentSchema=imitation,public,pg_catalog"))
                .contains("not tested with the database CockroachDB");
        assertThat(warnings(POSTGRES.url())).doesNotContain("not tested", "pooler");
    }

    @Test
    void pgBouncerIsRecognizedAndWorksWithTheAdvisedSetting() throws Exception {
        int port = Ports.reserve();
        String url = "jdbc:postgresql://127.0.0.1:" + port + "/postgres";
        Process pgBouncer = startPgBouncer(port);
        try (HikariDataSource pool = pool(url + "?prepareThreshold=0");
                Connection frozen = pool.getConnection()) {
            assertThat(warnings(url)).contains("pooler", "prepareThreshold=0");
            assertThat(warnings(pool.getJdbcUrl())).doesNotContain("pooler");

            StateStore states = new JdbcStores(pool, TestDatabase.PATIENT).state(TestDatabase.newName());
            StateSession leader = states.open(1, "a", "id");
            leader.write(Map.of("last", "1"));
            frozen.setAutoCommit(false);
            leader.tag(frozen);
            assertThat(states.open(2, "b", "id").entries()).containsEntry("last", "1");
            await().untilAsserted(
                            () -> assertThatThrownBy(() -> leader.tag(frozen)).isInstanceOf(StateStoreException.class));
        } finally {
            pgBouncer.destroyForcibly().waitFor();
        }
    }

    private Process startPgBouncer(int port) throws IOException {
        Requirements.require(Files.isExecutable(PGBOUNCER), "PgBouncer (pgbouncer) is not installed");
        assertThat(POSTGRES.pool().isRunning()).as("the tables are there").isTrue();
        String settings = """
                [databases]
                postgres = host=127.0.0.1 port=%d user=postgres
                [pgbouncer]
                listen_addr = 127.0.0.1
                listen_port = %d
                unix_socket_dir =
                auth_type = any
                pool_mode = transaction
                ignore_startup_parameters = extra_float_digits
                """.formatted(PostgresServer.port(), port);
        String user = System.getProperty("user.name").equals("root") ? "user = nobody" : "";
        Path file = Files.writeString(directory.resolve("pgbouncer.ini"), settings + user);
        return MariaServer.begin(directory, List.of(PGBOUNCER.toString(), file.toString()));
    }
}
