package com.example.store;

import io.leasehold.versioned.VersionedStore;
import io.leasehold.versioned.VersionedStoreContract;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.UUID;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

class TableStoreTest extends VersionedStoreContract {
    private final JdbcDataSource database = new JdbcDataSource();
    private Connection admin;

    @BeforeEach
    void createDatabase() throws SQLException {
        database.setURL("jdbc:h2:mem:" + UUID.randomUUID());
        admin = database.getConnection();
        admin.createStatement().execute("create table kv (name varchar primary key, version varchar, data bytea)");
    }

    @AfterEach
    void dropDatabase() throws SQLException {
        admin.close();
    }

    @Override
    protected VersionedStore newStore() {
        return new TableStore(database);
    }

    @Override
    protected void delete(String key) throws SQLException {
        try (PreparedStatement delete = admin.prepareStatement("delete from kv where name = ?")) {
            delete.setString(1, key);
            delete.executeUpdate();
        }
    }
}
