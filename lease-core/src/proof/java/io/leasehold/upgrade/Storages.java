package io.leasehold.upgrade;

import io.leasehold.jdbc.MariaServer;
import io.leasehold.jdbc.MysqlServer;
import io.leasehold.jdbc.PostgresServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import org.h2.tools.Server;
import org.jspecify.annotations.Nullable;

/** Creates empty storage that other processes can reach. */
final class Storages {
    static final List<String> ALL =
            List.of("file", "h2", "postgresql", "mariadb", "redis", "kubernetes", "mongodb", "s3");

    private static @Nullable Server h2;

    private Storages() {}

    static Storage create(String store, Path directory) throws IOException, SQLException {
        return switch (store) {
            case "file" -> new FileStorage(Files.createTempDirectory(directory, "leases"));
            case "redis" -> new RedisStorage();
            case "kubernetes" -> new KubernetesStorage();
            case "mongodb" -> new MongoStorage();
            case "s3" -> new S3Storage();
            default -> database(store);
        };
    }

    static DatabaseStorage database(String platform) throws SQLException {
        String name = "upgrade_" + UUID.randomUUID().toString().replace("-", "");
        if (platform.equals("h2")) {
            new DatabaseStorage(platform, "jdbc:h2:mem:" + name + ";DB_CLOSE_DELAY=-1")
                    .execute("set default_lock_timeout 60000");
            return new DatabaseStorage(platform, "jdbc:h2:tcp://localhost:" + h2Port() + "/mem:" + name);
        }
        boolean postgres = platform.equals("postgresql");
        String url = postgres
                ? PostgresServer.url() + "?user=postgres"
                : (platform.equals("mysql") ? MysqlServer.V8.url() : MariaServer.url()) + "?user=root";
        new DatabaseStorage(platform, url).execute("create schema " + name);
        return new DatabaseStorage(
                platform, postgres ? url + "&currentSchema=" + name : url.replace("/leasehold", "/" + name));
    }

    private static synchronized int h2Port() throws SQLException {
        if (h2 == null) {
            h2 = Server.createTcpServer("-tcpPort", "0", "-tcpDaemon").start();
        }
        return h2.getPort();
    }
}
