package io.leasehold.jdbc;

import static io.leasehold.SteppedLeases.TTL;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaderLease;
import io.leasehold.SteppedLeases;
import io.leasehold.internal.sql.Dialect;
import io.leasehold.internal.sql.Dialects;
import io.leasehold.internal.sql.SqlSession;
import io.leasehold.store.LeaseStore;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import javax.sql.DataSource;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.mariadb.jdbc.MariaDbDataSource;

/** A table that is newer than its term may have been restored, or only optimized. */
@NullMarked
@Tag("servers")
@Tag("full")
class RebuiltTableTest {
    private static final MariaServer SERVER = MariaServer.start();

    @RegisterExtension
    final SteppedLeases leases = new SteppedLeases();

    private final String table = "lease_" + UUID.randomUUID().toString().substring(0, 8);
    private final String states = table + "_state";
    private final List<LeaseStore> opened = new ArrayList<>();
    private final DataSource database = new MariaDbDataSource(MariaServer.url(SERVER.ownPort()) + "?user=root");

    RebuiltTableTest() throws SQLException {}

    @AfterEach
    void close() {
        opened.forEach(LeaseStore::close);
    }

    @ParameterizedTest
    @CsvSource({
        "crash, true",
        "optimize crash, true",
        "alter crash, true",
        "restore, false",
        "optimize crash restore, false",
        "crash restore, false"
    })
    void onlyARestoreWaitsForAnOperator(String events, boolean resumes) throws Exception {
        execute(TestDatabase.MARIADB.statements(table, states));
        List<LeaderLease> instances = List.of(instance(), instance());
        instances.get(0).state().commit("orders", "10");
        // The servers record the creation of a table in whole seconds.
        execute("create table " + table + "_backup as select * from " + states, "do sleep(1.1)");
        if (events.contains("optimize") || events.contains("alter")) {
            execute(events.contains("alter") ? "alter table " + states + " force" : "optimize table " + states);
        }
        execute("flush engine logs", "do sleep(1.1)");
        instances.get(0).state().commit("orders", "70");

        if (events.contains("crash")) {
            SERVER.crash();
            // A crash loses the last second only if it comes before the log's next flush.
            execute("replace into " + states + " select * from " + table + "_backup");
        }
        if (events.contains("restore")) {
            execute("drop table " + states);
            execute(TestDatabase.MARIADB.statements(table, states));
            execute("insert into " + states + " select * from " + table + "_backup");
        }
        leases.pass(TTL.multipliedBy(3));

        assertThat(instances.stream()
                        .filter(LeaderLease::isHeld)
                        .map(leader -> leader.state().entries()))
                .isEqualTo(resumes ? List.of(Map.of("orders", "10")) : List.of());
    }

    @ParameterizedTest
    @EnumSource(names = {"MARIADB", "MYSQL_8", "MYSQL_9"})
    void eachServerTellsWhetherATableIsOlderThanItsStart(TestDatabase server) throws Exception {
        server.execute(server.statements(table, states));
        try (Connection connection = server.pool().getConnection()) {
            Dialect dialect = Dialects.ofServer(connection);
            SqlSession session = new Plain(connection);
            String creation = session.value(
                    "select unix_timestamp(create_time) from information_schema.tables where table_name = '" + states
                            + "'");

            assertThat(dialect.predatesStart(session, creation)).isFalse();
            assertThat(dialect.predatesStart(session, Long.toString(Long.parseLong(creation) - 86_400)))
                    .isTrue();
        }
    }

    private LeaderLease instance() {
        JdbcStores stores =
                new JdbcStores(database, new JdbcStores.Options(table, states, TestDatabase.PATIENT.timeout(), false));
        LeaseStore lease = stores.lease("orders");
        opened.add(lease);
        return leases.start(lease, stores.state("orders"));
    }

    private void execute(String... statements) throws SQLException {
        try (Connection connection = database.getConnection();
                Statement statement = connection.createStatement()) {
            for (String sql : statements) {
                statement.execute(sql);
            }
        }
    }

    private record Plain(Connection connection) implements SqlSession {
        @Override
        public PreparedStatement prepare(String sql) throws SQLException {
            return connection.prepareStatement(sql);
        }

        @Override
        public void executeOnClose(String sql) {
            throw new UnsupportedOperationException();
        }
    }
}
