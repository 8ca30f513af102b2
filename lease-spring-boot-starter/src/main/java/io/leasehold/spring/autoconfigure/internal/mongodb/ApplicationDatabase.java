package io.leasehold.spring.autoconfigure.internal.mongodb;

import com.mongodb.ConnectionString;
import io.leasehold.store.LeaseConfigurationException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.data.mongodb.MongoDatabaseFactory;
import org.springframework.data.mongodb.core.SimpleMongoClientDatabaseFactory;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Finds the application's database. Spring Data is optional, so only a nested class refers to it. */
final class ApplicationDatabase {

    /** The packages of the MongoDB auto-configuration in Spring Boot 4 and 3. */
    private static final List<String> BOOT_PACKAGES =
            List.of("org.springframework.boot.mongodb.autoconfigure.", "org.springframework.boot.autoconfigure.mongo.");

    private ApplicationDatabase() {}

    static String name(BeanFactory beans) {
        String name =
                isPresent("org.springframework.data.mongodb.MongoDatabaseFactory") ? SpringData.name(beans) : null;
        if (name == null) {
            name = ofSpringBoot(beans);
        }
        if (name == null) {
            throw unknown("the application names no MongoDB database");
        }
        return name;
    }

    /** Prefers the database property to the connection string, as Spring Boot does. */
    private static @Nullable String ofSpringBoot(BeanFactory beans) {
        if (bootProperty(beans, "MongoProperties", "getDatabase") instanceof String name) {
            return name;
        }
        return bootProperty(beans, "MongoConnectionDetails", "getConnectionString") instanceof ConnectionString uri
                ? uri.getDatabase()
                : null;
    }

    /** Calls a getter of a Spring Boot bean. Returns null if there is no unique bean of that type. */
    private static @Nullable Object bootProperty(BeanFactory beans, String type, String getter) {
        for (String bootPackage : BOOT_PACKAGES) {
            if (isPresent(bootPackage + type)) {
                Class<?> found =
                        ClassUtils.resolveClassName(bootPackage + type, ApplicationDatabase.class.getClassLoader());
                Object bean = beans.getBeanProvider(found).getIfUnique();
                return bean == null ? null : ReflectionUtils.invokeMethod(ClassUtils.getMethod(found, getter), bean);
            }
        }
        return null;
    }

    private static boolean isPresent(String type) {
        return ClassUtils.isPresent(type, ApplicationDatabase.class.getClassLoader());
    }

    private static LeaseConfigurationException unknown(String reason) {
        return new LeaseConfigurationException(
                "lease.mongodb.database is not set, and " + reason + ".",
                "Set lease.mongodb.database to the same name on all instances."
                        + " If the lease is in use, name its current database.");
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
}
