package io.leasehold.spring.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.faults.Ports;
import io.leasehold.file.FaultyFiles;
import io.leasehold.jdbc.PostgresServer;
import io.leasehold.mongodb.MongoReplicaSet;
import io.leasehold.redis.RedisServer;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.leasehold.spring.transaction.Database;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import io.zonky.test.db.postgres.embedded.EmbeddedPostgres;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.bson.Document;
import org.h2.tools.Server;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.mongodb.autoconfigure.MongoAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** A store's warning that two instances can lead, or that commits can be lost, is a line of {@code --lease.check}. */
@NullMarked
class UnsafeStoreCheckTest {
    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(StarterAutoConfigurations.all())
            .withPropertyValues("lease.name=orders", "lease.ttl=1h");
    private final FaultyFiles files = FaultyFiles.real();

    /** Also requires that the check succeeds. */
    private static List<String> warnings(ApplicationContextRunner application) {
        String output = CheckOutput.of(application);
        assertThat(output).contains("pass  lease at", "pass  state at", "exit 0");
        return output.lines().filter(line -> line.startsWith("warn  ")).toList();
    }

    private static void assertWarnsOnce(ApplicationContextRunner application, String... text) {
        assertThat(warnings(application)).singleElement().asString().contains(text);
    }

    private ApplicationContextRunner inFiles(Path directory) {
        return runner.withBean(LeaseStore.class, () -> files.leaseStore(directory))
                .withBean(StateStore.class, () -> files.stateStore(directory.resolve("state")));
    }

    private ApplicationContextRunner inDatabase(String url) {
        return runner.withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class))
                .withPropertyValues(
                        "lease.store=jdbc",
                        "lease.jdbc.initialize-schema=always",
                        "spring.datasource.username=" + (url.startsWith("jdbc:h2") ? "sa" : ""),
                        "spring.datasource.url=" + url);
    }

    @ParameterizedTest
    @CsvSource({
        "/, tmpfs tmpfs, is in the memory of this host",
        "/, overlay overlay, is part of this container",
        "/pods/1/volumes/kubernetes.io~empty-dir/lease, ext4 /dev/sda1, is part of this container or pod",
        "/, fuse.other source, unknown FUSE",
        "/, Windows, only for development"
    })
    void eachFlawOfAMount(String root, String type, String text, @TempDir Path directory) {
        files.mountAs(root, directory, type, "rw");

        assertWarnsOnce(inFiles(directory), "warn  " + directory, text);
    }

    @ParameterizedTest
    @ValueSource(strings = {"ext4 /dev/sda1", "nfs4 filer:/"})
    void aSafeMount(String type, @TempDir Path directory) {
        files.mountAs(directory, type);

        assertThat(warnings(inFiles(directory))).isEmpty();
    }

    @Test
    void h2(@TempDir Path directory) throws SQLException {
        assertWarnsOnce(inDatabase("jdbc:h2:mem:unsafe"), "H2 in the memory of this process", "each of them can lead");
        for (String file : List.of("jdbc:h2:%s/a", "jdbc:h2:file:%s/b", "jdbc:h2:%s/c;FILE_LOCK=SOCKET")) {
            assertWarnsOnce(inDatabase(file.formatted(directory)), "an H2 file without a server");
        }
        for (String file : List.of("jdbc:h2:%s/d", "jdbc:h2:async:%s/f")) {
            assertThat(warnings(inDatabase(file.formatted(directory) + ";AUTO_SERVER=TRUE")))
                    .isEmpty();
        }
        int port = Ports.reserve();
        Server server = Server.createTcpServer("-tcpPort", "" + port, "-ifNotExists", "-baseDir", directory.toString())
                .start();
        try {
            assertThat(warnings(inDatabase("jdbc:h2:tcp://127.0.0.1:" + port + "/./e")))
                    .isEmpty();
        } finally {
            server.stop();
        }
    }

    @Test
    void aTableWithoutItsKey(@TempDir Path directory) {
        String url = "jdbc:h2:" + directory.resolve("orders") + ";AUTO_SERVER=TRUE";
        assertThat(warnings(inDatabase(url))).isEmpty();
        new JdbcTemplate(new DriverManagerDataSource(url, "sa", "")).execute("alter table lease drop primary key");

        assertWarnsOnce(inDatabase(url), "has no unique key");
    }

    @Test
    void postgresql() throws Exception {
        assertWarnsOnce(inDatabase(Database.POSTGRESQL.create() + "&socketTimeout=60"), "fsync is off");
        try (EmbeddedPostgres durable =
                PostgresServer.builder().setServerConfig("fsync", "on").start()) {
            ApplicationContextRunner safe =
                    inDatabase(durable.getJdbcUrl("postgres", "postgres") + "&socketTimeout=60");
            assertThat(warnings(safe)).isEmpty();
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"MARIADB", "MYSQL"})
    void innodb(Database database) throws Exception {
        String url = database.create() + "&socketTimeout=60000";
        JdbcTemplate admin = new JdbcTemplate(new DriverManagerDataSource(url));

        assertWarnsOnce(inDatabase(url), "innodb_flush_log_at_trx_commit is 0");
        admin.execute("set global innodb_flush_log_at_trx_commit = 1");
        try {
            assertThat(warnings(inDatabase(url))).isEmpty();
        } finally {
            admin.execute("set global innodb_flush_log_at_trx_commit = 0");
        }
    }

    @Test
    void redis(@TempDir Path directory) {
        try (RedisServer server = new RedisServer()) {
            server.start("--dir", directory.toString());
            ApplicationContextRunner inRedis = runner.withConfiguration(
                            AutoConfigurations.of(DataRedisAutoConfiguration.class))
                    .withPropertyValues(
                            "lease.store=redis",
                            "spring.data.redis.host=127.0.0.1",
                            "spring.data.redis.port=" + server.port());

            assertWarnsOnce(inRedis, "can lose acknowledged writes", "appendonly is no");
            server.command("CONFIG", "SET", "appendonly", "yes", "appendfsync", "always");
            assertThat(warnings(inRedis)).isEmpty();
            server.command("CONFIG", "SET", "maxmemory-policy", "allkeys-lru");
            assertThat(warnings(inRedis)).isEmpty();
        }
    }

    @Test
    void mongodb() {
        try (MongoReplicaSet server = MongoReplicaSet.startWithAuthentication()) {
            Map<String, Object> writing = Map.of(
                    "resource", Map.of("db", "shop", "collection", ""),
                    "actions", List.of("find", "insert", "update", "remove"));
            server.admin(new Document("createRole", "writer")
                    .append("privileges", List.of(writing))
                    .append("roles", List.of()));
            server.admin(
                    new Document("createUser", "app").append("pwd", "dummy").append("roles", List.of("writer")));
            ApplicationContextRunner inMongo = runner.withConfiguration(
                            AutoConfigurations.of(MongoAutoConfiguration.class))
                    .withPropertyValues(
                            "lease.store=mongodb",
                            "lease.mongodb.database=shop",
                            "spring.mongodb.uri=" + server.uri("app", "dummy"));

            assertThat(warnings(inMongo)).isNotEmpty().allMatch(line -> line.contains("not capped"));
            server.admin(new Document("grantRolesToUser", "app")
                    .append("roles", List.of(Map.of("role", "readWrite", "db", "shop"))));
            assertThat(warnings(inMongo)).isEmpty();
        }
    }
}
