package io.leasehold.upgrade;

import java.io.IOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import java.util.StringJoiner;
import java.util.UUID;

/** A database or schema. The address is a JDBC URL that includes the user. */
record DatabaseStorage(String platform, String address) implements Storage {

    static DatabaseStorage h2() {
        return new DatabaseStorage("h2", "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
    }

    @Override
    public Map<String, String> dump() throws SQLException {
        return Map.of("rows", inserts("lease") + inserts("lease_state"));
    }

    private String inserts(String table) throws SQLException {
        StringBuilder script = new StringBuilder();
        try (Connection connection = DriverManager.getConnection(address);
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("select * from " + table + " order by name")) {
            while (rows.next()) {
                StringJoiner insert = new StringJoiner("', '", "insert into " + table + " values ('", "');\n");
                for (int i = 1; i <= rows.getMetaData().getColumnCount(); i++) {
                    String value = rows.getString(i).replace("'", "''");
                    insert.add(platform.equals("mariadb") ? value.replace("\\", "\\\\") : value);
                }
                script.append(insert);
            }
        }
        return script.toString();
    }

    @Override
    public void load(Map<String, String> contents) throws SQLException {
        execute(contents.get("schema") + contents.get("rows"));
    }

    @Override
    public void migrate() throws IOException, SQLException {
        execute(migration());
    }

    String migration() throws IOException {
        return Fixture.text("/io/leasehold/jdbc/migrate-1-to-2-" + platform + ".sql");
    }

    void execute(String script) throws SQLException {
        try (Connection connection = DriverManager.getConnection(address);
                Statement statement = connection.createStatement()) {
            for (String sql : script.strip().split(";\n", -1)) {
                statement.execute(sql);
            }
        }
    }
}
