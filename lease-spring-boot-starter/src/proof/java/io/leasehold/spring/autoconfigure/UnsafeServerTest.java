package io.leasehold.spring.autoconfigure;

import static io.leasehold.spring.autoconfigure.Service.NFS;
import static io.leasehold.spring.autoconfigure.Service.assertRefused;
import static io.leasehold.spring.autoconfigure.Service.assertResumes;
import static io.leasehold.spring.autoconfigure.Service.commit;

import io.leasehold.redis.RedisServer;
import io.leasehold.spring.autoconfigure.Service.Reader;
import io.leasehold.spring.transaction.Database;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** A server that would lose the lease or the checkpoints is refused, and the remedy loses nothing. */
@NullMarked
class UnsafeServerTest {

    private static ApplicationContextRunner in(RedisServer server, String... properties) {
        return Service.on(
                        NFS,
                        "lease.name=orders",
                        "lease.store=redis",
                        "spring.data.redis.host=127.0.0.1",
                        "spring.data.redis.port=" + server.port())
                .withConfiguration(AutoConfigurations.of(DataRedisAutoConfiguration.class))
                .withPropertyValues(properties);
    }

    @Test
    void checkpointsFollowTheLeaseOnlyIntoARedisThatSyncs(@TempDir Path directory) {
        try (RedisServer server = new RedisServer()) {
            server.start("--dir", directory.toString());
            commit(in(server));

            assertRefused(in(server).withBean(Reader.class), "appendonly is no", "on the live server");
            assertResumes(in(server, "lease.state.store=redis").withBean(Reader.class));

            server.command("CONFIG", "SET", "appendonly", "yes", "appendfsync", "always");
            assertResumes(in(server).withBean(Reader.class));
        }
    }

    @Test
    void anEvictionPolicyIsRefusedIfItCanTakeEffect() {
        try (RedisServer server = new RedisServer()) {
            server.start("--maxmemory-policy", "allkeys-lru");
            commit(in(server));

            server.command("CONFIG", "SET", "maxmemory", "100mb");

            assertRefused(in(server, "lease.state.store=redis"), "maxmemory-policy is allkeys-lru");
            assertResumes(in(server, "lease.store=none", "lease.state.store=redis"));
        }
    }

    @Test
    void checkpointsThatAreLeftInRedisAreFound(@TempDir Path directory) {
        try (RedisServer server = new RedisServer()) {
            server.start();
            commit(in(server));

            assertRefused(
                    in(server, "lease.store=file", "lease.file.path=" + directory)
                            .withBean(Reader.class),
                    "has checkpoints in the state at redis");
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"MARIADB", "MYSQL"})
    void aTableWithoutTransactionsIsRefused(Database database) throws Exception {
        String url = database.create();
        JdbcTemplate admin = new JdbcTemplate(new DriverManagerDataSource(url));
        ApplicationContextRunner service = Service.on(
                        NFS,
                        "lease.name=orders",
                        "lease.store=jdbc",
                        "lease.jdbc.initialize-schema=always",
                        "spring.datasource.url=" + url)
                .withConfiguration(AutoConfigurations.of(DataSourceAutoConfiguration.class));
        commit(service);

        for (String table : List.of("lease", "lease_state")) {
            admin.execute("alter table " + table + " engine = MyISAM");
            String remedy = "alter table " + table + " engine = InnoDB";
            assertRefused(service, "has the engine MyISAM", remedy);
            admin.execute(remedy);
        }

        assertResumes(service);
    }
}
