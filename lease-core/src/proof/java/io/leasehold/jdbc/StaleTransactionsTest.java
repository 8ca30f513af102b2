package io.leasehold.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.leasehold.file.LogCapture;
import io.leasehold.state.StateSession;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Transactions that a replaced leader has left open. */
@Tag("servers")
class StaleTransactionsTest {
    private final String name = TestDatabase.newName();
    private final String table = name.substring(0, 13).replace('-', '_');

    private static StateSession open(DataSource pool, String lease, long epoch) {
        return new JdbcStores(pool, TestDatabase.PATIENT).state(lease).open(epoch, "holder-" + epoch, "id");
    }

    private int insert(Connection transaction, int number) throws SQLException {
        try (Statement statement = transaction.createStatement()) {
            statement.setQueryTimeout(30);
            return statement.executeUpdate("insert into " + table + " values (" + number + ")");
        }
    }

    /** A pool of a user who is no administrator. */
    private HikariDataSource ordinaryUser(TestDatabase database) throws SQLException {
        database.execute(
                "create table " + table + " (number int primary key)",
                "create user " + table,
                "grant select, insert, update on lease_state to " + table,
                "grant insert on " + table + " to " + table);
        return database.newPool(config -> {
            config.setUsername(table);
            config.setAutoCommit(false);
        });
    }

    @ParameterizedTest
    @MethodSource("io.leasehold.jdbc.TestDatabase#serversInThisRun")
    void aTakeoverAbortsThemAndNoOtherTransaction(TestDatabase database) throws Exception {
        try (HikariDataSource pool = ordinaryUser(database);
                Connection frozen = pool.getConnection();
                Connection ofOtherLease = pool.getConnection();
                Connection reused = pool.getConnection()) {
            StateSession leader = open(pool, name, 1);
            leader.tag(reused);
            StateSession.Joined joined = leader.join(reused, Duration.ofHours(1), null);
            reused.commit();
            assertThat(joined.ended(true)).isTrue();
            insert(reused, 3);
            open(pool, name + "-other", 1).tag(ofOtherLease);
            insert(ofOtherLease, 2);
            leader.tag(frozen);
            insert(frozen, 1);

            open(pool, name, 2);

            assertThat(insert(reused, 1)).isOne();
            assertThatThrownBy(frozen::commit).isInstanceOf(SQLException.class);
            reused.commit();
            ofOtherLease.commit();
        }
    }

    @Test
    void aSuccessorThatMayNotAbortThemLeadsAndWarns() throws Exception {
        TestDatabase database = TestDatabase.POSTGRESQL;
        try (HikariDataSource pool = ordinaryUser(database);
                Connection frozen = database.begin();
                LogCapture log = new LogCapture(TermTag.class)) {
            open(pool, name, 1).tag(frozen);

            assertThat(open(pool, name, 2).version().epoch()).isEqualTo(2);
            assertThat(log.warnings()).singleElement().asString().contains("can't abort", "one database user");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "user, '', true, extended",
        "user, '', true, simple",
        "other, role, true, extended",
        "other, user, true, extended",
        "other, '', false, extended"
    })
    void eitherTheUserOrItsRoleMayAbortThemAndTheConnectionKeepsItsRole(
            String frozenUser, String grantee, boolean aborts, String queryMode) throws Exception {
        TestDatabase database = TestDatabase.POSTGRESQL;
        String user = table + "user";
        String role = table + "role";
        database.execute(
                "create role " + role,
                "create user " + table + "other in role " + role,
                "create user " + user + (grantee.equals("user") ? "" : " noinherit") + " in role " + role,
                "alter role " + user + " set role " + role,
                "create table " + table + " (number int primary key)",
                "grant select, insert, update on lease_state, " + table + " to " + role);
        if (!grantee.isEmpty()) {
            database.execute("grant pg_signal_backend to " + table + grantee);
        }
        try (HikariDataSource pool = database.newPool(config -> {
                    config.setUsername(user);
                    config.setAutoCommit(false);
                    config.setMaximumPoolSize(1);
                    config.addDataSourceProperty("preferQueryMode", queryMode);
                });
                HikariDataSource ofWork = database.newPool(config -> {
                    config.setUsername(table + frozenUser);
                    config.setAutoCommit(false);
                });
                Connection frozen = ofWork.getConnection();
                Connection healthy = ofWork.getConnection();
                LogCapture log = new LogCapture(TermTag.class)) {
            open(pool, name, 1).tag(frozen);
            insert(frozen, 1);
            open(pool, name + "-other", 1).tag(healthy);

            open(pool, name, 2);

            assertThat(log.warnings()).hasSize(aborts ? 0 : 1);
            if (aborts) {
                assertThat(insert(healthy, 1)).isOne();
                assertThatThrownBy(frozen::commit).isInstanceOf(SQLException.class);
            }
            healthy.commit();
            try (Session reused = new Session(pool.getConnection(), TestDatabase.PATIENT, null)) {
                assertThat(reused.value("select current_user")).isEqualTo(role);
            }
        }
    }

    /** Each server is reached through the other one's driver. */
    @ParameterizedTest
    @CsvSource({"MARIADB,jdbc:mysql,idle_write_transaction_timeout", "MYSQL_8,jdbc:mariadb,wait_timeout"})
    void theServersOwnTimeoutIsSetOnlyFromTheFenceToTheCommit(TestDatabase database, String driver, String timeout)
            throws Exception {
        String url = database.pool().getJdbcUrl().replaceFirst("jdbc:[a-z]+", driver);
        try (HikariDataSource pool = database.newPool(config -> config.setJdbcUrl(url));
                Session session = new Session(pool.getConnection(), TestDatabase.PATIENT, null)) {
            StateSession leader = open(pool, name, 1);
            session.execute("set " + timeout + " = 777");
            session.connection().setAutoCommit(false);

            leader.tag(session.connection());
            assertThat(session.value("select @@" + timeout)).isEqualTo("777");
            StateSession.Joined joined = leader.join(session.connection(), Duration.ofSeconds(500), null);
            assertThat(session.value("select @@" + timeout)).isEqualTo("500");
            session.connection().commit();
            assertThat(joined.ended(true)).isTrue();
            assertThat(session.value("select @@" + timeout)).isEqualTo("777");
        }
    }
}
