package io.leasehold.spring.autoconfigure.internal.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.leasehold.upgrade.Fixture;
import java.io.IOException;
import java.util.Map;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.datasource.init.ScriptException;

class TableMigrationsTest {
    private final String url = "jdbc:h2:mem:" + UUID.randomUUID();
    private final DataSource dataSource = new DriverManagerDataSource(url + ";DB_CLOSE_DELAY=-1;LOCK_TIMEOUT=60000");
    private final JdbcTemplate jdbc = new JdbcTemplate(dataSource);
    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withBean(DataSource.class, () -> dataSource)
            .withConfiguration(StarterAutoConfigurations.all())
            .withPropertyValues("lease.name=orders", "lease.store=jdbc", "lease.ttl=1h");

    private static void migrate(DataSource database) {
        new TableMigrations(database, new TableNames("lease", "lease_state")).migrateLeases();
    }

    @BeforeEach
    void loadFormat1() throws IOException {
        Map<String, String> fixture = Fixture.read(Fixture.FORMAT_1, "h2");
        jdbc.execute(fixture.get("schema") + fixture.get("rows"));
    }

    @Test
    void initializeSchemaMigratesTheTable() {
        runner.withPropertyValues("lease.jdbc.initialize-schema=always").run(context -> {
            LeaderLease lease = context.getBean(LeaderLease.class);
            await().until(lease::isHeld);

            assertThat(lease.requireEpoch()).isEqualTo(3);
            assertThat(lease.state().entries()).isEqualTo(Fixture.ENTRIES);
        });
    }

    @Test
    void initializeSchemaMigratesATableOfAnotherName() {
        jdbc.execute("alter table lease rename to leaders");

        runner.withPropertyValues("lease.jdbc.initialize-schema=always", "lease.jdbc.table=leaders")
                .run(context -> assertThat(context).hasNotFailed());

        assertThat(jdbc.queryForMap("select * from leaders")).containsKeys("STATE", "PROCESS", "TERMS");
    }

    @Test
    void otherwiseTheStartupErrorNamesTheScript() {
        runner.run(context -> assertThat(context)
                .getFailure()
                .cause()
                .hasMessageContainingAll("migrate-1-to-2-<database>.sql", "lease.jdbc.initialize-schema"));
    }

    @Test
    void anInterruptedMigrationIsCompleted() {
        jdbc.execute("alter table lease add column state varchar(40) default '' not null");

        migrate(dataSource);

        assertThat(jdbc.queryForMap("select * from lease")).containsKeys("STATE", "PROCESS", "TERMS");
    }

    @Test
    void theScriptDoesNotRunOnAMigratedTable() {
        migrate(dataSource);
        jdbc.execute("set query_statistics true");

        migrate(dataSource);

        assertThat(jdbc.queryForList("select sql_statement from information_schema.query_statistics", String.class))
                .filteredOn(sql -> String.valueOf(sql).contains("lease"))
                .containsExactly("select * from lease where 1 = 0");
    }

    @Test
    void anUnrelatedTableWithTheSameNameIsNotAltered() {
        jdbc.execute("drop table lease; create table lease as select 'Main Street' as name");

        migrate(dataSource);

        assertThat(jdbc.queryForMap("select * from lease")).containsOnlyKeys("NAME");
    }

    @Test
    void aFailedMigrationLeavesExclusiveMode() {
        jdbc.execute("alter table lease rename to original; create view lease as select * from original");
        try (SingleConnectionDataSource pooled = new SingleConnectionDataSource(url, true)) {
            assertThatThrownBy(() -> migrate(pooled))
                    .isInstanceOf(ScriptException.class)
                    .hasMessageContaining("alter table");

            assertThat(new JdbcTemplate(pooled)
                            .queryForObject(
                                    "select setting_value from information_schema.settings where setting_name = 'EXCLUSIVE'",
                                    Boolean.class))
                    .isFalse();
        }
    }
}
