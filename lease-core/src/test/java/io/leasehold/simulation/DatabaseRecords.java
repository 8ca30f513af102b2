package io.leasehold.simulation;

import io.leasehold.jdbc.JdbcStores;
import io.leasehold.state.ConditionalStateStore;
import io.leasehold.store.ConditionalLeaseStore;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Objects;
import java.util.UUID;
import org.h2.jdbcx.JdbcDataSource;

/** The rows of a lease and its state in an H2 database of their own, which is in this process. */
public final class DatabaseRecords extends StoredRecords {
    private static final String NAME = "orders";

    /** A statement that timed out on a busy machine would change the history of a seed. */
    private static final JdbcStores.Options OPTIONS =
            new JdbcStores.Options("lease", "lease_state", Duration.ofMinutes(1), true);

    private final JdbcDataSource database = new JdbcDataSource();
    private final Connection person;

    /** Creates the database. It goes with its last connection. */
    public DatabaseRecords() {
        database.setUrl("jdbc:h2:mem:" + UUID.randomUUID());
        try (InputStream schema = Objects.requireNonNull(JdbcStores.class.getResourceAsStream("schema-h2.sql"))) {
            person = opened(database.getConnection());
            change(new String(schema.readAllBytes(), StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public ConditionalLeaseStore leases() {
        return opened(new JdbcStores(database, OPTIONS).lease(NAME));
    }

    @Override
    public ConditionalStateStore states() {
        return new JdbcStores(database, OPTIONS).state(NAME);
    }

    @Override
    public boolean deleteLease() {
        return change("delete from lease");
    }

    @Override
    public boolean deleteState() {
        return change("delete from lease_state");
    }

    @Override
    boolean garbleLease() {
        return change("update lease set ttl = 'garbled'");
    }

    private boolean change(String sql) {
        try (Statement statement = person.createStatement()) {
            return statement.executeUpdate(sql) > 0;
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }
}
