package io.leasehold.spring.transaction;

import static io.leasehold.spring.transaction.OrderApplication.lead;
import static io.leasehold.spring.transaction.OrderApplication.runner;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.spring.LeaderOnly;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/** Transactions that fail only with the fence, and the remedies that the manual gives for them. */
@NullMarked
class PlainSpringDifferencesTest {
    static class Service {
        @Transactional(propagation = Propagation.NESTED)
        public void withSavepoint(Runnable work) {
            work.run();
        }

        @LeaderOnly
        @Transactional(readOnly = true)
        public Optional<List<Integer>> readOnly(Supplier<List<Integer>> query) {
            return Optional.of(query.get());
        }
    }

    private static void catchDuplicate(Runnable insert) {
        assertThatThrownBy(insert::run).isInstanceOf(DuplicateKeyException.class);
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void aCaughtFailureIsNamedWithoutQuotingItsRow(boolean secondPool, boolean withCheckpoint) throws SQLException {
        String url = Database.POSTGRESQL.create();
        lead(secondPool ? runner(() -> new DriverManagerDataSource(url), url) : runner(url), leader -> {
            assertThatThrownBy(() -> leader.inTransaction(() -> {
                        leader.insert(4711);
                        catchDuplicate(() -> leader.insert(4711));
                        if (withCheckpoint) {
                            leader.state().commit("last", "4711");
                        }
                    }))
                    .hasMessageContainingAll("an earlier statement failed", "on conflict do nothing", "savepoint")
                    .hasMessageNotContaining("4711")
                    .hasNoCause();

            assertThat(leader.orders()).isEmpty();
            assertThat(leader.storedState()).isEmpty();
        });
    }

    @Test
    void aDuplicateCanBeSkippedWithOnConflictOrASavepoint() throws SQLException {
        lead(runner(Database.POSTGRESQL.create()).withBean(Service.class), leader -> {
            Service service = leader.context().getBean(Service.class);

            leader.store(1, () -> leader.jdbc().update("insert into orders values (1) on conflict do nothing"));
            leader.store(2, () -> catchDuplicate(() -> service.withSavepoint(() -> leader.insert(2))));

            assertThat(leader.orders()).containsExactly(1, 2);
            assertThat(leader.storedState()).isEqualTo(Map.of("last", "2"));
        });
    }

    @ParameterizedTest
    @CsvSource({"file", "jdbc"})
    void aCaughtFailureCommitsAtOnceIfTheDriverSetsSavepoints(String store, @TempDir Path directory)
            throws SQLException {
        var application = runner(Database.POSTGRESQL.create() + "&autosave=always")
                .withPropertyValues("lease.store=" + store, "lease.file.path=" + directory);
        lead(application, leader -> {
            leader.store(5, () -> catchDuplicate(() -> leader.insert(5)));

            assertThat(leader.orders()).containsExactly(5);
            assertThat(leader.storedState()).isEqualTo(Map.of("last", "5"));
        });
    }

    @Test
    void aQueryNeedsAReadOnlyTransactionOrAWritablePool() throws SQLException {
        String url = Database.POSTGRESQL.create();
        SwitchablePool pool = new SwitchablePool(url);
        lead(runner(() -> pool, url).withBean(Service.class), leader -> {
            leader.store(1, () -> {});
            pool.readOnly = true;

            assertThatThrownBy(() -> leader.inTransaction(leader::orders))
                    .hasMessageContainingAll("@Transactional(readOnly = true)", "writable connection to the primary");

            assertThat(leader.context().getBean(Service.class).readOnly(leader::orders))
                    .contains(List.of(1));
            pool.readOnly = false;
            leader.inTransaction(() -> assertThat(leader.orders()).containsExactly(1));
        });
    }

    @ParameterizedTest
    @EnumSource(names = {"MYSQL", "MARIADB"})
    void aTableLockFailsTheFenceButRowLocksDoNot(Database database) throws SQLException {
        String url = database.create();
        // Without a pool, the table lock ends with the transaction's connection.
        lead(runner(() -> new DriverManagerDataSource(url), url), leader -> {
            assertThatThrownBy(() -> leader.inTransaction(() -> {
                        leader.jdbc().execute("lock tables orders write");
                        leader.insert(1);
                    }))
                    .hasMessageContaining("code 1100");

            leader.inTransaction(() -> {
                leader.jdbc().execute("select number from orders for update");
                leader.insert(2);
            });

            assertThat(leader.orders()).containsExactly(2);
        });
    }

    /** Marks its connections as read-only on request, as a pool with that setting does. */
    private static final class SwitchablePool extends DriverManagerDataSource {
        volatile boolean readOnly;

        SwitchablePool(String url) {
            super(url);
        }

        @Override
        public Connection getConnection() throws SQLException {
            Connection connection = super.getConnection();
            connection.setReadOnly(readOnly);
            return connection;
        }
    }
}
