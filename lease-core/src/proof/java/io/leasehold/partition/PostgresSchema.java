package io.leasehold.partition;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.leasehold.jdbc.JdbcStores;
import io.leasehold.jdbc.PostgresServer;
import java.io.IOException;
import java.io.InputStream;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** Empty tables in a schema of their own on a real PostgreSQL. */
final class PostgresSchema implements SharedStore.Editable {
    private final String url;

    PostgresSchema() throws IOException, SQLException {
        String schema = "partitions_" + UUID.randomUUID().toString().replace("-", "");
        url = PostgresServer.url() + "?user=postgres&currentSchema=" + schema;
        try (InputStream script = requireNonNull(JdbcStores.class.getResourceAsStream("schema-postgresql.sql"))) {
            execute("create schema " + schema + ";\n" + new String(script.readAllBytes(), UTF_8));
        }
    }

    @Override
    public Client connect() {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(url);
        pool.setMinimumIdle(0);
        JdbcStores stores = new JdbcStores(pool, new JdbcStores.Options("lease", "lease_state", TIMEOUT, true));
        return new Client() {
            @Override
            public Partitions.Stores open(String name) {
                return new Partitions.Stores(stores.lease(name), stores.state(name));
            }

            @Override
            public void close() {
                pool.close();
            }
        };
    }

    @Override
    public void deleteLease(String name) throws SQLException {
        updateOneRow("delete from lease where name = '" + name + "'");
    }

    @Override
    public void deleteState(String name) throws SQLException {
        updateOneRow("delete from lease_state where name = '" + name + "'");
    }

    void updateOneRow(String sql) throws SQLException {
        assertThat(column(sql + " returning name")).as(sql).hasSize(1);
    }

    void execute(String sql) throws SQLException {
        try (Connection connection = DriverManager.getConnection(url);
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    List<String> column(String sql) throws SQLException {
        try (Connection connection = DriverManager.getConnection(url);
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(sql)) {
            List<String> values = new ArrayList<>();
            while (rows.next()) {
                values.add(rows.getString(1));
            }
            return values;
        }
    }
}
