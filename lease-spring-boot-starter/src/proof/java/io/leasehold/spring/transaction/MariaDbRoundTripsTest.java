package io.leasehold.spring.transaction;

import static io.leasehold.spring.transaction.OrderApplication.lead;
import static io.leasehold.spring.transaction.OrderApplication.runner;
import static io.leasehold.spring.transaction.RoundTripsTest.counted;
import static io.leasehold.spring.transaction.RoundTripsTest.roundTrips;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.state.StateFenceException;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** On MariaDB, compound statements save round trips, and do all that the separate statements do. */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
class MariaDbRoundTripsTest {
    private static final String SETTINGS = "select @@idle_write_transaction_timeout > 0";

    private static String url(String driver, String options) throws SQLException {
        return Database.MARIADB.create().replace("jdbc:mariadb:", "jdbc:" + driver + ":") + "&" + options;
    }

    @Test
    void aFencedTransactionTakesFourRoundTripsMoreThanAPlainOne() throws Exception {
        lead(counted(Database.MARIADB.create()), leader -> {
            TransactionTemplate plain = leader.context().getBean(TransactionTemplate.class);

            assertThat(roundTrips(0, number -> plain.executeWithoutResult(unused -> leader.insert(number))))
                    .as("without a fence")
                    .containsOnly(4);
            assertThat(roundTrips(10, number -> leader.store(number, () -> {})))
                    .as("with a checkpoint")
                    .containsOnly(8);
            assertThat(roundTrips(20, number -> leader.inTransaction(() -> leader.insert(number))))
                    .as("without a checkpoint")
                    .containsOnly(8);
            assertThat(leader.orders()).hasSize(30);
            assertThat(leader.storedState()).isEqualTo(Map.of("last", "19"));
        });
    }

    @ParameterizedTest
    @CsvSource({
        "mariadb, useServerPrepStmts=false",
        "mariadb, useServerPrepStmts=true",
        "mariadb, useAffectedRows=true&defaultFetchSize=1",
        "mariadb, sessionVariables=sql_mode=ORACLE",
        "mysql, useServerPrepStmts=false",
        "mysql, useServerPrepStmts=true&useCursorFetch=true&defaultFetchSize=1"
    })
    void eachDriverWritesFencesAndNoticesADeadlock(String driver, String options, CapturedOutput log) throws Exception {
        String url = url(driver, options);
        lead(runner(url), leader -> {
            leader.store(1, () -> {});
            leader.inTransaction(() -> leader.insert(2));
            // The transaction's first write then finds a newer state.
            leader.store(
                    3,
                    () -> CompletableFuture.runAsync(() -> leader.state().commit("other", "1"))
                            .join());
            assertThatThrownBy(() -> leader.store(4, () -> CaughtFailureTest.catchDeadlock(leader, url)))
                    .hasMessageContaining("as it does after a deadlock");

            assertThat(leader.orders()).containsExactly(1, 2, 3);
            assertThat(leader.storedState()).isEqualTo(Map.of("last", "3", "other", "1"));
            assertThat(log).doesNotContain("can't abort", "can't be watched", "is not fenced");
        });
    }

    /** Without the abort, only the fence can stop the transaction. */
    @ParameterizedTest
    @CsvSource({"mariadb, true", "mariadb, false", "mysql, true", "mysql, false"})
    void aReplacedLeaderCannotCommit(String driver, boolean withCheckpoint) throws Exception {
        lead(runner(url(driver, "")).withPropertyValues("lease.jdbc.abort-stale-transactions=false"), leader -> {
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
    void theTagAndTheIdleLimitEndWithTheTransaction() throws Exception {
        lead(runner(Database.MARIADB.create()), leader -> {
            List<String> seen = new CopyOnWriteArrayList<>();
            AbstractPlatformTransactionManager manager =
                    leader.context().getBean(AbstractPlatformTransactionManager.class);
            manager.addListener(new TransactionExecutionListener() {
                @Override
                public void beforeCommit(TransactionExecution transaction) {
                    seen.add("limited " + leader.jdbc().queryForObject(SETTINGS, Boolean.class));
                }
            });

            leader.store(
                    1,
                    () -> TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                        @Override
                        public void afterCommit() {
                            seen.add("limited " + leader.jdbc().queryForObject(SETTINGS, Boolean.class));
                            seen.add("tags " + leader.jdbc().queryForObject("select release_all_locks()", Long.class));
                        }
                    }));

            assertThat(seen).containsExactly("limited true", "limited false", "tags 0");
        });
    }

    @Test
    void aDatabaseWhoseNameDiffersOnlyInCaseIsAnotherOne() throws Exception {
        lead(runner(Database.MARIADB.create()), leader -> {
            String own = leader.jdbc().queryForObject("select database()", String.class);
            String other = "O" + String.valueOf(own).substring(1);
            leader.jdbc().execute("create database " + other);
            leader.jdbc().execute("create table " + other + ".orders like orders");

            leader.inTransaction(() -> {
                leader.jdbc().execute("use " + other);
                leader.insert(1);
            });

            assertThat(leader.health()).startsWith("partly fenced");
            assertThat(leader.jdbc().queryForList("select number from " + other + ".orders", Integer.class))
                    .containsExactly(1);
        });
    }
}
