package com.example.store;

import io.leasehold.versioned.VersionedStore;
import io.leasehold.versioned.VersionedValue;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.UUID;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** Keeps each key in a row of the table {@code kv}. The data source needs auto-commit and a login timeout. */
public record TableStore(DataSource database) implements VersionedStore {
    private static final String DUPLICATE_KEY = "23505";

    @Override
    public @Nullable VersionedValue read(String key) throws SQLException {
        try (Connection connection = database.getConnection();
                PreparedStatement select = prepare(connection, "select data, version from kv where name = ?", key);
                ResultSet row = select.executeQuery()) {
            return row.next() ? new VersionedValue(row.getBytes(1), row.getString(2)) : null;
        }
    }

    @Override
    public @Nullable String write(String key, byte[] bytes, @Nullable String expected) throws SQLException {
        String version = UUID.randomUUID().toString();
        String insert = "insert into kv (data, version, name) values (?, ?, ?)";
        String update = "update kv set data = ?, version = ? where name = ? and version = ?";
        try (Connection connection = database.getConnection();
                PreparedStatement statement = expected == null
                        ? prepare(connection, insert, bytes, version, key)
                        : prepare(connection, update, bytes, version, key, expected)) {
            return statement.executeUpdate() == 1 ? version : null;
        } catch (SQLException e) {
            if (DUPLICATE_KEY.equals(e.getSQLState())) {
                return null;
            }
            throw e;
        }
    }

    @Override
    public String location(String key) {
        return "table:kv/" + key;
    }

    private static PreparedStatement prepare(Connection connection, String sql, Object... values) throws SQLException {
        connection.setNetworkTimeout(Runnable::run, 5_000);
        PreparedStatement statement = connection.prepareStatement(sql);
        statement.setQueryTimeout(5);
        for (int i = 0; i < values.length; i++) {
            statement.setObject(i + 1, values[i]);
        }
        return statement;
    }
}
