package io.leasehold.sample.salesforce;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;

/** A table without the column for JSON, which holds a row, and into which an older release still inserts. */
@Tag("slow")
class ExistingTableTest extends SubscriberFixture {
    @BeforeEach
    void createTheOldTable() {
        execute("""
                create table salesforce_events (
                    number bigint generated always as identity primary key,
                    event_id varchar not null,
                    replay_id varchar not null,
                    schema_id varchar not null,
                    payload bytea not null)""");
        insertAsTheOldRelease("before");
    }

    @Test
    void theLeaderAddsTheColumn() {
        salesforce.publish(1);
        ConfigurableApplicationContext leader = start();
        awaitPosition(leader, 1);
        insertAsTheOldRelease("between");
        salesforce.publish(1);
        awaitPosition(leader, 2);

        assertThat(stored()).containsExactly("before", "event 1", "between", "event 2");
        assertThat(storedJson()).containsExactly(null, salesforce.json(1), null, salesforce.json(2));
    }

    @Test
    void aUserWhoCanOnlyInsertStoresNoJsonUntilTheOwnerAddsTheColumn(CapturedOutput output) {
        new ResourceDatabasePopulator(new ClassPathResource(leaseSchema()))
                .execute(new DriverManagerDataSource(url, "sa", ""));
        execute("create user writer password 'writer'");
        execute("grant select, insert, update, delete on lease, lease_state to writer");
        execute("grant insert on salesforce_events to writer");
        properties.putAll(Map.of(
                // H2 lets only an administrator change these settings.
                "spring.datasource.url", url.replace(";DB_CLOSE_DELAY=-1;MODE=PostgreSQL", ""),
                "spring.datasource.username", "writer",
                "spring.datasource.password", "writer",
                "spring.sql.init.mode", "never",
                "lease.jdbc.initialize-schema", "never"));
        salesforce.publish(1);
        ConfigurableApplicationContext leader = start();
        awaitPosition(leader, 1);

        String remedy = "alter table salesforce_events add column if not exists payload_json varchar";
        assertThat(output).contains("Events are stored without JSON", remedy);
        execute(remedy);
        salesforce.completeCalls();
        salesforce.publish(1);
        awaitPosition(leader, 2);

        assertThat(stored()).containsExactly("before", "event 1", "event 2");
        assertThat(storedJson()).containsExactly(null, null, salesforce.json(2));
    }

    @Test
    void aRefusedRowIsNotLogged(CapturedOutput output) {
        // The database's error for this cast quotes the value.
        execute("alter table salesforce_events add column payload_json varchar check (cast(payload_json as int) > 0)");
        salesforce.publish(1);
        start();

        await(() -> output.getAll().contains("refuses the event with the replay id " + FakeSalesforce.position(1)));
        assertThat(output).doesNotContain(FakeSalesforce.CONTENT);
    }

    String leaseSchema() {
        return "io/leasehold/jdbc/schema-h2.sql";
    }

    void insertAsTheOldRelease(String id) {
        jdbc.sql("insert into salesforce_events (event_id, replay_id, schema_id, payload) values (?, ?, ?, ?)")
                .params(id, "AA==", "schema 1", new byte[] {1})
                .update();
    }

    private void execute(String sql) {
        jdbc.sql(sql).update();
    }
}
