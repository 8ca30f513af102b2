package io.leasehold.spring.autoconfigure.internal.mongodb;

import io.leasehold.store.LeaseConfigurationException;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.mongodb.autoconfigure.MongoConnectionDetails;
import org.springframework.boot.mongodb.autoconfigure.MongoProperties;
import org.springframework.data.mongodb.MongoDatabaseFactory;
import org.springframework.data.mongodb.core.SimpleMongoClientDatabaseFactory;
import org.springframework.util.ClassUtils;

/** Finds the application's database. Each optional library has a nested class, which is loaded only if the library is present. */
final class ApplicationDatabase {

    private ApplicationDatabase() {}

    static String name(BeanFactory beans) {
        String name =
                isPresent("org.springframework.data.mongodb.MongoDatabaseFactory") ? SpringData.name(beans) : null;
        if (name == null && isPresent("org.springframework.boot.mongodb.autoconfigure.MongoProperties")) {
            name = SpringBoot.name(beans);
        }
        if (name == null) {
            throw unknown("the application names no MongoDB database");
        }
        return name;
    }

    private static boolean isPresent(String type) {
        return ClassUtils.isPresent(type, ApplicationDatabase.class.getClassLoader());
    }

    private static LeaseConfigurationException unknown(String reason) {
        return new LeaseConfigurationException(
                "lease.mongodb.database is not set, and " + reason + ".",
                "Set lease.mongodb.database to the same name on all instances.");
    }

    private static final class SpringData {
        static @Nullable String name(BeanFactory beans) {
            ObjectProvider<MongoDatabaseFactory> factories = beans.getBeanProvider(MongoDatabaseFactory.class);
            MongoDatabaseFactory factory = factories.getIfUnique();
            if (factory == null) {
                if (factories.stream().findAny().isPresent()) {
                    throw unknown("there are several MongoDatabaseFactory beans");
                }
                return null;
            }
            // Instances that chose different tenants would each have a leader.
            if (factory.getClass() != SimpleMongoClientDatabaseFactory.class) {
                throw unknown("the application's MongoDatabaseFactory is a "
                        + factory.getClass().getName() + ", whose database may depend on the thread or tenant");
            }
            return factory.getMongoDatabase().getName();
        }
    }

    private static final class SpringBoot {
        /** In the order that Spring Boot uses for its own factory. */
        static @Nullable String name(BeanFactory beans) {
            MongoProperties properties =
                    beans.getBeanProvider(MongoProperties.class).getIfUnique();
            if (properties != null && properties.getDatabase() != null) {
                return properties.getDatabase();
            }
            MongoConnectionDetails details =
                    beans.getBeanProvider(MongoConnectionDetails.class).getIfUnique();
            return details == null ? null : details.getConnectionString().getDatabase();
        }
    }
}
