package io.leasehold.spring.transaction;

import static io.leasehold.spring.transaction.OrderApplication.lead;
import static io.leasehold.spring.transaction.OrderApplication.runner;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.LeaderLease;
import io.leasehold.spring.internal.job.JobCluster;
import io.leasehold.spring.support.ManualScheduler;
import io.leasehold.state.StateFenceException;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.assertj.core.api.ThrowingConsumer;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.support.TransactionTemplate;

/** On PostgreSQL, the check of a transaction's connection shares a round trip with the fence, and proves as much as alone. */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
class RoundTripsTest {
    private static final String WARNING = "is not fenced, so its work can be done twice";

    static ApplicationContextRunner counted(String url) {
        return runner(url).withBean(DataSource.class, () -> RoundTrips.pool(url));
    }

    private static void withOptions(String options, ThrowingConsumer<OrderApplication> test) throws SQLException {
        lead(counted(Database.POSTGRESQL.create() + "&" + options), test);
    }

    /** The driver prepares a statement on the server from its fifth use on. */
    static List<Integer> roundTrips(int first, IntConsumer transaction) {
        return IntStream.range(first, first + 10)
                .mapToObj(number -> RoundTrips.of(() -> transaction.accept(number)))
                .toList();
    }

    /** Returns a role that has no privilege on the lease's tables, and finds only its own orders. */
    private static String newTenant(OrderApplication leader) {
        String tenant = "tenant_" + UUID.randomUUID().toString().substring(0, 8);
        leader.jdbc().execute("create role " + tenant);
        leader.jdbc().execute("create schema authorization " + tenant + " create table orders (number int)");
        return tenant;
    }

    private static void storeAs(String tenant, int number, OrderApplication leader) {
        leader.inTransaction(() -> {
            leader.jdbc().execute("set local role " + tenant + "; set local search_path = " + tenant);
            leader.insert(number);
            leader.state().commit("last", Integer.toString(number));
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"prepareThreshold=5", "prepareThreshold=0", "defaultRowFetchSize=1"})
    void aFencedTransactionTakesOneRoundTripMoreThanAHandWrittenOne(String options) throws Exception {
        withOptions(options, leader -> {
            leader.jdbc().execute("create table checkpoint as select 1 as epoch, 0 as last");
            TransactionTemplate transactions = leader.context().getBean(TransactionTemplate.class);
            IntConsumer byHand = number -> transactions.executeWithoutResult(unused -> {
                leader.insert(number);
                leader.jdbc().update("update checkpoint set last = ? where epoch = ?", number, 1);
            });

            assertThat(roundTrips(0, byHand)).as("by hand").containsOnly(3);
            assertThat(roundTrips(10, number -> leader.store(number, () -> {})))
                    .as("with a checkpoint")
                    .containsOnly(4);
            assertThat(roundTrips(20, number -> leader.inTransaction(() -> leader.insert(number))))
                    .as("without a checkpoint")
                    .containsOnly(4);
            assertThat(leader.orders()).hasSize(30);
            assertThat(leader.storedState()).isEqualTo(Map.of("last", "19"));
        });
    }

    @Test
    void aRunWithCatchUpTakesNoFurtherRoundTrip() throws Exception {
        String url = Database.POSTGRESQL.create();
        new JdbcTemplate(new DriverManagerDataSource(url)).execute("create table runs (time varchar(40))");
        try (JobCluster cluster = new JobCluster()) {
            AnnotationConfigApplicationContext context = cluster.prepare(JobRetriesOnServersTest.Nightly.class);
            ManualScheduler scheduler = new ManualScheduler(JobCluster.at("01 01:00"));
            context.registerBean(DataSource.class, () -> RoundTrips.pool(url));
            context.registerBean("taskScheduler", ManualScheduler.class, () -> scheduler);
            context.refresh();
            JobCluster.Instance leader = new JobCluster.Instance(context, scheduler).awaitLeading();

            assertThat(roundTrips(10, day -> leader.runUntil(day + " 03:00")).subList(1, 10))
                    .containsOnly(4);
            assertThat(leader.job().failures()).isZero();
        }
    }

    @Test
    void aCommitSendsTheStateOnlyOnce() throws Exception {
        withOptions("", leader -> {
            leader.state().commit("large", "x".repeat(1_000_000));

            assertThat(RoundTrips.bytesSent(() -> leader.store(1, () -> {}))).isBetween(1_000_000L, 1_100_000L);
            assertThat(RoundTrips.bytesSent(() -> leader.state().commit("last", "2")))
                    .isBetween(1_000_000L, 1_100_000L);
        });
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "autosave=never",
                "autosave=always",
                "autosave=always&cleanupSavepoints=true",
                "autosave=conservative",
                "preferQueryMode=simple"
            })
    void aFailedCheckLeavesTheTransactionIntact(String options, CapturedOutput log) throws Exception {
        withOptions(options, leader -> {
            String tenant = newTenant(leader);
            // By then, the server has cached the plan of the check.
            IntStream.range(10, 30).forEach(number -> leader.store(number, () -> {}));

            storeAs(tenant, 2, leader);

            assertThat(leader.jdbc().queryForList("select number from " + tenant + ".orders", Integer.class))
                    .containsExactly(2);
            assertThat(leader.storedState()).isEqualTo(Map.of("last", "2"));
            assertThat(log).containsOnlyOnce(WARNING);
            assertThat(leader.context().getBean(LeaderLease.class).status().stateFailure())
                    .isNull();
        });
    }

