package io.leasehold.spring.autoconfigure;

import io.leasehold.LeaseSettings;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.LeaseStores;
import io.leasehold.spring.autoconfigure.LeaseProperties.Store;
import io.leasehold.spring.autoconfigure.internal.StoreFactory;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseConfigurationException;
import io.leasehold.store.LeaseStore;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

/** Selects the factory for a lease and for its state, as the properties say. */
final class ConfiguredStores implements LeaseStores {
    /** What the application has to provide for each store. */
    private static final Map<Store, String> NEEDS = Map.of(
            Store.JDBC,
            "a DataSource bean and the module spring-boot-sql; spring-boot-starter-jdbc brings both, and makes the bean from"
                    + " spring.datasource.url",
            Store.KUBERNETES,
            "the library io.fabric8:kubernetes-client",
            Store.S3,
            "the library software.amazon.awssdk:s3",
            Store.MONGODB,
            "a com.mongodb.client.MongoClient bean, such as spring-boot-starter-mongodb makes",
            Store.REDIS,
            "a bean that is declared as LettuceConnectionFactory, such as spring-boot-starter-data-redis makes");

    private final LeaseProperties properties;
    private final Map<String, StoreFactory> factories = new HashMap<>();

    ConfiguredStores(LeaseProperties properties, Stream<StoreFactory> factories) {
        this.properties = properties;
        factories.forEach(factory -> this.factories.put(factory.name(), factory));
    }

    @Override
    public LeaseStore leaseStore(LeaseSettings settings) {
        return leaseFactory().leaseStore(settings);
    }

    @Override
    public StateStore stateStore(LeaseSettings settings) {
        return stateFactory().stateStore(settings);
    }

    /** The stores of a member lease after the first. A search for member leases asks for many that are never used. */
    Partitions.Stores ofFurtherMember(LeaseSettings settings) {
        return new Partitions.Stores(furtherLeaseStore(settings), stateFactory().furtherStateStore(settings));
    }

    /** Has no startup check. */
    LeaseStore furtherLeaseStore(LeaseSettings settings) {
        return leaseFactory().furtherLeaseStore(settings);
    }

    /** An instance that always leads reads the lease's id and epoch from the state's store, so that it continues that state. */
    private StoreFactory leaseFactory() {
        return properties.store() == Store.NONE ? stateFactory() : factory("lease.store", properties.store());
    }

    private StoreFactory stateFactory() {
        Store own = properties.state().store();
        if (own != null && own != Store.NONE) {
            return factory("lease.state.store", own);
        }
        boolean inFiles = properties.state().path() != null || properties.store() == Store.NONE;
        return factory("lease.store", inFiles ? Store.FILE : properties.store());
    }

    private StoreFactory factory(String property, Store store) {
        String name = store.name().toLowerCase(Locale.ROOT);
        StoreFactory factory = factories.get(name);
        if (factory == null) {
            throw new LeaseConfigurationException(
                    property + " is '" + name + "', which requires " + NEEDS.get(store) + ".",
                    "Add it, or set " + property + " to another store.");
        }
        return factory;
    }
}
