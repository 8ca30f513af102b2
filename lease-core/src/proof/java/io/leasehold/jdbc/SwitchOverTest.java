package io.leasehold.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.leasehold.store.LeaseRecords;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.WriteOutcome;
import java.io.Closeable;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A pool whose connections no longer lead to the primary. */
@Tag("servers")
class SwitchOverTest {
    private static final int POOL = 10;

    @ParameterizedTest
    @EnumSource(names = {"POSTGRESQL", "MARIADB", "MYSQL_8"})
    void aWriteOnAReadOnlyConnectionIsRetriedAtOnceOnANewOne(TestDatabase database) throws Exception {
        assertThat(database.pool().isRunning()).as("the tables are there").isTrue();
        try (HikariDataSource pool = database.newPool(config -> config.setMaximumPoolSize(POOL));
                LeaseStore store = new JdbcStores(pool, TestDatabase.PATIENT).lease(TestDatabase.newName())) {
            makeReadOnly(pool, readOnly(database), POOL);

            assertThat(store.replace(store.read(), LeaseRecords.claim("a", 1))).isEqualTo(WriteOutcome.CONFIRMED);
        }
    }

    private static void makeReadOnly(DataSource pool, String sql, int connections) throws SQLException {
        try (Connection connection = pool.getConnection();
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
            if (connections > 1) {
                makeReadOnly(pool, sql, connections - 1);
            }
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"POSTGRESQL", "MARIADB", "MYSQL_8"})
    void theCheckFailsOnADatabaseThatStaysReadOnly(TestDatabase database) {
        assertThat(database.pool().isRunning()).as("the tables are there").isTrue();
        try (HikariDataSource pool = database.newPool(config -> config.setConnectionInitSql(readOnly(database)));
                LeaseStore store = new JdbcStores(pool, TestDatabase.PATIENT).lease(TestDatabase.newName())) {
            assertThatThrownBy(store::check).hasMessageContaining("The database rejects writes");
        }
    }

    @Test
    void theExchangedConnectionReceivesNotifications() throws Exception {
        TestDatabase database = TestDatabase.POSTGRESQL;
        BlockingQueue<Runnable> timers = new LinkedBlockingQueue<>();
        AtomicInteger notified = new AtomicInteger();
        Notifications notifications = new Notifications();
        HikariDataSource pool = database.newPool(config -> {});
        SessionExecutor sessions = new SessionExecutor(pool, TestDatabase.PATIENT, notifications, timers::add);
        Callable<String> backend = () -> sessions.call(session -> session.value("select pg_backend_pid()"));
        sessions.leaseOpened();
        try (Closeable unused = notifications.watch("exchanged", notified::incrementAndGet)) {
            String first = backend.call();
            await().until(() -> notified.get() > 0);
            await().until(() -> {
                Optional.ofNullable(timers.poll()).ifPresent(Runnable::run);
                return !backend.call().equals(first);
            });
            await().until(() -> pool.getHikariPoolMXBean().getActiveConnections() == 1);
            int before = notified.get();

            database.execute("notify leasehold, 'exchanged'");

            await().until(() -> notified.get() > before);
        } finally {
            sessions.leaseClosed();
            pool.close();
        }
    }

    private static String readOnly(TestDatabase database) {
        return database == TestDatabase.POSTGRESQL
                ? "set default_transaction_read_only = on"
                : "set session transaction read only";
    }
}
