package io.leasehold.spring.autoconfigure;

import com.mongodb.client.MongoClients;
import com.zaxxer.hikari.HikariDataSource;
import io.leasehold.kubernetes.MockApiServer;
import io.leasehold.mongodb.MongoReplicaSet;
import io.leasehold.redis.RedisServer;
import io.leasehold.s3.SeaweedServer;
import io.leasehold.spring.internal.runtime.TestDetection;
import io.leasehold.spring.support.PatientStores;
import io.leasehold.spring.support.Replica;
import io.leasehold.spring.transaction.Database;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.function.IntConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.util.FileSystemUtils;
import org.springframework.util.StringUtils;

/** Starts instances of the application "orders" on stores that no other test uses. */
@NullMarked
final class ConfiguredInstances implements AutoCloseable {
    private final String id = "t" + UUID.randomUUID().toString().replace("-", "");
    private final Deque<AutoCloseable> opened = new ArrayDeque<>();
    private final Map<String, Object> clients = new HashMap<>();
    private final Path directory;
    private @Nullable RedisServer redis;
    private IntConsumer exit = code -> {};

    ConfiguredInstances(Path directory) {
        this.directory = directory;
    }

    /** Receives the exit code of {@code --lease.check}. The start then goes on. */
    void onExit(IntConsumer receiver) {
        exit = receiver;
    }

    /** Makes the later instances look like contexts of Spring's test framework. */
    void markAsTests() {
        clients.put(TestDetection.MARK, new Object());
    }

    String resolve(String text) {
        return text.replace("$DIR", directory.toString()).replace("$ID", id);
    }

    /** @param properties separated by blanks, and without the prefix {@code lease.} */
    ConfigurableApplicationContext start(String store, String properties) throws Exception {
        String all = resolve("store=" + store + " " + connect(store) + " " + properties);
        if (!all.contains("spring.application.name=")) {
            all = "name=orders " + all;
        }
        if (all.contains("store=jdbc")) {
            connectToDatabase("first");
        }
        if (all.contains("data-source=second")) {
            connectToDatabase("second");
        }
        ConfigurableApplicationContext instance = new SpringApplicationBuilder(
                        Replica.Application.class, PatientStores.class)
                .web(WebApplicationType.NONE)
                .properties(
                        "spring.application.name=orders",
                        "spring.main.banner-mode=off",
                        "lease.ttl=1h",
                        "lease.renew-interval=100ms",
                        "lease.jdbc.data-source=first",
                        "lease.jdbc.initialize-schema=always")
                .properties(Stream.of(StringUtils.tokenizeToStringArray(all, " "))
                        .map(property -> property.startsWith("spring.") ? property : "lease." + property)
                        .toArray(String[]::new))
                .initializers(
                        Replica::awaitingTheElection,
                        context -> clients.forEach(context.getBeanFactory()::registerSingleton))
                .initializers(context -> ((GenericApplicationContext) context)
                        .registerBean(StoreCheck.class, () -> new StoreCheck(context, System.out, exit)))
                .run();
        opened.push(instance);
        return instance;
    }

    private RedisServer redis() throws IOException {
        if (redis == null) {
            // The test's own directory has to stay empty for a lease.
            Path data = Files.createTempDirectory("redis");
            opened.push(() -> FileSystemUtils.deleteRecursively(data));
            redis = new RedisServer();
            opened.push(redis);
            redis.startSynced(data);
        }
        return redis;
    }

    /** Creates the store's client at the first call, and returns the store's properties. */
    private String connect(String store) throws Exception {
        switch (store) {
            case "file" -> {
                return "file.path=$DIR/orders";
            }
            case "redis" -> {
                for (int database : List.of(0, 1)) {
                    var server = new RedisStandaloneConfiguration("127.0.0.1", redis().port());
                    server.setDatabase(database);
                    // Each instance needs its own, because a context stops its factories.
                    LettuceConnectionFactory factory = new LettuceConnectionFactory(server);
                    factory.afterPropertiesSet();
                    opened.push(factory::destroy);
                    clients.put("redis" + database, factory);
                }
                return "redis.key-prefix=$ID: redis.connection-factory=redis0";
            }
            case "mongodb" -> {
                addClient(
                        store,
                        () -> MongoClients.create(MongoReplicaSet.directUri(
                                MongoReplicaSet.shared().primaryPort())));
                return "mongodb.database=$ID";
            }
            case "s3" -> {
                addClient(
                        store,
                        () -> SeaweedServer.clientBuilder(SeaweedServer.shared().port(), SeaweedServer.ADMIN)
                                .build());
                return "s3.prefix=$ID/ s3.bucket=" + SeaweedServer.BUCKET;
            }
            case "kubernetes" -> {
                addClient(store, () -> {
                    MockApiServer server = new MockApiServer();
                    opened.push(server);
                    return server.client();
                });
                return "";
            }
            default -> {
                return "";
            }
        }
    }

    private void connectToDatabase(String bean) throws Exception {
        addClient(bean, () -> {
            HikariDataSource pool = new HikariDataSource();
            pool.setJdbcUrl(Database.POSTGRESQL.create());
            pool.setMinimumIdle(1);
            return pool;
        });
    }

    private void addClient(String bean, Callable<AutoCloseable> factory) throws Exception {
        if (!clients.containsKey(bean)) {
            AutoCloseable client = factory.call();
            opened.push(client);
            clients.put(bean, client);
        }
    }

    @Override
    public void close() throws Exception {
        for (AutoCloseable each : opened) {
            each.close();
        }
    }
}
