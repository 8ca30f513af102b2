package io.leasehold.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.SteppedLeases;
import io.leasehold.faults.FaultProxy;
import io.leasehold.state.Transactions;
import io.leasehold.store.LeaseStore;
import io.zonky.test.db.postgres.embedded.EmbeddedPostgres;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.ds.PGSimpleDataSource;

/** A streaming replica that has missed the last transactions is promoted. */
@Tag("servers")
@Tag("full")
class PostgresFailoverTest {
    @RegisterExtension
    final SteppedLeases time = new SteppedLeases();

    @TempDir
    Path directory;

    private EmbeddedPostgres.Builder server(String data) {
        return PostgresServer.builder()
                .setDataDirectory(directory.resolve(data))
                .setCleanDataDirectory(false);
    }

    @BeforeEach
    void createPrimaryAndReplica() throws Exception {
        try (EmbeddedPostgres first = server("primary").start()) {
            for (String sql : TestDatabase.POSTGRESQL.statements("lease", "lease_state")) {
                execute(first, sql);
            }
            execute(first, "create table orders (number int primary key)");
        }
        assertThat(new ProcessBuilder("cp", "-a", "primary", "replica")
                        .directory(directory.toFile())
                        .start()
                        .waitFor())
                .isZero();
        Files.createFile(directory.resolve("replica/standby.signal"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void workResumesAtTheReplicasCheckpoint(boolean leaderSurvives) throws Exception {
        try (EmbeddedPostgres primary = server("primary").start();
                FaultProxy replication = new FaultProxy(primary.getPort());
                EmbeddedPostgres replica = server("replica")
                        .setServerConfig("primary_conninfo", "postgresql://postgres@127.0.0.1:" + replication.port())
                        .start()) {
            DataSource both = dataSource(primary.getPort(), replica.getPort());
            JdbcStores ofLeader =
                    new JdbcStores(leaderSurvives ? both : dataSource(primary.getPort()), TestDatabase.PATIENT);
            JdbcStores ofStandby = new JdbcStores(both, TestDatabase.PATIENT);
            try (LeaseStore own = ofLeader.lease("orders");
                    LeaseStore other = ofStandby.lease("orders")) {
                LeaderLease leader = time.start(own, ofLeader.state("orders"));
                LeaderLease standby = time.start(other, ofStandby.state("orders"));
                time.pass(SteppedLeases.TTL);
                storeNextOrder(leader, both);
                await().until(() -> orders(replica).equals("1"));
                replication.down();
                storeNextOrder(leader, both);
                storeNextOrder(leader, both);
                time.pass(SteppedLeases.TTL);

                primary.close();
                execute(replica, "select pg_promote()");
                time.passUntil(() ->
                        standby.isHeld() || (leader.isHeld() && leader.status().epoch() > 1));
                storeNextOrder(standby.isHeld() ? standby : leader, both);

                assertThat(orders(replica)).isEqualTo("1,2");
                time.closeAll();
            }
        }
    }

    private static DataSource dataSource(int... ports) {
        PGSimpleDataSource dataSource = new PGSimpleDataSource();
        dataSource.setUrl(IntStream.of(ports)
                .mapToObj(port -> "127.0.0.1:" + port)
                .collect(Collectors.joining(
                        ",",
                        "jdbc:postgresql://",
                        "/postgres?user=postgres&targetServerType=primary&hostRecheckSeconds=0")));
        return dataSource;
    }

    private static void storeNextOrder(LeaderLease leader, DataSource database) throws SQLException {
        int number = leader.state().get("last").map(Integer::parseInt).orElse(0) + 1;
        Transactions.TermState state =
                (Transactions.TermState) leader.current().orElseThrow().state();
        try (Connection transaction = database.getConnection();
                Statement statement = transaction.createStatement()) {
            transaction.setAutoCommit(false);
            statement.execute("insert into orders values (" + number + ")");
            Transactions.Ending ending = state.join(transaction, Map.of("last", Integer.toString(number)), Set.of());
            transaction.commit();
            ending.ended(true);
        }
    }

    private static String orders(EmbeddedPostgres server) throws SQLException {
        try (Session session = new Session(server.getPostgresDatabase().getConnection(), TestDatabase.PATIENT, null)) {
            return session.value("select string_agg(number::text, ',' order by number) from orders");
        }
    }

    private static void execute(EmbeddedPostgres server, String sql) throws SQLException {
        try (Session session = new Session(server.getPostgresDatabase().getConnection(), TestDatabase.PATIENT, null)) {
            session.execute(sql);
        }
    }
}
