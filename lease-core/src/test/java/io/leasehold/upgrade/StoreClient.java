package io.leasehold.upgrade;

import static java.util.Objects.requireNonNull;

import com.mongodb.ConnectionString;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.zaxxer.hikari.HikariDataSource;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.leasehold.LeaseSettings;
import io.leasehold.file.FileStores;
import io.leasehold.jdbc.JdbcStores;
import io.leasehold.kubernetes.KubernetesStores;
import io.leasehold.mongodb.MongoStores;
import io.leasehold.redis.RedisStores;
import io.leasehold.s3.S3Stores;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import io.lettuce.core.RedisURI;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;

/** Opens the stores at the address of a {@link Storage}. Also runs on the jar of the last release. */
final class StoreClient implements AutoCloseable {
    static final String NAMESPACE = "upgrade";
    static final String COLLECTION = "leasehold";
    static final Duration TIMEOUT = Duration.ofSeconds(60);

    /** The longest timeout that the Kubernetes stores accept. */
    static final Duration API_TIMEOUT = Duration.ofSeconds(10);

    record Pair(LeaseStore lease, StateStore state) {}

    final String address;
    private final List<AutoCloseable> resources = new CopyOnWriteArrayList<>();
    private @Nullable RedisStores redis;
    private @Nullable MongoClient mongo;
    private @Nullable S3Client s3;

    StoreClient(String address) {
        this.address = address;
    }

    static LeaseSettings settings(String name, String holder, Duration ttl) {
        return LeaseSettings.builder(name)
                .holderPrefix(holder)
                .ttl(ttl)
                .renewInterval(Duration.ofMillis(100))
                .build();
    }

    Pair open(String name) {
        if (address.startsWith("jdbc:")) {
            JdbcStores stores = new JdbcStores(pool(), new JdbcStores.Options("lease", "lease_state", TIMEOUT, true));
            return new Pair(own(stores.lease(name)), stores.state(name));
        }
        if (address.startsWith("redis:")) {
            RedisStores stores = redis();
            return new Pair(stores.lease(name), stores.state(name));
        }
        if (address.startsWith("http:")) {
            KubernetesStores stores =
                    own(KubernetesStores.of(kubernetes(), new KubernetesStores.Options(NAMESPACE, API_TIMEOUT)));
            return new Pair(stores.lease(name), stores.state(name));
        }
        if (address.startsWith("mongodb:")) {
            String database = requireNonNull(new ConnectionString(address).getDatabase());
            MongoStores stores = MongoStores.of(mongo(), new MongoStores.Options(database, COLLECTION, TIMEOUT));
            return new Pair(stores.lease(name), stores.state(name));
        }
        if (address.startsWith("s3:")) {
            String[] path = URI.create(address).getPath().split("/", 3);
            S3Stores stores = S3Stores.of(s3(), new S3Stores.Options(path[1], path[2], TIMEOUT));
            return new Pair(stores.lease(name), stores.state(name));
        }
        Path path = Path.of(address, name);
        return new Pair(
                FileStores.lease(path, name, FileStores.Options.DEFAULTS),
                FileStores.state(path.resolve("state"), name, FileStores.Options.DEFAULTS));
    }

    /** One client serves all names, because the search for member leases opens dozens. */
    private synchronized RedisStores redis() {
        if (redis == null || !resources.contains(redis)) {
            redis = own(RedisStores.to(
                    RedisURI.create(address),
                    new RedisStores.Options(RedisStores.Options.DEFAULTS.keyPrefix(), TIMEOUT)));
        }
        return redis;
    }

    synchronized MongoClient mongo() {
        if (mongo == null || !resources.contains(mongo)) {
            mongo = own(MongoClients.create(address));
        }
        return mongo;
    }

    /** The address is {@code s3://key:secret@host:port/bucket/prefix}. */
    private synchronized S3Client s3() {
        if (s3 == null || !resources.contains(s3)) {
            URI uri = URI.create(address);
            String[] user = uri.getUserInfo().split(":", 2);
            s3 = own(S3Client.builder()
                    .endpointOverride(URI.create("http://" + uri.getHost() + ":" + uri.getPort()))
                    .region(Region.US_EAST_1)
                    .forcePathStyle(true)
                    .credentialsProvider(StaticCredentialsProvider.create(AwsBasicCredentials.create(user[0], user[1])))
                    .build());
        }
        return s3;
    }

    DataSource pool() {
        HikariDataSource pool = own(new HikariDataSource());
        pool.setJdbcUrl(address);
        pool.setMinimumIdle(0);
        return pool;
    }

    private KubernetesClient kubernetes() {
        Config config = Config.empty();
        config.setMasterUrl(address);
        config.setHttp2Disable(true);
        return own(new KubernetesClientBuilder().withConfig(config).build());
    }

    /** Closes the resource with this client, before the earlier ones. */
    <T extends AutoCloseable> T own(T resource) {
        resources.add(0, resource);
        return resource;
    }

    @Override
    public void close() {
        while (!resources.isEmpty()) {
            try {
                resources.remove(0).close();
            } catch (Exception e) {
                throw new IllegalStateException(e);
            }
        }
    }
}
