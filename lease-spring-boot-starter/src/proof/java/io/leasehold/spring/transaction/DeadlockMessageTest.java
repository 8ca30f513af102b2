package io.leasehold.spring.transaction;

import static io.leasehold.spring.transaction.OrderApplication.lead;
import static io.leasehold.spring.transaction.OrderApplication.runner;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.UUID;
import java.util.concurrent.FutureTask;
import javax.sql.DataSource;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The advice for an old snapshot doesn't help against a deadlock. */
@NullMarked
class DeadlockMessageTest {

    @ParameterizedTest
    @EnumSource(names = {"POSTGRESQL", "H2"})
    void aDeadlockAtReadCommittedDoesNotAdviseThatLevel(Database server) throws SQLException {
        boolean isH2 = server == Database.H2;
        String url = isH2 ? "jdbc:h2:mem:" + UUID.randomUUID() + ";LOCK_TIMEOUT=60000" : server.create();
        String waiters = isH2
                ? "select 1 from information_schema.sessions where blocker_id is not null"
                : "select 1 from pg_stat_activity where wait_event_type = 'Lock' and datname = current_database()";
        lead(runner(url), leader -> {
            leader.store(1, () -> {});
            try (Connection other = leader.context().getBean(DataSource.class).getConnection();
                    Statement statement = other.createStatement()) {
                other.setAutoCommit(false);
                if (!isH2) {
                    // Makes the leader's transaction the victim. H2 chooses the younger one.
                    statement.execute("set local deadlock_timeout = '1min'");
                }
                statement.execute("select * from lease_state for update");
                var blocked = new FutureTask<>(() -> statement.execute("delete from orders where number = 1"));

                assertThatThrownBy(() -> leader.store(2, () -> {
                            leader.jdbc().execute("delete from orders where number = 1");
                            new Thread(blocked).start();
                            await().until(() ->
                                    !leader.jdbc().queryForList(waiters).isEmpty());
                        }))
                        .hasMessageContainingAll("could not be locked or written", "eadlock")
                        .hasMessageNotContaining("read committed");

                blocked.get();
                other.rollback();
            }
            leader.store(3, () -> {});
            assertThat(leader.orders()).containsExactly(1, 3);
        });
    }
}
