package io.leasehold.sample.salesforce;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.jdbc.PostgresServer;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

@NullMarked
@Tag("full")
class ExistingTableOnPostgresTest extends ExistingTableTest {
    @Override
    String newDatabase() {
        String name = "salesforce_" + UUID.randomUUID().toString().replace("-", "");
        JdbcTemplate admin = new JdbcTemplate(new DriverManagerDataSource(PostgresServer.url(), "postgres", ""));
        admin.execute("do $$ begin create user sa createrole; exception when duplicate_object then null; end $$");
        admin.execute("create database " + name + " owner sa");
        return PostgresServer.url().replaceFirst("postgres$", name);
    }

    @Override
    String leaseSchema() {
        return "io/leasehold/jdbc/schema-postgresql.sql";
    }

    @Test
    void anOpenTransactionOnTheTableDoesNotBlockTheSubscriber(CapturedOutput output) throws SQLException {
        properties.put("salesforce.timeout", "1s");
        try (Connection reader = DriverManager.getConnection(url, "sa", "");
                Statement statement = reader.createStatement()) {
            reader.setAutoCommit(false);
            statement.execute("select * from salesforce_events");
            salesforce.publish(1);

            awaitPosition(start(), 1);
        }

        assertThat(stored()).containsExactly("before", "event 1");
        assertThat(output).contains("Events are stored without JSON");
    }
}
