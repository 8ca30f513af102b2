package io.leasehold.spring.transaction;

import static io.leasehold.spring.transaction.OrderApplication.lead;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import jakarta.transaction.Synchronization;
import java.sql.SQLException;
import org.hibernate.Session;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** Hibernate can return a connection to the pool while it still has the tag and the idle limit. */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
class ReleasedConnectionTest {
    private static final String WARNING = "JPA has released a connection";
    private static final String MODE =
            "spring.jpa.properties.hibernate.connection.handling_mode=DELAYED_ACQUISITION_AND_";

    @ParameterizedTest
    @CsvSource({
        "MARIADB, RELEASE_AFTER_TRANSACTION, 1",
        "MYSQL, RELEASE_AFTER_TRANSACTION, 1",
        "POSTGRESQL, RELEASE_AFTER_TRANSACTION, 0",
        "MARIADB, HOLD, 0"
    })
    void onlyAConnectionThatKeepsItsSettingsIsReported(
            Database server, String mode, int warnings, CapturedOutput output) throws SQLException {
        lead(DoomedJpaTest.jpa(server.create()).withPropertyValues(MODE + mode), leader -> {
            leader.store(1, () -> {});
            leader.store(2, () -> {});

            assertThat(leader.orders()).containsExactly(1, 2);
            assertThat(output.getAll().lines().filter(line -> line.contains(WARNING)))
                    .hasSize(warnings)
                    .allMatch(line -> line.contains(MODE + "HOLD"));
            if (server == Database.MARIADB) {
                // The pool gives a thread the connection that it used last.
                String leftovers = "select (release_all_locks() > 0) + (@@idle_write_transaction_timeout > 0)";
                assertThat(leader.jdbc().queryForObject(leftovers, Integer.class))
                        .isEqualTo(2 * warnings);
            }
        });
    }

    @Test
    void aBrokenConnectionIsNotReported(CapturedOutput output) throws SQLException {
        lead(DoomedJpaTest.jpa(Database.MARIADB.create()), leader -> {
            Runnable kill = () -> {
                assertThatThrownBy(() -> leader.jdbc().execute("kill connection_id()"))
                        .isNotNull();
                assertThatThrownBy(() -> leader.jdbc().execute("select 1")).isNotNull();
            };

            leader.store(1, () -> aroundCommit(leader, () -> {}, kill));
            assertThatThrownBy(() -> leader.store(2, () -> aroundCommit(leader, kill, () -> {})))
                    .isInstanceOf(RuntimeException.class);

            assertThat(leader.orders()).containsExactly(1);
            assertThat(output).doesNotContain(WARNING);
        });
    }

    /** Both callbacks run between the write of the state and the reset of the connection. */
    private static void aroundCommit(OrderApplication leader, Runnable before, Runnable after) {
        Session session = (Session) DoomedJpaTest.entities(leader).getDelegate();
        session.getTransaction().registerSynchronization(new Synchronization() {
            @Override
            public void beforeCompletion() {
                before.run();
            }

            @Override
            public void afterCompletion(int status) {
                after.run();
            }
        });
    }
}
