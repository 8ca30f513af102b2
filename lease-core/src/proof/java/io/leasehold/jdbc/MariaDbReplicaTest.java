package io.leasehold.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.leasehold.internal.sql.CombinedCheck;
import io.leasehold.internal.sql.PendingWatch;
import io.leasehold.state.StateSession;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The server logs the statements within a compound statement, and a replica has to be able to run them. */
@NullMarked
@Tag("servers")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class MariaDbReplicaTest {
    private static final JdbcStores.Options OPTIONS =
            new JdbcStores.Options("lease", "lease_state", TestDatabase.PATIENT.timeout(), false);

    private int primary;
    private int replica;

    private static HikariDataSource pool(int port, String options) {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(MariaServer.url(port) + "?user=root&" + options);
        pool.setMaximumPoolSize(3);
        return pool;
    }

    private static void execute(int port, String sql) throws SQLException {
        try (HikariDataSource pool = pool(port, "allowMultiQueries=true");
                Connection connection = pool.getConnection();
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    @BeforeAll
    void replicate() throws Exception {
        primary = MariaServer.start("--server-id=1", "--log-bin=changes").ownPort();
        replica = MariaServer.start("--server-id=2").ownPort();
        execute(
                replica,
                "change master to master_host = '127.0.0.1', master_port = " + primary
                        + ", master_user = 'root'; start slave");
        execute(primary, Files.readString(Path.of("src/main/resources/io/leasehold/jdbc/schema-mariadb.sql")));
    }

    @ParameterizedTest
    @CsvSource({"MIXED, false", "MIXED, true", "STATEMENT, false", "STATEMENT, true", "ROW, false"})
    void aReplicaReceivesTheCheckpointOfATransaction(String format, boolean preparesOnServer) throws Exception {
        String name = TestDatabase.newName();
        Map<String, String> checkpoint = Map.of("last", "it's \"1\" */");
        String options = "sessionVariables=binlog_format=" + format + "&useServerPrepStmts=" + preparesOnServer;
        try (HikariDataSource own = pool(primary, options);
                HikariDataSource copy = pool(replica, "");
                Connection transaction = own.getConnection()) {
            StateSession session = new JdbcStores(own, OPTIONS).state(name).open(1, "a", "lease");
            transaction.setAutoCommit(false);
            assertThat(PendingWatch.during(() -> transaction, () -> session.tag(transaction)))
                    .isNotNull();
            StateSession.Joined joined = Objects.requireNonNull(((CombinedCheck) session)
                    .withCheck(
                            transaction, () -> session.join(transaction, Duration.ofHours(1), before -> checkpoint)));
            transaction.commit();
            assertThat(joined.ended(true)).isTrue();

            JdbcStores replicated = new JdbcStores(copy, OPTIONS);
            await().ignoreExceptions()
                    .until(() -> !errorOf(copy).isEmpty()
                            || replicated.state(name).snapshot().equals(checkpoint));
            assertThat(errorOf(copy)).isEmpty();
        }
    }

    private static String errorOf(HikariDataSource replica) throws SQLException {
        try (Connection connection = replica.getConnection();
                Statement statement = connection.createStatement();
                ResultSet status = statement.executeQuery("show slave status")) {
            return status.next() ? status.getString("Last_SQL_Error") : "It doesn't replicate";
        }
    }
}
