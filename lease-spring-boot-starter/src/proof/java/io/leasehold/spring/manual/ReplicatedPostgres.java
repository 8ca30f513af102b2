package io.leasehold.spring.manual;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.faults.FaultProxy;
import io.leasehold.jdbc.PostgresServer;
import io.zonky.test.db.postgres.embedded.EmbeddedPostgres;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import javax.sql.DataSource;
import org.jspecify.annotations.NullMarked;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** A primary and a synchronous replica behind one address. */
@NullMarked
final class ReplicatedPostgres implements AutoCloseable {
    private final EmbeddedPostgres primary;
    private final EmbeddedPostgres replica;
    private final FaultProxy clients;
    private final FaultProxy replication;
    private final String parameters;
    private final DriverManagerDataSource address = new DriverManagerDataSource();

    /** @param parameters the end of the JDBC URL, such as {@code &socketTimeout=20} */
    ReplicatedPostgres(Path directory, String parameters) throws IOException, InterruptedException {
        this.parameters = parameters;
        server(directory.resolve("primary")).start().close();
        Process copy = new ProcessBuilder("cp", "-a", "primary", "replica")
                .directory(directory.toFile())
                .start();
        assertThat(copy.waitFor()).isZero();
        Files.createFile(directory.resolve("replica/standby.signal"));
        primary = server(directory.resolve("primary"))
                .setServerConfig("synchronous_standby_names", "replica")
                .setServerConfig("synchronous_commit", "on")
                .start();
        clients = new FaultProxy(primary.getPort());
        replication = new FaultProxy(primary.getPort());
        replica = server(directory.resolve("replica"))
                .setServerConfig("cluster_name", "replica")
                .setServerConfig("primary_conninfo", "postgresql://postgres@127.0.0.1:" + replication.port())
                .start();
        moveAddressTo(clients.port());
    }

    private static EmbeddedPostgres.Builder server(Path data) {
        return PostgresServer.builder().setDataDirectory(data).setCleanDataDirectory(false);
    }

    /** Opens connections without a pool. */
    DataSource address() {
        return address;
    }

    JdbcTemplate onReplica() {
        return new JdbcTemplate(replica.getPostgresDatabase());
    }

    /** Open connections get no more replies, and stay open. New ones fail. */
    void silencePrimary() {
        replication.down();
        moveAddressTo(replication.port());
        clients.swallowReplies();
    }

    void promoteReplica() {
        onReplica().execute("select pg_promote()");
        moveAddressTo(replica.getPort());
    }

    /** Ends the calls that wait for the old primary. */
    void cutOldConnections() {
        clients.down();
    }

    private void moveAddressTo(int port) {
        address.setUrl("jdbc:postgresql://127.0.0.1:" + port + "/postgres?user=postgres" + parameters);
    }

    @Override
    public void close() throws IOException {
        try (primary;
                replica;
                replication) {
            clients.close();
        }
    }
}
