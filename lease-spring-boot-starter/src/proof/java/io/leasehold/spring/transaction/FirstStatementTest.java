package io.leasehold.spring.transaction;

import static io.leasehold.spring.transaction.OrderApplication.lead;
import static io.leasehold.spring.transaction.OrderApplication.runner;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.awaitility.Awaitility.await;

import io.leasehold.internal.Workers;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.jta.JtaTransactionManager;

/** The statements that precede the application's first one take no snapshot, and leave other databases unchanged. */
@NullMarked
class FirstStatementTest {
    enum Manager {
        JDBC,
        JPA,
        JTA
    }

    @ParameterizedTest
    @CsvSource({
        "MYSQL, JDBC, application",
        "MYSQL, JPA, application",
        "MYSQL, JTA, application",
        "MYSQL, JDBC, ofLease",
        "MYSQL, JPA, ofLease",
        "MYSQL, JTA, ofLease",
        "MARIADB, JDBC, ofLease"
    })
    void aFencedTransactionSeesRowsCommittedBeforeItsLock(Database server, Manager manager, String poolOfLease)
            throws Exception {
        String url = server.create();
        lead(application(manager, url, url).withPropertyValues("lease.jdbc.data-source=" + poolOfLease), leader -> {
            assertOneBooking(leader, leader.state()::fence);
            assertThat(leader.health()).isEqualTo("fenced");
        });
    }

    @ParameterizedTest
    @CsvSource({"MYSQL, JDBC", "MYSQL, JPA", "MYSQL, JTA", "MARIADB, JDBC", "POSTGRESQL, JDBC"})
    void aTransactionOnASecondDatabaseSeesRowsCommittedBeforeItsLock(Database ofLease, Manager manager)
            throws Exception {
        lead(
                application(manager, Database.MYSQL.create(), ofLease.create()),
                leader -> assertOneBooking(leader, () -> {}));
    }

    @Test
    void aUserWhoMayNotUpdateTheStateCommitsWithoutAFenceOrAnEarlySnapshot() throws Exception {
        String url = Database.MYSQL.create();
        String user = "user_" + UUID.randomUUID().toString().substring(0, 8);
        JdbcTemplate admin = new JdbcTemplate(new DriverManagerDataSource(url));
        admin.execute("create user " + user);
        admin.execute("grant create, select, insert, delete on * to " + user);

        lead(application(Manager.JDBC, url.replace("root", user), url), leader -> {
            assertOneBooking(leader, () -> assertThatIllegalStateException().isThrownBy(leader.state()::fence));
            assertThat(leader.health()).startsWith("not fenced");
        });
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void aServerThatRefusesPrepareStaysFencedWithAWarning(CapturedOutput log) throws Exception {
        String url = Database.MYSQL.create();
        JdbcTemplate admin = new JdbcTemplate(new DriverManagerDataSource(url));
        admin.execute("set global max_prepared_stmt_count = 0");
        try {
            lead(
                    application(Manager.JDBC, url, url).withPropertyValues("lease.jdbc.abort-stale-transactions=false"),
                    OrderApplication::assertFenced);
        } finally {
            admin.execute("set global max_prepared_stmt_count = default");
        }

        assertThat(log).containsOnlyOnce("PREPARE has failed");
    }

    @ParameterizedTest
    @CsvSource({"MYSQL", "MARIADB", "POSTGRESQL"})
    void aSecondMysqlDatabaseGetsNoTagOrTimeoutOrFailingStatement(Database ofLease) throws Exception {
        String url = Database.MYSQL.create();
        lead(runner(() -> new DriverManagerDataSource(url), ofLease.create()), leader -> {
            assertThat(leader.health()).startsWith("not fenced");
            // The startup check comes before the first term, which identifies the lease's table.
            leader.jdbc().execute("truncate performance_schema.events_statements_summary_by_digest");

            leader.store(1, () -> {});

            List<String> statements = leader.jdbc()
                    .query(
                            "select lower(query_sample_text) from performance_schema.events_statements_summary_by_digest where schema_name = database()",
                            (row, number) -> row.getString(1));
            assertThat(statements)
                    .anyMatch(sql -> sql.startsWith("insert into orders"))
                    .noneMatch(sql -> sql.contains("get_lock") || sql.contains("@lease_") || sql.contains("update"));
            assertThat(leader.storedState()).containsEntry("last", "1");
        });
    }

    @ParameterizedTest
    @CsvSource({"MYSQL", "POSTGRESQL"})
    void aSecondPostgresDatabaseGetsNoTagOrTimeout(Database ofLease) throws Exception {
        lead(application(Manager.JDBC, Database.POSTGRESQL.create(), ofLease.create()), leader -> {
            leader.jdbc().execute("""
                    create table seen (tags int, timeout text);
                    create function note() returns trigger language plpgsql as $$ begin
                      insert into seen select count(*), current_setting('idle_in_transaction_session_timeout')
                      from pg_locks where locktype = 'advisory' and pid = pg_backend_pid();
                      return null;
                    end $$;
                    create constraint trigger at_commit after insert on orders initially deferred
                    for each row execute function note()""");

            leader.store(1, () -> {});

            assertThat(leader.jdbc().queryForMap("select * from seen"))
                    .containsEntry("tags", 0)
                    .containsEntry("timeout", "0");
        });
    }

    /** The manual describes this limit and its remedy. */
    @ParameterizedTest
    @CsvSource({"true, 0", "false, 1"})
    void onPostgresTheTagTakesTheSnapshotBeforeATableLock(boolean tagging, int visible) throws Exception {
        String url = Database.POSTGRESQL.create() + "&options=-c%20default_transaction_isolation=repeatable%5C%20read";
        lead(
                application(Manager.JDBC, url, url)
                        .withPropertyValues("lease.jdbc.abort-stale-transactions=" + tagging),
                leader -> leader.inTransaction(() -> {
                    CompletableFuture.runAsync(() -> leader.insert(1), Workers.SHARED)
                            .join();
                    leader.jdbc().execute("lock table orders");
                    assertThat(leader.orders()).hasSize(visible);
                }));
    }

    private static ApplicationContextRunner application(Manager manager, String url, String leaseUrl) {
        return switch (manager) {
            case JDBC -> runner(() -> new DriverManagerDataSource(url), leaseUrl);
            case JPA -> application(Manager.JDBC, url, leaseUrl).withUserConfiguration(JpaCallbacksTest.Jpa.class);
            case JTA ->
                runner(() -> Jta.xaPool(url), leaseUrl).withBean(JtaTransactionManager.class, Jta::transactionManager);
        };
    }

    /** Two transactions begin. Each then locks a show, and books its only seat if that is free. */
    private static void assertOneBooking(OrderApplication leader, Runnable first) {
        leader.jdbc().execute("create table shows (id int primary key) select 1 as id");
        AtomicInteger begun = new AtomicInteger();
        Runnable book = () -> leader.inTransaction(() -> {
            first.run();
            int number = begun.incrementAndGet();
            await().until(() -> begun.get() == 2);
            leader.jdbc().execute("select id from shows for update");
            if (leader.orders().isEmpty()) {
                leader.insert(number);
            }
        });

        CompletableFuture<Void> other = CompletableFuture.runAsync(book, Workers.SHARED);
        book.run();
        other.join();

        assertThat(leader.orders()).hasSize(1);
    }
}