    /** Each failed check is an error in the server's log. */
    @Test
    void afterAFailedCheckTheConnectionsAreCheckedSeparately() throws Exception {
        withOptions("", leader -> {
            storeAs(newTenant(leader), 1, leader);

            assertThat(roundTrips(10, number -> leader.store(number, () -> {}))).containsOnly(5);
        });
    }

    /** A restart of the server changes the identity, too. */
    @Test
    void aTableWithANewIdentityStaysFencedAndFast(CapturedOutput log) throws Exception {
        withOptions("", leader -> {
            leader.jdbc()
                    .execute("alter table lease_state rename to old; create table lease_state (like old including all);"
                            + " insert into lease_state select * from old; drop table old");

            leader.store(1, () -> {});

            assertThat(leader.storedState()).isEqualTo(Map.of("last", "1"));
            assertThat(roundTrips(10, number -> leader.store(number, () -> {}))).containsOnly(4);
            assertThat(log).doesNotContain(WARNING);
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"autosave=never", "autosave=always"})
    void aMissingPrivilegeFailsTheTransaction(String options) throws Exception {
        withOptions(options, leader -> {
            String tenant = newTenant(leader);

            assertThatThrownBy(() -> leader.store(1, () -> leader.jdbc().execute("set local role " + tenant)))
                    .hasStackTraceContaining("permission denied for table lease_state");

            assertThat(leader.orders()).isEmpty();
            assertThat(leader.storedState()).isEmpty();
        });
    }

    @Test
    void aTransactionThatTheApplicationHasAbortedCommitsNoCheckpoint() throws Exception {
        withOptions("", leader -> {
            Runnable caught =
                    () -> assertThatThrownBy(() -> leader.insert(1)).isInstanceOf(DuplicateKeyException.class);

            assertThatThrownBy(() -> leader.store(1, caught)).hasMessageContaining("an earlier statement failed");

            assertThat(leader.storedState()).isEmpty();
            assertThat(roundTrips(10, number -> leader.store(number, () -> {}))).containsOnly(4);
        });
    }

    /** A write within a savepoint would use a second transaction id. */
    @Test
    void theCheckpointIsWrittenByTheTransactionItself() throws Exception {
        withOptions("", leader -> {
            leader.store(1, () -> {});

            assertThat(leader.jdbc()
                            .queryForObject("select o.xmin = s.xmin from orders o, lease_state s", Boolean.class))
                    .isTrue();
        });
    }

    /** Without the abort, only the fence can stop the transaction. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aReplacedLeaderCannotCommit(boolean withCheckpoint) throws Exception {
        String url = Database.POSTGRESQL.create();
        lead(counted(url).withPropertyValues("lease.jdbc.abort-stale-transactions=false"), leader -> {
            assertThatThrownBy(() -> leader.inTransaction(() -> {
                        leader.insert(1);
                        if (withCheckpoint) {
                            leader.state().commit("last", "1");
                        }
                        leader.takeOver();
                    }))
                    .isInstanceOf(StateFenceException.class);

            assertThat(leader.orders()).isEmpty();
        });
    }

    @Test
    void theNameOfTheDatabaseMayContainAnyCharacter() throws Exception {
        String server = Database.POSTGRESQL.url();
        String suffix = UUID.randomUUID().toString().substring(0, 8);
        new JdbcTemplate(new DriverManagerDataSource(server)).execute("create database \"\\'?;" + suffix + "\"");

        lead(counted(server.replace("/postgres?", "/%5C%27%3F%3B" + suffix + "?")), leader -> {
            assertThat(roundTrips(0, number -> leader.store(number, () -> {}))).containsOnly(4);
        });
    }
}
