package io.leasehold.spring.autoconfigure.internal.mongodb;

import com.mongodb.client.MongoClient;
import io.leasehold.LeaseSettings;
import io.leasehold.internal.ChangeAdvice;
import io.leasehold.mongodb.MongoStores;
import io.leasehold.spring.autoconfigure.internal.ServerStoreFactory;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseConfigurationException;
import io.leasehold.store.LeaseStore;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.util.function.SingletonSupplier;

/**
 * Creates stores on the application's MongoDB client. It resolves the client when the first store is created. The
 * client outlives the leases, because the context stops them before it destroys any bean.
 */
public final class MongoStoreFactory extends ServerStoreFactory {

    private final boolean ownDatabase;
    private final String collection;
    private final SingletonSupplier<MongoClient> client;
    private final SingletonSupplier<String> database;
    private final Map<Duration, MongoStores> stores = new ConcurrentHashMap<>();

    /** Takes the values of {@code lease.mongodb.*}. */
    public MongoStoreFactory(@Nullable String database, String collection, BeanFactory beans) {
        this.ownDatabase = database != null;
        this.collection = collection;
        this.client = SingletonSupplier.of(() -> findClient(beans.getBeanProvider(MongoClient.class)));
        this.database = SingletonSupplier.of(() -> database != null ? database : ApplicationDatabase.name(beans));
    }

    @Override
    public String name() {
        return "mongodb";
    }

    @Override
    protected LeaseStore newLeaseStore(LeaseSettings settings) {
        return stores(settings).lease(settings.name());
    }

    @Override
    protected StateStore newStateStore(LeaseSettings settings) {
        return stores(settings).state(settings.name());
    }

    /** Leases with the same timeout share a {@link MongoStores}, so that one request can read them all. */
    private MongoStores stores(LeaseSettings settings) {
        MongoClient application = client.obtain();

        MongoStores.Options options = options(database.obtain(), timeout(settings));
        return stores.computeIfAbsent(options.timeout(), unused -> MongoStores.of(application, options));
    }

    private MongoStores.Options options(String databaseName, Duration timeout) {
        try {
            return new MongoStores.Options(databaseName, collection, timeout);
        } catch (LeaseConfigurationException e) {
            boolean inherited = !ownDatabase && "database".equals(e.setting());
            throw new LeaseConfigurationException(
                    (inherited ? "The application's MongoDB " : "lease.mongodb.") + e.problem(),
                    "Set lease.mongodb." + e.setting() + " to another name." + ChangeAdvice.KEEP_IF_IN_USE);
        }
    }

    private static MongoClient findClient(ObjectProvider<MongoClient> clients) {
        MongoClient unique = clients.getIfUnique();
        if (unique != null) {
            return unique;
        }
        if (clients.stream().findAny().isPresent()) {
            throw new LeaseConfigurationException(
                    "There are several MongoClient beans, so Leasehold can't choose one for the lease.",
                    "Mark one of them as @Primary. If the lease is in use, choose its current client."
                            + " Or define a LeaseStore bean, and a StateStore bean for a state.");
        }
        throw new LeaseConfigurationException(
                "The store 'mongodb' requires a com.mongodb.client.MongoClient bean, and there is none. A reactive client"
                        + " can't be used.",
                "Add spring-boot-starter-mongodb (on Spring Boot 3.5, spring-boot-starter-data-mongodb), or define the bean."
                        + " Spring Boot creates none if the application defines its own MongoDatabaseFactory.");
    }
}
