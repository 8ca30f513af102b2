package io.leasehold.spring.transaction;

import static io.leasehold.spring.transaction.OrderApplication.lead;
import static io.leasehold.spring.transaction.OrderApplication.runner;
import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.Statement;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** What {@code lease.jdbc.initialize-schema} does with other names, and with tables that exist. */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
class TableNamesTest {
    private static final String INDEXES = "select count(*) from pg_indexes where tablename = 'lease_state'";

    private static JdbcTemplate jdbc(String url) {
        return new JdbcTemplate(new DriverManagerDataSource(url));
    }

    @ParameterizedTest
    @EnumSource(names = {"POSTGRESQL", "MARIADB", "MYSQL"})
    void theTablesAreCreatedInAnotherSchemaBesideABusinessTable(Database server) throws Exception {
        String url = server.create();
        String schema = "ops_" + UUID.randomUUID().toString().substring(0, 8);
        jdbc(url).execute("create table lease (name varchar(40), rent int)");
        ApplicationContextRunner runner = runner(url);

        runner.run(context -> assertThat(context)
                .getFailure()
                .cause()
                .hasMessageContaining("lease.jdbc.table")
                .hasMessageContaining("If it lacks only the columns state, process and terms"));

        lead(
                runner.withPropertyValues(
                        "lease.jdbc.table=" + schema + ".lease", "lease.jdbc.state-table=" + schema + ".lease_state"),
                leader -> {
                    leader.store(1, () -> {});
                    assertThat(jdbc(url).queryForObject("select entries from " + schema + ".lease_state", String.class))
                            .contains("last");
                });
    }

    @Test
    void aBusinessTableWithTheNameOfTheStateTableIsNamedAndLeftAlone() throws Exception {
        String url = Database.POSTGRESQL.create();
        jdbc(url).execute("create table lease_state (name text, epoch int)");

        runner(url)
                .run(context ->
                        assertThat(context).getFailure().cause().hasMessageContaining("lease.jdbc.state-table"));

        assertThat(jdbc(url).queryForObject(INDEXES, Integer.class)).isZero();
    }

    @Test
    void theIndexIsAddedOnceAndALockedTableOnlyPostponesIt(CapturedOutput log) throws Exception {
        String url = Database.POSTGRESQL.create();
        ApplicationContextRunner runner = runner(url);
        Runnable start = () -> runner.run(context -> assertThat(context).hasNotFailed());
        start.run();
        jdbc(url).execute("alter table lease_state drop constraint lease_state_name_epoch_key");

        try (Connection writer = new DriverManagerDataSource(url).getConnection();
                Statement statement = writer.createStatement()) {
            writer.setAutoCommit(false);
            statement.execute("lock table lease_state in row exclusive mode");
            start.run();
        }
        assertThat(log).containsOnlyOnce("create unique index on lease_state (name, epoch). ");
        assertThat(jdbc(url).queryForObject(INDEXES, Integer.class)).isOne();

        start.run();
        start.run();
        assertThat(jdbc(url).queryForObject(INDEXES, Integer.class)).isEqualTo(2);
    }
}
